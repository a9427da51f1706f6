/** The numbers that loggers and sensors write in place of a reading. Each of them can also be a real value. */

/** Loggers write these for a missing value. */
const NO_VALUES: ReadonlySet<number> = new Set([-999, -999.9, -9999, -9999.9, -99_999]);
/** An unplugged DS18B20 reads -127. The others are those of HOBO's and Campbell's loggers. */
const FAILURES: ReadonlySet<number> = new Set([...NO_VALUES, -127, -888.88, -6999, -7999, 9999]);
/** A DS18B20 reads 85 after a reset, and -127 °C is -196.6 °F. The others are the ends of scales and of 16 bits. */
const SUSPECTS: ReadonlySet<number> = new Set([
  ...FAILURES,
  ...[85, 185, -196.6, -273.15, -99, -99.9, 999, 999.9, 9999.9, 99_999],
  ...[32_767, -32_768, 65_535, 3276.7, -3276.8, 6553.5, 327.67, -327.68, 655.35],
]);
/** A number is far from the others if its distance is at least this, and more than twice their spread. */
const DISTANCE_MIN = 20;

export const isNoValue = (value: number): boolean => NO_VALUES.has(value);
/** A board sends single precision. */
export const isSuspect = (value: number): boolean => SUSPECTS.has(Number(value.toPrecision(6)));
export const isFailure = (value: number): boolean => FAILURES.has(value);

/** Returns the numbers of a series that look like a mark of failure and lie far from all others, with their counts. */
export function failuresIn(numbers: Float64Array): ReadonlyMap<number, number> {
  const counts = new Map<number, number>();
  let least = Number.POSITIVE_INFINITY;
  let most = Number.NEGATIVE_INFINITY;
  for (const value of numbers) {
    if (SUSPECTS.has(value)) counts.set(value, (counts.get(value) ?? 0) + 1);
    else if (!Number.isNaN(value)) {
      least = Math.min(least, value);
      most = Math.max(most, value);
    }
  }
  const isFar = (value: number): boolean =>
    least > most
      ? isFailure(value)
      : Math.max(least - value, value - most) > Math.max(DISTANCE_MIN, 2 * (most - least));
  return new Map([...counts].filter(([value]) => isFar(value)));
}
