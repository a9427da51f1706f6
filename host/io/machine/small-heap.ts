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

/** V8 discards a function's compiled code when that has not run during so many collections. This is its default. */
const UNUSED_COLLECTIONS = 6;

/**
 * Frees what loading a program has left behind, which a quiet process would otherwise keep for minutes. That
 * includes the compiled code, because most of it has run only for the start. V8 compiles again what is still needed.
 */
export function collectGarbageNow(): void {
  if (getHeapStatistics().used_heap_size > QUICK_HEAP_BYTES_MAX) return;
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as (options: object) => void;
  setFlagsFromString("--no-expose-gc");
  setFlagsFromString("--bytecode-old-age=0");
  collect({ type: "major", execution: "sync", flavor: "last-resort" });
  setFlagsFromString(`--bytecode-old-age=${UNUSED_COLLECTIONS}`);
}
