/** How full the heap is. */
import { APP_HEAP_HIGH } from "../../assembly/errors/codes.generated";
import * as tardi from "../sdk/tardi";
import { textAppend, textLength, textPtr, textStart } from "../sdk/text";
import { bottom, limit, top } from "./memory";

const SEVERITY_WARNING: u32 = 1;

/** The most bytes that were ever in use, including garbage that waited for a collection. It is exported. */
export let heap_peak: u32 = 0;
let hasWarned: bool = false;

export function heapPeakBytes(): u32 {
  heap_peak = max(heap_peak, max(top, bottom()) - bottom());
  return heap_peak;
}

export function heapFreeBytes(): u32 {
  return limit() - top;
}

export function heapSizeBytes(): u32 {
  return HEAP_BYTES == 0 ? heapPeakBytes() : limit() - bottom();
}

/** Runs after each callback. It warns the gateway once, when three quarters of the heap have been in use. */
export function noteUsage(): void {
  if (heapPeakBytes() <= (heapSizeBytes() >> 2) * 3 || hasWarned) return;
  hasWarned = true;
  textStart();
  textAppend("heap");
  tardi.error(APP_HEAP_HIGH, SEVERITY_WARNING, textPtr(), textLength(), heap_peak);
}
