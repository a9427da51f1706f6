/** Says what the heading of a column means. The lists have English words, and the usual ones of some portals. */
import { knownUnitOf } from "../../model/units.ts";

/** Matches a heading that has one of the words. */
function withWord(words: string): (heading: string) => boolean {
  const all = new Set(words.split(" "));
  return (heading) => wordsOf(heading).some((word) => all.has(word));
}

/** Matches a heading that is one of the words, whatever separates its parts. */
function asWhole(words: string): (heading: string) => boolean {
  const all = new Set(words.split(" "));
  return (heading) => all.has(wordsOf(heading).join(""));
}

const isRemarkWord = withWord(
  "note notes comment comments remark remarks flag flags estimated alarm event weekday day wochentag condition conditions description method action bemerkung estado",
);

export const HEADINGS = {
  time: (heading: string): boolean =>
    /time|date|zeit|datum|stamp|changed|horodat|fecha|tijd|epoch|^(ts|dt)$/i.test(heading),
  start: withWord("start from begin von ab beginn anfang van vanaf début debut inicio desde od fra"),
  end: withWord("end ending to until till stop bis ende tot fin hasta do til"),
  zone: asWhole("timezone tz zone zeitzone utcoffset utcoffsethours"),
  unit: asWhole(
    "unit units uom unitofmeasure unitofmeasurement einheit maßeinheit eenheid unité unite unidad",
  ),
  /** Its cells are the values of whatever another column names. */
  value: asWhole("value values state reading readvalue wert messwert waarde valeur valor"),
  /** Its cells say what was measured. */
  quantity: asWhole(
    "metric entityid entity field series measurement parameter variable quantity name type readtype register obis obiscode kennzahl messart direction richtung",
  ),
  /** Its cells say where that was. If they are numbers, they may be readings all the same. */
  place: asWhole(
    "sensor sensorname channel kanal node meter probe station location room host topic tags phase logger",
  ),
  /** Its numbers are never readings. */
  id: (heading: string): boolean =>
    /^(#|index|row|record|table|device|zähl(punkt|ernummer)|ean|mpan|mprn|nmi|prm|cups)$/i.test(heading) ||
    /^(id|no|nr|number|serial)$/.test(wordsOf(heading).at(-1) ?? ""),
  /** Its numbers usually count the rows, and may begin again. */
  rowNumber: (heading: string): boolean => /^(#|index|row|record|n[or]\.?)$/i.test(heading),
  /** Its cells describe a reading, and do not tell series apart. */
  remark: (heading: string): boolean => /status|quali|^is[ _]|\?$/i.test(heading) || isRemarkWord(heading),
  hour: asWhole("h hr hour hourending hora stunde heure uur"),
} as const;

const BRACKET = /[([（]([^()[\]（）]*)[)\]）]/g;
const UNIT_CHARS_MAX = 32;
/** At the end of a heading these are more often words than units. A single letter is, too. */
const WORDS =
  /^(in|min|st|ac|ha|mi|days?|hours?|minutes?|sec|seconds|ph|lqi|cf|of|oc|cal|us|by|bit|mm|ms|cs|hs|ks|gs|hm|um)$/i;
const LETTER_UNITS: readonly (readonly [name: RegExp, letters: RegExp])[] = [
  [/temp|dew/i, /^[CFKcf]$/],
  [/power|leistung/i, /^[Ww]$/],
  [/volt|spannung/i, /^[Vv]$/],
  [/rain|precip|depth|level/i, /^mm$/],
  [/./, /^[%°℃℉]$/],
];

export interface Named {
  readonly name: string;
  readonly unit: string;
}

export function wordsOf(text: string): string[] {
  return text
    .split(/[^\p{L}\d]+|(?<=\p{Ll})(?=\p{Lu})/u)
    .filter(Boolean)
    .map((word) => word.toLowerCase());
}

/** Returns a heading without its last bracket, which is how version 0.5.0 named a metric. */
export function stemOf(heading: string): string {
  return tidy(/^([^([（]+)[([（].*[)\]）]$/s.exec(heading)?.[1] ?? heading);
}

/** Divides the headings of the value columns into names and units. No two get the same name. */
export function namesOf(headings: readonly string[]): Named[] {
  const all = headings.map(parse);
  return all.map((one, at) => {
    const twins = all.filter(({ name }) => name === one.name);
    if (twins.length === 1) return one;
    const earlier = headings.slice(0, at).filter((heading) => heading === headings[at]).length;
    if (twins.length === headings.filter((heading) => heading === headings[at]).length)
      return earlier === 0 ? one : { ...one, name: `${one.name} ${earlier + 1}` };
    // In Voltage (A), Voltage (B) and Voltage (C), the brackets are no units.
    const isUnit = knownUnitOf(one.unit) && !twins.every(({ unit }) => /^[A-Z]$/.test(unit));
    return {
      name: tidy(one.serial ? `${one.name} ${one.serial}` : (headings[at] ?? "")),
      unit: isUnit ? one.unit : "",
    };
  });
}

function parse(heading: string): Named & { readonly serial: string | undefined } {
  const brackets = Array.from(heading.matchAll(BRACKET), ([, text = ""]) =>
    text.trim().replace(/^(.* )?in (?=\S+$)/, ""),
  );
  // A logger may add a remark such as (LGR S/N: 1234, LBL: inlet).
  const isRemark = (text: string): boolean => /: | .* .* /.test(text) || text.length > UNIT_CHARS_MAX;
  const serial = brackets.findLast(isRemark)?.split(": ").at(-1);
  const plain = brackets.filter((text) => !isRemark(text));
  const outside = trailingUnitOf(tidy(heading.replace(BRACKET, " ")));
  const known = plain.findLast((text) => knownUnitOf(text) && !(outside.unit && /^[A-Z]$/.test(text)));
  // An unknown unit must not be dropped, because it may differ from the metric's.
  const unknown = outside.unit || /^(L\d|\d+|[A-Z])$/.test(plain.at(-1) ?? "") ? undefined : plain.at(-1);
  const unit = known ?? unknown;
  const name = known === undefined ? outside.name : heading.replace(BRACKET, " ");
  const parts = [name, ...plain.filter((text) => text !== unit)];
  return { name: tidy(parts.join(" ")) || tidy(heading), unit: unit ?? outside.unit, serial };
}

/** Reads `Temp, °F`, `Energy / kWh`, `Verbrauch in kWh`, `Temperature_Fahrenheit` and `kWh`. */
function trailingUnitOf(text: string): Named {
  const [, name = "", mark = "", last = ""] =
    /^(?:(.{1,200}?)(, ?| \/ | in |[ _]|(?=°)|(?<=[a-z])(?=Kwh$|KWh$)))?([^ _,]{1,32})$/.exec(text) ?? [];
  const isSure =
    /[,/]| in /.test(mark) ||
    (last.length > 1 && !WORDS.test(last)) ||
    LETTER_UNITS.some(([named, letters]) => named.test(name) && letters.test(last));
  return isSure && knownUnitOf(last) ? { name: name || last, unit: last } : { name: text, unit: "" };
}

function tidy(text: string): string {
  return text
    .replace(/[\s()[\]（）]+/g, " ")
    .trim()
    .replace(/[_,]$/, "");
}
