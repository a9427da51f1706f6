/** Reads a spreadsheet's cell as the value of a setting that a release declares. */
import type { FormField } from "../../../protocols/app-data.ts";
import { requestError } from "../../../protocols/error.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { misfitOf } from "../../model/app-data/forms.ts";
import { bothReadingsText, convertedFor, readingOf } from "../../model/temperatures.ts";
import { knownUnitOf, spellingOf } from "../../model/units.ts";
import type { DecimalMark } from "../../tables/numbers.ts";
import { markOf, numberOf, partsOf } from "../../tables/numbers.ts";

/** Spreadsheets write their booleans in the user's language. */
const TRUE = /^(true|yes|on|1|wahr|vrai|verdadero|vero|waar)$/i;
const FALSE = /^(false|no|off|0|falsch|faux|falso|onwaar)$/i;

/** A setting, or a field of a record. */
type Field = FormField & { readonly initial?: Value };

export interface NumberStyle {
  /** It is undefined if the file does not show it. */
  readonly mark: DecimalMark | undefined;
  readonly separator: string | undefined;
  /** The unit that the column's name gives. */
  readonly unit?: string | undefined;
}

/** Returns the decimal marks that these numbers prove. */
export function marksIn(texts: readonly string[], separator: string | undefined): ReadonlySet<DecimalMark> {
  const marks = texts.map((text) => markOf(partsOf(text)?.digits ?? "0", separator));
  return new Set(marks.filter((mark) => mark === "point" || mark === "comma"));
}

/** Throws REQUEST_INVALID, with a sentence that begins with `name`. */
export function cellValue(name: string, field: Field, text: string, style: NumberStyle): Value {
  const value = field.type === "number" ? numberIn(name, field, text, style) : wordIn(field, text);
  const misfit = misfitOf(field, value);
  if (misfit !== undefined) throw requestError(`${name} ${misfit}.`);
  return value;
}

function wordIn({ type, choices }: FormField, text: string): Value {
  if (type === "boolean") return TRUE.test(text) || (FALSE.test(text) ? false : text);
  if (type === "time") return text.replace(/^(\d\d?:\d\d):00$/, "$1");
  if (choices === undefined || choices.includes(text)) return text;
  return choices.find((choice) => choice.toLowerCase() === text.toLowerCase()) ?? text;
}

/** Returns the text itself if it is no number. */
function numberIn(name: string, field: Field, text: string, style: NumberStyle): Value {
  const parts = partsOf(text);
  if (parts === undefined) return text;
  if (style.mark === undefined && markOf(parts.digits, style.separator) === "either")
    throw requestError(
      `${name} is ${text}, which can be read in two ways. Add --decimal point or --decimal comma.`,
    );
  const given = numberOf(parts.digits, style.mark ?? "point");
  if (Number.isNaN(given)) throw requestError(`${name} is ${text}, but the decimal mark is a ${style.mark}.`);
  const typed = parts.unit || style.unit;
  // A heading may be in capitals. MW is no such case of mW, because it is a unit of its own.
  const isInCapitals = typed !== undefined && typed === field.unit?.toUpperCase() && !knownUnitOf(typed);
  const unit = isInCapitals ? field.unit : typed;
  const place = { ...field, usual: field.initial ?? field.default };
  if (unit && field.unit && readingOf(given, unit, place) === "ambiguous")
    throw requestError(
      `${name} is ${bothReadingsText(given, unit, field.unit)}. Give it in ${spellingOf(field.unit)}.`,
    );
  const inUnit =
    !unit || unit === field.unit ? given : field.unit ? convertedFor(given, unit, place) : undefined;
  if (inUnit === undefined)
    throw requestError(
      `${name} is given in ${unit}, but the app has it ${field.unit ? `in ${field.unit}` : "without a unit"}.`,
    );
  const number = inUnit === given ? given : Number(inUnit.toPrecision(12));
  // An app may describe its limits in single precision.
  const isLimit = (limit: number | undefined) =>
    limit !== undefined && Math.fround(limit) === Math.fround(number);
  return misfitOf(field, number) === undefined ? number : ([field.min, field.max].find(isLimit) ?? number);
}
