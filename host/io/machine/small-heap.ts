/**
 * On a machine with much memory, V8 lets its heap grow to four times the live data before it collects. A
 * build leaves tens of megabytes of garbage, so a process that builds at each save would take a gigabyte.
 */
import { setFlagsFromString } from "node:v8";

export function collectGarbageEarly(): void {
  setFlagsFromString("--heap-growing-percent=25");
}
