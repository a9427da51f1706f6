/**
 * Australia's utilities export intervals as NEM12, which is no table. A record 200 names a register with its unit and
 * the length of its intervals, and each record 300 below it has one day's amounts. This turns them into a table.
 */
import { requestError } from "../../../protocols/error.ts";
import { DAY_MS, MINUTE_MS } from "../../store/history/streams.ts";
import type { Row } from "../../tables/rows.ts";
import type { Source } from "../../tables/source.ts";

const HEADER: Row = { line: 0, cells: ["nmi", "register", "start", "end", "value", "unit"] };
/** The format uses the market's time all year and in every state. */
const OFFSET = "+10:00";

/** Portals often leave out the record 100. */
export function isNem12([first, second]: readonly Row[]): boolean {
  const [kind, name] = first?.cells ?? [];
  return kind === "100" ? name === "NEM12" : kind === "200" && second?.cells[0] === "300";
}

export function nem12Table(source: Source): Source {
  return {
    ...source,
    async *pages(isTrial) {
      let register: Row["cells"] = [];
      yield [HEADER];
      for await (const page of source.pages(isTrial))
        for (const row of page)
          if (row.cells[0] === "200") register = row.cells;
          else if (row.cells[0] === "300") yield intervalsOf(row, register);
    },
  };
}

function intervalsOf({ line, cells: [, date = "", ...cells] }: Row, register: Row["cells"]): Row[] {
  const [, nmi = "", , , suffix = "", , , unit = "", minutes] = register;
  const lengthMs = Number(minutes) * MINUTE_MS;
  const dayMs = Date.parse(date.replace(/^(\d{4})(\d\d)(\d\d)$/, "$1-$2-$3"));
  // A letter for the quality follows the amounts.
  const count = cells.findIndex((cell) => /^[A-Z]/.test(cell));
  if (count * lengthMs !== DAY_MS || Number.isNaN(dayMs))
    throw requestError(
      `Line ${line} of this NEM12 file is no whole day of the intervals that its record 200 names. Download the file again.`,
    );
  const timeOf = (at: number): string => new Date(dayMs + at * lengthMs).toISOString().slice(0, 19) + OFFSET;
  return cells
    .slice(0, count)
    .map((amount, at) => ({ line, cells: [nmi, suffix, timeOf(at), timeOf(at + 1), amount, unit] }));
}
