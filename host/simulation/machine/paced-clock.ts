/**
 * A simulated clock that follows the machine's. A character on a group's line takes half a millisecond, which is less than
 * Node's timers can tell apart. On this clock, a busy machine or a breakpoint delays all boards alike, and garbles no frame.
 */
import type { Clock, Dispose } from "../../io/seams.ts";
import type { SimulatedClock } from "./clock.ts";

const TICK_MS = 10;
/** If the machine is further behind, the rest is dropped, and the boards run slower than real ones. */
const STEP_MS_MAX = 100;

/** Advances `clock` at the pace of `machine`, until the returned function is called. */
export function keepPace(clock: SimulatedClock, machine: Clock): Dispose {
  let lastMs = machine.monotonicMs();
  const tick = (): void => {
    const nowMs = machine.monotonicMs();
    clock.advanceSync(Math.min(nowMs - lastMs, STEP_MS_MAX));
    lastMs = nowMs;
    cancel = machine.alarm(TICK_MS, tick);
  };
  let cancel = machine.alarm(TICK_MS, tick);
  return () => cancel();
}
