/**
 * Edges on their way from the port's ring to the app. The oldest waits here, so that edges and timers reach
 * the app in the order of their times, however late the board comes to them.
 *
 *   edge   time in microseconds << 8 | earlier ones were lost << 7 | pin << 1 | level
 */
import { hal_edge_take } from "./hal";
import { NEVER } from "./timers";

const LOST: u64 = 1 << 7;

let waiting: u64 = 0;
let current: u64 = 0;

/** Time of the oldest edge, NEVER without one. */
export function edgeTime(): u64 {
  if (waiting == 0) waiting = hal_edge_take();
  return waiting == 0 ? NEVER : waiting >> 8;
}

/** Makes the oldest edge the current one. True when edges were lost before it. */
export function edgeTake(): bool {
  current = waiting;
  waiting = 0;
  return (current & LOST) != 0;
}

export function edgeCurrent(): u64 {
  return current;
}

export function edgesClear(): void {
  waiting = 0;
}
