/** Names the present boot of the machine. */
import { readFileSync } from "node:fs";

/** Returns a string that changes with each boot (random(4)), or undefined on another system than Linux. */
export function readBootId(): string | undefined {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    return undefined;
  }
}
