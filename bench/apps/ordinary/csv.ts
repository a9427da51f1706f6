/** Appends 40 lines of CSV to a string, and splits them again. */
import { samples, sizes } from "./input.ts";

export function run(): number {
  const { lines } = sizes;
  let text = "";
  for (let at = 0; at < lines; at++) text += `${at},${samples[at] > 2000 ? "high" : "low"},${samples[at]}\n`;
  let sum = text.length;
  for (const line of text.trim().split("\n")) {
    const [, level, value] = line.split(",");
    if (level === "high") sum += parseInt(value, 10);
  }
  return sum;
}
