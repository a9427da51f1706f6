/** Sorts 200 numbers to find their percentiles. */
import { samples, sizes } from "./input.ts";

export function run(): number {
  const sorted = samples.slice(0, sizes.records).sort((a, b) => a - b);
  return sorted[20] + sorted[100] * 3 + sorted[180] * 7;
}
