/** Makes V8 give memory back sooner than it would by itself. */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** A larger heap would pause the process for too long, and its own work soon causes a collection. */
const QUICK_HEAP_BYTES_MAX = 48 * 2 ** 20;

/**
 * On a machine with much memory, V8 lets its heap grow to four times the live data before it collects. A
 * build leaves tens of megabytes of garbage, so a process that builds at each save would take a gigabyte.
 */
export function collectGarbageEarly(): void {
  setFlagsFromString("--heap-growing-percent=25");
}

/** Frees what loading a program has left behind. A quiet process would otherwise keep it for minutes. */
export function collectGarbageNow(): void {
  if (getHeapStatistics().used_heap_size > QUICK_HEAP_BYTES_MAX) return;
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as (options: object) => void;
  setFlagsFromString("--no-expose-gc");
  collect({ type: "major", execution: "sync", flavor: "last-resort" });
}
