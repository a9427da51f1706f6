/** The clock that the boards of a group share under `tardi dev`. */
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { keepPace } from "../../../../host/simulation/machine/paced-clock.ts";

test("it follows the machine, drops most of a long pause, and stops", () => {
  const [clock, timers] = [new SimulatedClock(), new SimulatedClock()];
  let pausedMs = 0;
  const stop = keepPace(clock, {
    monotonicMs: () => timers.monotonicMs() + pausedMs,
    wallMs: () => timers.wallMs(),
    alarm: (delayMs, call) => timers.alarm(delayMs, call),
  });
  timers.advanceSync(1000);
  expect(clock.monotonicMs()).toBe(1000);
  pausedMs = 60_000;
  timers.advanceSync(20);
  expect(clock.monotonicMs()).toBe(1110);
  stop();
  expect(timers.pendingAlarms).toBe(0);
});
