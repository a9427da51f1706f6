/** One line of what a board says. */
import { dim, red, yellow } from "../../terminal/output.ts";

const LEVEL_COLUMNS = 8;

/** A device's text stays text: its control characters would be commands to the terminal. */
export function logLine({ time, level, text }: { time: string; level: string; text: string }): string {
  const paint = /^(error|critical|fatal)$/.test(level) ? red : level.startsWith("warn") ? yellow : dim;
  const plain = text
    .trimEnd()
    .replace(/\p{Cc}/gu, (control) => `\\x${control.charCodeAt(0).toString(16).padStart(2, "0")}`);
  return `${dim(time)}  ${paint(level.padEnd(LEVEL_COLUMNS))}  ${plain}`;
}
