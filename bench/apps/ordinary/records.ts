/** `filter`, `map` and `reduce` over 200 records. */
import { samples, sizes } from "./input.ts";

export function run(): number {
  const records = samples.slice(0, sizes.records).map((value, index) => ({ channel: index % 5, value }));
  return records
    .filter((record) => record.channel !== 2 && record.value > 1000)
    .map((record) => record.value * 3 + record.channel)
    .reduce((sum, value) => sum + value, 0);
}
