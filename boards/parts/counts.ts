/** What a converter makes of a value: the nearest whole number within its range. */
export function counts(value: number, [lowest, highest]: readonly [number, number] = [0, 65_535]): number {
  return Math.round(Math.min(highest, Math.max(lowest, value)));
}
