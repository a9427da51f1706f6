/** Says what has become of each column that gives no readings, and what a person should check. */
import { requestError } from "../../../protocols/error.ts";
import { failuresIn } from "../../model/failure-numbers.ts";
import { numberOf } from "../../tables/numbers.ts";
import type { Layout } from "./layout.ts";
import type { NamedSeries } from "./naming.ts";
import { type ImportOptions, isSameName, listText, optionText } from "./options.ts";
import type { Column } from "./survey.ts";

/** `named` are the series that the options have chosen. */
export function columnNotes(layout: Layout, named: readonly NamedSeries[]): string[] {
  const headingsOf = (columns: readonly Column[]): string =>
    listText(
      columns.map(({ heading, at }) => heading || `column ${at + 1}`),
      40,
    );
  const chosen = new Set(named.map(({ field }) => field));
  const isText = ({ hasNumbers, filled, isDated }: Column): boolean => !hasNumbers && filled > 0 && !isDated;
  const leftOut = {
    "they have no numbers": layout.unused.filter(isText),
    "they have no readings": layout.unused.filter((one) => !isText(one)),
    "--column does not choose them": layout.fields.flatMap((one) => (chosen.has(one) ? [] : one.columns)),
  };
  return [
    ...Object.entries(leftOut).flatMap(([why, columns]) =>
      columns.length === 0 ? [] : `Columns left out because ${why}: ${headingsOf(columns)}.`,
    ),
    ...layout.presumed.map(
      ({ heading }) =>
        `The column "${heading}" does not divide the readings, because they form one log. If it names series, add ${optionText("series", heading)}.`,
    ),
  ];
}

/** Names each metric of --column that gets nothing, because the rows have shown several series in its column. */
export function splitNotes(layout: Layout, filled: readonly NamedSeries[], options: ImportOptions): string[] {
  const key = layout.keys.findLast(({ isVarying }) => isVarying);
  return (options.column ?? []).flatMap((pair) => {
    const metric = pair.slice(pair.lastIndexOf("=") + 1);
    const isFilled = filled.some((one) => isSameName(one.metric, metric) || isSameName(one.label, pair));
    if (key === undefined || !pair.includes("=") || isFilled) return [];
    return `No readings go to "${metric}" itself, because the column "${key.heading}" divides them into several series. Choose one with ${optionText("where", `${key.heading}=${key.first}`)}, or keep them together with ${optionText("ignore", key.heading)}.`;
  });
}

/** Throws REQUEST_INVALID for numbers that look like a mark of failure, unless --keep names them. */
export function refuseFailures(filled: readonly NamedSeries[], { keep = [] }: ImportOptions): void {
  const found = filled.flatMap(({ label, values: [values] }) =>
    Array.from(failuresIn(values?.numbers ?? new Float64Array(0)), ([value, count]) => ({
      label,
      value,
      count,
    })),
  );
  const open = found.filter(({ value }) => !keep.some((text) => numberOf(text, "point") === value));
  if (open.length === 0) return;
  const questions = Array.from(
    Map.groupBy(open, ({ value }) => value),
    ([value, some]) => {
      const count = some.reduce((sum, one) => sum + one.count, 0);
      return `Readings of ${listText(new Set(some.map(({ label }) => label)), 4)} that are ${value}, which looks like a sensor's mark of failure: ${count}. Add --missing ${value} to leave them out, or --keep ${value} if they are real.`;
    },
  );
  throw requestError(questions.join(" "));
}
