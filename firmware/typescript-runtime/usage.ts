/** How full the heap is, and what the app reports about itself to the system. */
import { APP_HEAP_HIGH } from "../../assembly/errors/codes.generated";
import * as tardi from "../sdk/tardi";
import { bottom, end, top, usedBytes } from "./heap";

const SEVERITY_WARNING: u32 = 1;
/** The figures of firmware/system/resources.ts. */
const MISSED_TIMER_CALLS: u32 = 0;
const HEAP_USED: u32 = 1;
const HEAP_SIZE: u32 = 2;

/** The most live data that a collection has found, with the allocation that caused it. It is exported. */
export let heap_peak: u32 = 0;
let reportedBytes: u32 = 0;

export function heapPeakBytes(): u32 {
  return HEAP_BYTES == 0 ? max(top, bottom()) - bottom() : heap_peak;
}

export function heapSizeBytes(): u32 {
  return HEAP_BYTES == 0 ? heapPeakBytes() : end() - bottom();
}

/** Runs after each collection. It warns the gateway once, when live data takes three quarters of the heap. */
export function noteLiveData(reservedBytes: u32): void {
  const liveBytes = usedBytes() + reservedBytes;
  if (isHigh(liveBytes) && !isHigh(heap_peak))
    tardi.error(APP_HEAP_HIGH, SEVERITY_WARNING, memory.data<u8>([0x68, 0x65, 0x61, 0x70]), 4, liveBytes);
  if (usedBytes() != reportedBytes && !COLLECTS_ALWAYS) report(HEAP_USED, usedBytes() - reportedBytes);
  reportedBytes = usedBytes();
  heap_peak = max(heap_peak, liveBytes);
}

/**
 * Returns how much may be allocated before the next collection. Where the heap allows, that is at least as
 * much as is alive, so the collector's work is in proportion to allocation. It does not simply wait for a
 * full heap, because a leak would then give no warning.
 */
export function allowanceBytes(reservedBytes: u32): u32 {
  const size = heapSizeBytes();
  const liveBytes = usedBytes() + reservedBytes;
  const ceiling = isHigh(heap_peak) ? size : size - (size >> 3);
  return min(max(liveBytes, size >> 1), ceiling - liveBytes);
}

export function reportHeapSize(): void {
  report(HEAP_SIZE, heapSizeBytes());
}

export function reportMissedCalls(count: u32): void {
  report(MISSED_TIMER_CALLS, count);
}

function isHigh(bytes: u32): bool {
  return bytes > (heapSizeBytes() >> 2) * 3;
}

/** An error without a code and a name adds to a figure. A base from before protocol 1.17 ignores it. */
function report(figure: u32, change: u32): void {
  tardi.error(0, figure, 0, 0, change);
}
