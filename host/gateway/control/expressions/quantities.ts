/**
 * Decides how two numbers with units are brought to one unit. A formula that converts by hand, such as
 * `watts / 1000 + kilowatts`, keeps its meaning, because each number remembers what it was multiplied by.
 */
import { isKelvinDifference, knownUnitOf, rounded, scaleOf, spellingOf } from "../../../model/units.ts";

/** The unit of `hour()` and of `07:30`, which count the hours since midnight. */
export const TIME_OF_DAY = "time of day";

export interface Quantity {
  readonly text: string;
  /** A UCUM code. It is empty or absent if the unit is not known. */
  readonly unit?: string | undefined;
  /** The product of the bare numbers that have scaled it. It is NaN if its parts were scaled differently. */
  readonly factor?: number | undefined;
  /** Its value, if that depends on no input. */
  readonly constant?: number | undefined;
  /** A difference of temperatures is converted without the offset. */
  readonly isDifference?: boolean | undefined;
  /** It comes from values in several units, so the reader cannot see which unit it has. */
  readonly isMixed?: boolean | undefined;
  /** It has a part without a unit, which has taken that of a typed number. */
  readonly isAssumed?: boolean | undefined;
}

export type Convert = (value: number) => number;
/** Takes a sentence about something that probably does not mean what it says. */
export type Doubt = (message: string) => void;

/** Formulas rightly combine these, as in a signal's margin over the noise. */
const RELATED = [
  ["W", "V.A", "var"],
  ["dB", "dBm", "dBA"],
];

/** Returns the code of a unit that stands behind a number, if it is one. */
export function typedUnitOf(typed: string): string | undefined {
  return typed === "in" ? undefined : knownUnitOf(typed);
}

/** Returns a time of day in hours. The same second always gives the same number, so `==` works. */
export function hoursOf(seconds: number): number {
  const whole = Math.round(seconds);
  return Math.trunc(whole / 3600) + (whole % 3600) / 3600;
}

/** Returns the hours of a string such as "07:30", or NaN. */
export function hoursIn(text: string): number {
  const [, hours, minutes, seconds = 0] = /^([01]?\d|2[0-4]):([0-5]\d)(?::([0-5]\d))?$/.exec(text) ?? [];
  return hoursOf(Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
}

export function baseOf(unit: string | undefined): string | undefined {
  return scaleIn(unit)?.base;
}

/** Returns undefined if the units are the same, or measure different things. */
export function converterOf(fromUnit = "", toUnit = "", isDifference = false): Convert | undefined {
  const from = scaleIn(fromUnit);
  const to = scaleIn(toUnit);
  if (fromUnit === toUnit || from === undefined || from.base !== to?.base) return undefined;
  if (toUnit === TIME_OF_DAY) return (value) => hoursOf(value * from.factor);
  const ratio = from.factor / to.factor;
  return (value) =>
    isDifference || (fromUnit === "K" && isKelvinDifference(value))
      ? rounded(value * ratio)
      : rounded(rounded((value + (from.offset ?? 0)) * ratio) - (to.offset ?? 0));
}

/** Returns the unit that most members of a tag have. Among equally frequent ones, the smallest is taken. */
export function commonUnitOf(units: readonly (string | undefined)[]): string {
  const sizeOf = (unit?: string): number => (unit === "Cel" ? 0 : (scaleIn(unit)?.factor ?? 1));
  const groups = [...Map.groupBy(units.filter(Boolean), (unit) => unit).values()];
  return groups.sort((a, b) => b.length - a.length || sizeOf(a[0]) - sizeOf(b[0]))[0]?.[0] ?? "";
}

/** Returns the one of several quantities whose unit the others are converted to. */
export function leaderOf<One extends Quantity>(all: readonly One[]): One {
  const rankOf = ({ unit, constant, factor = 1 }: Quantity): number => {
    if (!unit) return 0;
    if (constant !== undefined)
      return unit === TIME_OF_DAY ? 2.5 : baseOf(unit) === "Cel" && unit !== "K" ? 2 : 1;
    return unit === "K" ? 1.5 : unit === TIME_OF_DAY ? 5 : factor === 1 ? 4 : 3;
  };
  return all.reduce((best, one) => (rankOf(one) > rankOf(best) ? one : best));
}

/** Returns whether the bare numbers in the formula convert the one quantity to the unit of the other. */
export function isConvertedByHand(one: Quantity, to: Quantity): boolean {
  const byHand = (one.factor ?? 1) / (to.factor ?? 1);
  return byHand !== 1 && Math.abs(byHand / (converterOf(one.unit, to.unit, true)?.(1) ?? 0) - 1) < 0.02;
}

/** Returns what brings a quantity to the unit of another, or undefined if it stays as it is. */
export function conversionOf(one: Quantity, to: Quantity, doubt?: Doubt): Convert | undefined {
  const { text, unit, constant, factor = 1 } = one;
  if (!to.unit || unit === to.unit) return undefined;
  const shown = spellingOf(to.unit);
  if (!unit) {
    if (constant && to.isMixed)
      doubt?.(`${to.text} mixes units, and ${text} has none; write ${text} ${shown} if you mean that`);
    if (
      constant === undefined &&
      to.constant &&
      to.unit !== TIME_OF_DAY &&
      (scaleIn(to.unit)?.factor ?? 1) !== 1
    )
      doubt?.(`${text} has no known unit, so ${to.text} counts as ${to.constant}; write a bare number`);
    return undefined;
  }
  if (one.isAssumed && unit === "s" && to.unit === TIME_OF_DAY)
    doubt?.(`${text} counts in seconds, because a value in it has no unit; multiply that value by 1h`);
  // `5m` is five minutes, except beside a length.
  if (unit === "s" && baseOf(to.unit) === "m" && /^-?[\d.,]+ ?m$/.test(text))
    return (seconds) => rounded(seconds / 60 / (scaleIn(to.unit)?.factor ?? 1));
  const convert = converterOf(unit, to.unit, one.isDifference || to.isDifference);
  const both = `${text} is in ${spellingOf(unit)}, but ${to.text} is in ${shown}`;
  const isUnscaled = factor === 1 && (to.factor ?? 1) === 1;
  if (convert === undefined) {
    const bases = [baseOf(unit), baseOf(to.unit)];
    const isSure = constant === undefined ? unit !== "1" && to.unit !== "1" : unit !== "deg";
    const isRelated = RELATED.some((group) => bases.every((base) => group.includes(base ?? "")));
    const why = bases.includes(undefined) ? "and one cannot be converted" : "which measures something else";
    if (isSure && isUnscaled && !isRelated) doubt?.(`${both}, ${why}; check the name and the unit`);
    return undefined;
  }
  if (isConvertedByHand(one, to)) return undefined;
  if (isUnscaled || (constant ?? to.constant) !== undefined) return convert;
  doubt?.(`${both}, and a value with a factor is not converted; ${byHandText(one, to)}`);
  return undefined;
}

/** Says how to convert a quantity by hand. */
export function byHandText({ text, unit }: Quantity, to: Quantity): string {
  const ratio = Number(converterOf(unit, to.unit, true)?.(1).toPrecision(6));
  const offset = Number(converterOf(unit, to.unit)?.(0).toPrecision(6));
  return `multiply ${text} by ${ratio}${offset ? ` and add ${offset}` : ""}`;
}

function scaleIn(unit = ""): ReturnType<typeof scaleOf> {
  return scaleOf(unit === TIME_OF_DAY ? "h" : unit);
}
