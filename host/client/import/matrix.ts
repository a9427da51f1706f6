/** Turns a table with a row for each day and a column for each period into one with a row for each period. */
import { DAY_MS } from "../../store/history/streams.ts";
import { partsOf } from "../../tables/numbers.ts";
import type { Row } from "../../tables/rows.ts";
import { HEADINGS } from "./headings.ts";
import type { Table } from "./rows.ts";
import { clockMsOf, isNumericTime, rangeOf } from "./times.ts";

/** Fewer headings that are times of day may be the names of something. */
const PERIODS_MIN = 12;

/** Returns any other table as it is. */
export function unfolded(table: Table): Table {
  const { header } = table;
  const periods = header.flatMap((heading, at) => {
    const ms = clockMsOf(rangeOf(heading)?.[0] ?? heading);
    return Number.isNaN(ms) ? [] : { at, ms };
  });
  const [first, second] = periods;
  if (periods.length < PERIODS_MIN || first === undefined || second === undefined) return table;
  const lengthMs = second.ms - first.ms;
  // Headings from 00:15 to 24:00 name the end of each period.
  const backMs = first.ms === lengthMs && (periods.at(-1)?.ms ?? 0) % DAY_MS === 0 ? lengthMs : 0;
  const clockOf = (ms: number): string => new Date(DAY_MS + ms).toISOString().slice(11, 16);
  const times = periods.map(({ ms }) => `${clockOf(ms - backMs)} - ${clockOf(ms - backMs + lengthMs)}`);
  const others = [...header.keys()].filter((at) => !periods.some((period) => period.at === at));
  const rowsOf = ({ line, cells }: Row): Row[] => {
    // A number beside the periods is about the whole day, such as its total.
    const isOfDay = (at: number, cell: string): boolean =>
      partsOf(cell) !== undefined && !isNumericTime(cell) && !HEADINGS.id(header[at] ?? "");
    const shared = others.map((at) => (isOfDay(at, cells[at] ?? "") ? "" : (cells[at] ?? "")));
    return periods.flatMap(({ at }, index) =>
      cells[at] ? { line, cells: [...shared, times[index] ?? "", cells[at]] } : [],
    );
  };
  return {
    ...table,
    header: [...others.map((at) => header[at] ?? ""), "time of day", "value"],
    units: [],
    async *pages() {
      for await (const page of table.pages()) yield page.flatMap(rowsOf);
    },
  };
}
