/**
 * A clock read once a turn of the event loop: the first reader of a turn pays for the system's clock (some
 * 150 ns), those after it get the same number. Good for decisions that shape load; leases and durations take
 * the time itself. A refusal also takes it, and so moves the turn's time on: a loop that only awaits refusals
 * never ends its turn, and would otherwise be refused for ever.
 */
import type { PolicyClock, Turn } from "./policy/policy.ts";

export function turnClock(clock: PolicyClock): PolicyClock {
  let nowMs = 0;
  let fresh = false;
  let turn: { readonly beganMs: number; endedMs: number | undefined } | undefined;
  const expire = (): void => {
    fresh = false;
    if (turn !== undefined) turn.endedMs = clock.monotonicMs();
    turn = undefined;
  };
  const monotonicMs = (): number => {
    if (!fresh) {
      nowMs = clock.monotonicMs();
      fresh = true;
      clock.alarm(0, expire, { background: true });
    }
    return nowMs;
  };
  return {
    monotonicMs,
    exactMs: () => {
      nowMs = clock.monotonicMs();
      return nowMs;
    },
    turn: (): Turn => {
      turn ??= { beganMs: monotonicMs(), endedMs: undefined };
      return turn;
    },
    alarm: (delayMs, call, options) => clock.alarm(delayMs, call, options),
  };
}
