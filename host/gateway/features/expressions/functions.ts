/** The functions that an expression can call. docs/reference/expressions.md describes them. */

export const MATH: ReadonlyMap<string, (...numbers: number[]) => number> = new Map(
  Object.entries({
    abs: Math.abs,
    ceil: Math.ceil,
    clamp: (value: number, low: number, high: number) => Math.min(Math.max(value, low), high),
    dewPoint,
    exp: Math.exp,
    floor: Math.floor,
    ln: Math.log,
    max: Math.max,
    min: Math.min,
    pow: Math.pow,
    round: (value: number, digits: number) => Math.round(value * 10 ** digits) / 10 ** digits,
    sqrt: Math.sqrt,
  }),
);

export const AGGREGATES = ["sum", "mean", "min", "max", "any", "all", "count"] as const;
export type Aggregate = (typeof AGGREGATES)[number];
export const WINDOWS = ["movingMean", "movingMin", "movingMax", "change"] as const;
export type WindowKind = (typeof WINDOWS)[number];
export const CLOCKS = ["hour", "weekday"] as const;
export const STRING_TESTS = ["contains", "startsWith", "endsWith"];

/** NaN stands for an unknown value, both in `numbers` and in the result. */
export function aggregate(kind: Aggregate, numbers: readonly number[]): number | boolean {
  if (kind === "any" && numbers.some(Boolean)) return true;
  if (kind === "all" && numbers.includes(0)) return false;
  if (numbers.length === 0 || numbers.includes(Number.NaN)) return Number.NaN;
  if (kind === "any" || kind === "all") return kind === "all";
  if (kind === "count") return numbers.filter(Boolean).length;
  if (kind === "min" || kind === "max") return numbers.reduce((a, b) => Math[kind](a, b));
  return numbers.reduce((a, b) => a + b) / (kind === "mean" ? numbers.length : 1);
}

/** The Magnus formula over water. */
function dewPoint(celsius: number, humidityPercent: number): number {
  const gamma = Math.log(humidityPercent / 100) + (17.62 * celsius) / (243.12 + celsius);
  return (243.12 * gamma) / (17.62 - gamma);
}
