/**
 * Devices on the left, and to the right what they depend on. Devices that depend on the same are one block of
 * squares, and a block is one path a state: so ten thousand are a few dozen elements.
 */
import { nameOfPart, PART_STATES, type Part } from "../../../model/service/insight.ts";
import { counted } from "../../format.ts";

const WIDTH = 1000;
const BLOCK_WIDTH = 360;
const NODE = { width: 140, height: 28, gap: 12 };
/** Left edges. */
const COLUMNS: Readonly<Record<string, number>> = { place: 440, link: 440, box: 640, service: 850 };
const NAMES_SHOWN = 3;
const NAME_MAX = 20;

interface Spot {
  readonly x: number;
  readonly y: number;
}

export function TopologyDrawing({ parts }: { readonly parts: readonly Part[] }) {
  const kindOf = ({ id }: Part): string => id.slice(0, id.indexOf(":"));
  const devices = parts.filter((part) => kindOf(part) === "device");
  const pitch = devices.length > 2000 ? 4 : devices.length > 200 ? 8 : 15;
  let height = 0;
  const blocks = [...Map.groupBy(devices, ({ needs }) => needs.join())]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([key, own]) => {
      const top = height;
      height += 22 + pitch * Math.ceil((own.length * pitch) / BLOCK_WIDTH) + NODE.gap;
      return { key, own, top, y: (top + height - NODE.gap + 18) / 2 };
    });
  const others = parts.filter((part) => kindOf(part) !== "device").sort((a, b) => a.id.localeCompare(b.id));
  const columns = [...Map.groupBy(others, (part) => COLUMNS[kindOf(part)] ?? 0)];
  height = Math.max(height, 100, ...columns.map(([, own]) => own.length * (NODE.height + NODE.gap)));
  const spots = new Map(
    columns.flatMap(([x, own]) =>
      own.map(({ id }, at) => [id, { x, y: ((at + 0.5) * (height - 12)) / own.length + 6 }] as const),
    ),
  );
  const lines = (from: Spot, needs: readonly string[] = []): string[] =>
    needs.flatMap((id) => {
      const to = spots.get(id);
      // A line across a column would seem to end in it; a link's broker is its node's too.
      return to === undefined || (from.x > BLOCK_WIDTH + 4 && to.x - from.x > NODE.width)
        ? []
        : `M${from.x} ${from.y}C${from.x + 50} ${from.y} ${to.x - 50} ${to.y} ${to.x} ${to.y}`;
    });
  const edges = [
    ...blocks.flatMap(({ own, y }) =>
      lines({ x: Math.min(BLOCK_WIDTH, own.length * pitch) + 4, y }, own[0]?.needs),
    ),
    ...others.flatMap(({ id, needs }) =>
      lines({ x: (spots.get(id)?.x ?? 0) + NODE.width, y: spots.get(id)?.y ?? 0 }, needs),
    ),
  ];
  const unwell = parts.filter(({ state }) => state === "failed" || state === "degraded");
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls on a phone, also by keys
    <section class="topology" tabIndex={0} aria-label="Drawing of the site">
      <svg
        viewBox={`0 0 ${WIDTH} ${height + 12}`}
        role="img"
        aria-label={`${counted(devices.length, "device")}. ${troubleText(unwell)}`}
      >
        <path class="edges" d={edges.join("")} />
        {blocks.map(({ key, own, top }) => (
          <Block key={key} devices={own} top={top} pitch={pitch} />
        ))}
        {others.map(({ id, state }) => {
          const [{ x, y }, name] = [spots.get(id) as Spot, nameOfPart(id)];
          return (
            <g key={id} class={state} transform={`translate(${x} ${y})`}>
              <title>{`${name}: ${state}`}</title>
              <rect y={-NODE.height / 2} width={NODE.width} height={NODE.height} rx="6" />
              <text x="8" y="4">
                {state === "failed" ? "✕ " : state === "degraded" ? "! " : ""}
                {name.length > NAME_MAX ? `${name.slice(0, NAME_MAX - 1)}…` : name}
              </text>
            </g>
          );
        })}
      </svg>
    </section>
  );
}

function Block({
  devices,
  top,
  pitch,
}: {
  readonly devices: readonly Part[];
  readonly top: number;
  readonly pitch: number;
}) {
  const [across, side] = [Math.floor(BLOCK_WIDTH / pitch), Math.floor(pitch * 0.8)];
  const square = (at: number): string =>
    `M${(at % across) * pitch} ${top + 20 + Math.floor(at / across) * pitch}h${side}v${side}h-${side}z`;
  const unwell = devices.filter(({ state }) => state === "failed" || state === "degraded");
  return (
    <>
      <text y={top + 14}>
        {devices.length === 1 && unwell.length === 0
          ? nameOfPart(devices[0]?.id ?? "")
          : counted(devices.length, "device")}
        {unwell.length > 0 && `. ${troubleText(unwell)}`}
      </text>
      {PART_STATES.map((state) => (
        <path
          key={state}
          class={state}
          d={devices.map((one, at) => (one.state === state ? square(at) : "")).join("")}
        />
      ))}
    </>
  );
}

function troubleText(unwell: readonly Part[]): string {
  if (unwell.length === 0) return "All is well.";
  const names = unwell.slice(0, NAMES_SHOWN).map(({ id }) => nameOfPart(id));
  return `With problems: ${names.join(", ")}${unwell.length > NAMES_SHOWN ? ` and ${unwell.length - NAMES_SHOWN} more` : ""}`;
}
