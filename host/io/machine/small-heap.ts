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

/** A gateway's process begins with this flag (host/server/process/restart-in-place.ts). */
export const SMALL_GROWTH_FLAG = "--heap-growing-percent=20";

/**
 * Lets a gateway's heap grow freely during some work. Nearly all that a start loads stays alive, so a full
 * collection after each fifth of growth would free nothing, and take a quarter of the start.
 */
export async function withGrowingHeap<Result>(work: () => Promise<Result>): Promise<Result> {
  if (!process.execArgv.includes(SMALL_GROWTH_FLAG)) return work();
  setFlagsFromString("--heap-growing-percent=150");
  try {
    return await work();
  } finally {
    setFlagsFromString(SMALL_GROWTH_FLAG);
  }
}

/** Frees what loading a program has left behind. A quiet process would otherwise keep it for minutes. */
export function collectGarbageNow(): void {
  if (getHeapStatistics().used_heap_size > QUICK_HEAP_BYTES_MAX) return;
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as (options: object) => void;
  setFlagsFromString("--no-expose-gc");
  collect({ type: "major", execution: "sync", flavor: "last-resort" });
}
