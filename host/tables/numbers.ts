/** Reads the numbers of a file, which all have the same decimal mark. A cell may also have a unit. */
import { knownUnitOf } from "../model/units.ts";

export type DecimalMark = "point" | "comma";

const FORMS: Readonly<Record<DecimalMark, RegExp>> = {
  point: /^[-+−]?(?=\.?\d)(\d*|[1-9]\d{0,2}(([,'’]\d{3})+|(\s\d{3})+))(\.\d*)?(e[-+]?\d+)?$/i,
  comma: /^[-+−]?(?=,?\d)(\d*|[1-9]\d{0,2}(([.'’]\d{3})+|(\s\d{3})+))(,\d*)?(e[-+]?\d+)?$/i,
};
const PLAIN = /^-?\d+(\.\d+)?$/;
/** Loggers, spreadsheets and Home Assistant write these where nothing was measured. */
const MISSING =
  /^(|[-–—]+([.,]-+)?|\?|-?nan|[-+]?inf(inity)?|ovf|null|none|undefined|#?n\/?a|#nv|unknown|unavailable)$/i;
const WITH_UNIT = /^([-+−]?)([$€£]?)([\d.,][\d.,\s'’]{0,30}?)\s{0,3}([^\d\s.,'’].{0,15})?$/;

export function isMissing(text: string): boolean {
  return MISSING.test(text);
}

/** Divides a cell such as "21.5 °C" or "$0.12". Returns undefined if it is no number. */
export function partsOf(text: string): { readonly digits: string; readonly unit: string } | undefined {
  if (FORMS.point.test(text) || FORMS.comma.test(text)) return { digits: text, unit: "" };
  // Accountants write -5 as (5) or 5-.
  const [, inBrackets, negative = inBrackets] = /^(?:\(([\d.,]+)\)|([\d.,]+)-)$/.exec(text) ?? [];
  if (negative !== undefined) return partsOf(`-${negative}`);
  const [, sign = "", currency = "", rest = "", suffix = ""] = WITH_UNIT.exec(text) ?? [];
  const unit = suffix === "" || /^[$€£]$/.test(suffix) ? currency + suffix : knownUnitOf(suffix);
  const digits = sign + rest;
  return unit && (FORMS.point.test(digits) || FORMS.comma.test(digits)) ? { digits, unit } : undefined;
}

/** Returns NaN if the text is not a number with that mark. */
export function numberOf(text: string, mark: DecimalMark): number {
  if (mark === "point" && PLAIN.test(text)) return Number(text);
  if (!FORMS[mark].test(text)) return Number.NaN;
  return Number(
    text
      .replace(mark === "point" ? /[,\s'’]/g : /[.\s'’]/g, "")
      .replace(",", ".")
      .replace("−", "-"),
  );
}

/** Returns what a number says about the decimal mark. `separator` is absent in a workbook. */
export function markOf(digits: string, separator = ","): DecimalMark | "either" | undefined {
  const isPoint = FORMS.point.test(digits);
  if (isPoint !== FORMS.comma.test(digits)) return isPoint ? "point" : "comma";
  // Where commas separate the cells, a point is not used for thousands.
  return (separator === "," ? /,/ : /[.,]/).test(digits) ? "either" : undefined;
}
