/** Checks the numbers of options, and converts them for the core. A check of a constant leaves no code. */

/** The core keeps most durations in 32 bits of microseconds. */
export const SPAN_MS_MAX = 4_294_967;
export const U16_MAX = 65_535;
export const U32_MAX = 4_294_967_295;

/** @specialize */
export function isWithin(value: number, min: number, max: number): boolean {
  return value >= min && value <= max;
}

/** @specialize */
export function isWhole(value: number, min: number, max: number): boolean {
  return value >= min && value <= max && Math.trunc(value) === value;
}

/** @specialize */
export function isSpan(ms: number): boolean {
  return ms > 0 && ms <= SPAN_MS_MAX;
}

/** Gives the microseconds of milliseconds, and the thousandths of a fraction. */
export function thousandths(value: number): number {
  return Math.round(value * 1000);
}
