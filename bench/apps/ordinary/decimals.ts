/** Formats 20 fractions in two ways, and parses them again. */
import { samples, sizes } from "./input.ts";

export function run(): number {
  let sum = 0;
  for (let at = 0; at < sizes.fractions; at++) {
    sum += parseFloat((samples[at] / 7).toFixed(2));
    sum += Number(`${samples[at] / 100}`);
  }
  return Math.round(sum * 100);
}
