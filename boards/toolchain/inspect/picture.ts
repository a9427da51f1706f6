/** An inspection as SVG: inputs on the left, callbacks in the middle, outputs on the right. */
import type { Overview } from "./inspect.ts";

type Entry = Overview["entries"][number];
type Touched = Entry["touches"][number];

const BOX = { width: 250, height: 26 };
const ROW = 36;
const GAP = 130;
const MARGIN = 20;
const TOP = 84;
const COLOURS = ["#6b7280", "#0072b2", "#d55e00", "#009e73", "#cc79a7", "#b8860b", "#56b4e9"];
const COLUMNS = ["reads", "runs", "drives, uses, sends"];

export function pictureOf({ name, version, entries }: Overview): string {
  const drawn = ({ touches }: Entry) => touches.filter(({ verb }) => verb !== "limits" && verb !== "claims");
  const sideOf = ({ verb }: Touched) => (verb === "reads" || verb === "watches" ? 0 : 2);
  const things = (side: number) => [
    ...new Set(entries.flatMap(drawn).flatMap((touch) => (sideOf(touch) === side ? touch.what : []))),
  ];
  const columns = [things(0), entries.map((entry) => entry.name), things(2)];
  const rows = Math.max(...columns.map(({ length }) => length));
  const x = (column: number) => MARGIN + column * (BOX.width + GAP);
  const y = (column: number, row: number) =>
    Math.round(TOP + ((row + 0.5) * rows * ROW) / (columns[column]?.length ?? 1));
  const colour = (row: number) => COLOURS[row % COLOURS.length];
  const lines = entries.flatMap((entry, row) =>
    drawn(entry).map((touch) => {
      const side = sideOf(touch);
      const ends = [y(side, columns[side]?.indexOf(touch.what) ?? 0), y(1, row)];
      const [from, to] = side === 0 ? ends : ends.reverse();
      const left = x(side / 2) + BOX.width;
      const curve = `M${left} ${from}C${left + GAP / 2} ${from} ${left + GAP / 2} ${to} ${left + GAP} ${to}`;
      return `<path d="${curve}" fill="none" stroke="${colour(row)}" stroke-width="1.5"${touch.isExact ? "" : ' stroke-dasharray="5 4"'}/>`;
    }),
  );
  const boxes = columns.flatMap((labels, column) =>
    labels.flatMap((label, row) => [
      `<rect x="${x(column)}" y="${y(column, row) - BOX.height / 2}" width="${BOX.width}" height="${BOX.height}" rx="5" fill="#f6f7f9" stroke="${column === 1 ? colour(row) : "#c5cad3"}" stroke-width="${column === 1 ? 2 : 1}"/>`,
      `<text x="${x(column) + 10}" y="${y(column, row) + 4}">${escaped(label)}</text>`,
    ]),
  );
  const [width, height] = [x(2) + BOX.width + MARGIN, TOP + rows * ROW + MARGIN];
  const title = escaped(`What ${name} ${version} may touch`);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="13" fill="#1b1f27">`,
    `<title>${title}</title><rect width="100%" height="100%" fill="#fff"/>`,
    `<text x="${MARGIN}" y="34" font-size="18" font-weight="bold">${title}</text>`,
    ...COLUMNS.map((head, column) => `<text x="${x(column)}" y="${TOP - 12}" fill="#565d6b">${head}</text>`),
    ...lines,
    ...boxes,
    "</svg>\n",
  ].join("\n");
}

function escaped(text: string): string {
  return text.replaceAll(/\p{Cc}/gu, " ").replaceAll(/[<>&"]/g, (mark) => `&#${mark.charCodeAt(0)};`);
}
