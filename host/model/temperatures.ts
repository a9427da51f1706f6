/**
 * A set point of 2 °C is 275.15 K, but a hysteresis of 2 °C is 2 K. The unit alone does not say which of the two a number is,
 * so this decides it for every value that somebody sets, in this order:
 *
 *   1. Between °C and °F, a number of more than 20 degrees Celsius in size is a temperature.
 *   2. Another value of the same setting that is known in both units shows how they belong together.
 *   3. A number below 100 K is a difference, and a larger one is a temperature.
 *   4. If only one of the two results lies in the setting's range, that one is meant.
 *
 * What is left is ambiguous, and is refused.
 */
import type { Value } from "../../protocols/messages.generated.ts";
import { converted, isKelvinDifference, scaleOf, spellingOf } from "../../protocols/units.ts";

/** No hysteresis or offset is larger. */
const DIFFERENCE_KELVIN_MAX = 20;
/** Two temperatures that are as close as this belong together, as a default of 20 °C and one of 70 °F do. */
const NEAR_KELVIN = 3;
/** All differences are small, so two of them must be equal to show anything. */
const ROUNDING_KELVIN = 0.001;

/** The setting or field that gets a number. */
export interface Place {
  readonly unit?: string | undefined;
  readonly min?: number | undefined;
  readonly max?: number | undefined;
  /** Its default, or the value that it has now. */
  readonly usual?: Value | undefined;
  /** A value in the former unit that may be the same as `usual`. */
  readonly formerUsual?: Value | undefined;
}

export type Reading = "plain" | "difference" | "ambiguous";

/** Returns "plain" for a temperature, and for a number of any other quantity. */
export function readingOf(value: number, fromUnit: string, place: Place): Reading {
  const { unit = "", usual, formerUsual, min = -Infinity, max = Infinity } = place;
  if (!isOtherTemperatureUnit(fromUnit, unit)) return "plain";
  const [isFromKelvin, isToKelvin] = [isKelvin(fromUnit), isKelvin(unit)];
  const isLarge = kelvinsOf(value, fromUnit) > DIFFERENCE_KELVIN_MAX;
  if (!isFromKelvin && !isToKelvin && (isLarge || kelvinsOf(Number(usual), unit) > DIFFERENCE_KELVIN_MAX))
    return "plain";
  const both = (number: number): readonly [plain: number, difference: number] => [
    converted(number, fromUnit, unit, false) as number,
    converted(number, fromUnit, unit, true) as number,
  ];
  // A default of 0 often means only that there is no value yet.
  if (typeof usual === "number" && typeof formerUsual === "number" && (usual !== 0 || formerUsual !== 0)) {
    const [plain, difference] = both(formerUsual);
    if (kelvinsOf(plain - usual, unit) <= NEAR_KELVIN) return "plain";
    if (kelvinsOf(difference - usual, unit) <= ROUNDING_KELVIN) return "difference";
  }
  if (isFromKelvin) return isKelvinDifference(value) ? "difference" : "plain";
  if (isToKelvin && typeof usual === "number" && usual !== 0)
    return isKelvinDifference(usual) ? "difference" : "plain";
  const [isPlain, isDifference] = both(value).map((result) => result >= min && result <= max);
  // A number that fits in neither way is refused for its range.
  return !isDifference ? "plain" : isPlain ? "ambiguous" : "difference";
}

/** Returns undefined if the units do not convert, or if the number is ambiguous. */
export function convertedFor(value: number, fromUnit: string, place: Place): number | undefined {
  const reading = readingOf(value, fromUnit, place);
  return reading === "ambiguous"
    ? undefined
    : converted(value, fromUnit, place.unit ?? "", reading === "difference");
}

/**
 * Converts a value as an app converts what it has saved (firmware/typescript/app/scale.ts). An app goes only by the kelvins,
 * because the plan of its update has settled the rest.
 */
export function convertedAsSaved(
  value: number,
  fromUnit: string,
  { unit = "", usual }: Place,
): number | undefined {
  return isKelvin(unit)
    ? converted(value, fromUnit, unit, isKelvinDifference(Number(usual)))
    : converted(value, fromUnit, unit);
}

/** Returns the rest of a sentence about an ambiguous number, such as "2 °C, which is 35.6 °F as a temperature, …". */
export function bothReadingsText(value: number, fromUnit: string, unit: string): string {
  const [plain, difference] = [false, true].map(
    (as) => `${converted(value, fromUnit, unit, as)} ${spellingOf(unit)}`,
  );
  return `${value} ${spellingOf(fromUnit)}, which is ${plain} as a temperature, but ${difference} as a difference`;
}

export function isOtherTemperatureUnit(fromUnit: string, toUnit: string): boolean {
  const [from, to] = [scaleOf(fromUnit), scaleOf(toUnit)];
  return from !== undefined && from.base === to?.base && from.offset !== to.offset;
}

function isKelvin(unit: string): boolean {
  return scaleOf(unit) === scaleOf("K");
}

function kelvinsOf(difference: number, unit: string): number {
  return Math.abs(difference) * (scaleOf(unit)?.factor ?? 1);
}
