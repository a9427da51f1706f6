/** Reads the numbers of a CSV file, which all have the same decimal mark. */
import { requestError } from "../../../protocols/error.ts";
import type { Table } from "./table.ts";

export type DecimalMark = "point" | "comma";

const FORMS: Readonly<Record<DecimalMark, RegExp>> = {
  point: /^[-+−]?(?=\.?\d)(\d*|[1-9]\d{0,2}([,\s'’]\d{3})+)(\.\d*)?(e[-+]?\d+)?$/i,
  comma: /^[-+−]?(?=,?\d)(\d*|[1-9]\d{0,2}([.\s'’]\d{3})+)(,\d*)?(e[-+]?\d+)?$/i,
};
const MISSING = /^(|[-–—]+|nan|-?infinity|null|none|#?n\/?a|#nv|unknown|unavailable)$/i;

export function isMissing(text: string): boolean {
  return MISSING.test(text);
}

export function isNumber(text: string): boolean {
  return FORMS.point.test(text) || FORMS.comma.test(text);
}

/** Returns NaN if the text is not a number with that mark. */
export function numberOf(text: string, mark: DecimalMark): number {
  if (!FORMS[mark].test(text)) return Number.NaN;
  return Number(
    text
      .replace(mark === "point" ? /[,\s'’]/g : /[.\s'’]/g, "")
      .replace(",", ".")
      .replace("−", "-"),
  );
}

/** Throws REQUEST_INVALID if the mark matters and no number shows it. */
export function decimalMarkOf({ rows, separator }: Table, columns: readonly number[]): DecimalMark {
  let doubtful: string | undefined;
  for (const { line, cells } of rows)
    for (const text of columns.map((at) => cells[at] ?? "")) {
      const isPoint = FORMS.point.test(text);
      if (isPoint !== FORMS.comma.test(text)) return isPoint ? "point" : "comma";
      // Where commas separate the cells, a point is not used for thousands.
      if (isPoint && (separator === "," ? /,/ : /[.,]/).test(text)) doubtful ??= `Line ${line}: "${text}"`;
    }
  if (doubtful === undefined) return "point";
  throw requestError(
    `${doubtful} may have a decimal mark or a mark for thousands. Add --decimal point or --decimal comma.`,
  );
}
