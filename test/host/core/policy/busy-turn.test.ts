/**
 * A turn of the event loop that lasts long (start-up, a large JSON) takes nothing away from calls that begin
 * in it.
 */
import { expect, test } from "vitest";
import { createCircuitBreaker } from "../../../../host/core/policy/circuit-breaker.ts";
import { createFallback } from "../../../../host/core/policy/fallback.ts";
import { createRateLimit } from "../../../../host/core/policy/rate-limit.ts";
import { createRetryBudget } from "../../../../host/core/policy/retry-budget.ts";
import { createTimeout } from "../../../../host/core/policy/timeout.ts";
import { turnClock } from "../../../../host/core/turn-clock.ts";
import { codeOfRejection, policyRig } from "../../../support/core/policy-rig.ts";
import { settle } from "../../../support/manual-clock.ts";

test("a call times out by its own time, not by that of its turn's begin", async () => {
  const { clock, seams } = policyRig();
  const limit = createTimeout({ ...seams, clock: turnClock(clock) }, { ms: 200 });
  await limit.execute(() => "an earlier call of the same turn reads the time");
  clock.nowMs += 500;
  let code: string | undefined;
  void codeOfRejection(limit.execute(() => new Promise(() => undefined))).then((told) => {
    code = told;
  });
  // The turn ends.
  await clock.advance(0);
  await clock.advance(199);
  await settle();
  expect(code).toBeUndefined();
  await clock.advance(3);
  expect(code).toBe("TIMED_OUT");
});

test("a call is not slow because the turn was", async () => {
  const { clock, seams } = policyRig();
  const breaker = createCircuitBreaker(
    { ...seams, clock: turnClock(clock) },
    { slowCallRate: 0.5, slowCallMs: 100, callsMin: 1 },
  );
  await breaker.execute(() => "reads the time");
  clock.nowMs += 500;
  await breaker.execute(async () => "quick");
  expect(breaker.state).toBe("closed");
});

test("a call that begins before the busy part has its time after it, and can be stopped then", async () => {
  const { clock, seams } = policyRig();
  const limit = createTimeout({ ...seams, clock: turnClock(clock) }, { ms: 200 });
  const told: string[] = [];
  const timers = ["fires", "stopped"].map((name) => limit.start(() => told.push(name)));
  await clock.advance(500);
  expect(told).toEqual([]);
  expect(limit.stop(timers[1] as number)).toBe(true);
  expect(limit.stop(timers[1] as number)).toBe(false);
  await clock.advance(198);
  expect(told).toEqual([]);
  await clock.advance(4);
  expect(told).toEqual(["fires"]);
  expect(limit.stop(timers[0] as number)).toBe(false);
});

test("a loop that is only refused, and so never ends its turn, still sees the time pass", async () => {
  const { clock, seams } = policyRig();
  const inOneTurn = () => ({ ...seams, clock: turnClock(clock) });
  const breaker = createCircuitBreaker(inOneTurn(), { openMs: 100 });
  const limit = createRateLimit(inOneTurn(), { limit: 1, periodMs: 100 });
  const queue = createRateLimit(inOneTurn(), { limit: 1, periodMs: 100, algorithm: "gcra", maxWaitMs: 1 });
  const budget = createRetryBudget(inOneTurn(), { share: 0, perSecond: 10, spanMs: 100 });
  const lastGood = createFallback(inOneTurn(), { lastGoodMs: 50 });
  const codes = (...policies: readonly { execute(work: () => number): Promise<unknown> }[]) =>
    Promise.all(policies.map((policy) => policy.execute(() => 1).catch(({ code }) => code)));
  breaker.open();
  await codes(limit, queue, lastGood);
  budget.tryRetry();
  expect(await codes(breaker, limit, queue)).toEqual(["BREAKER_OPEN", "RATE_LIMITED", "RATE_LIMITED"]);
  expect([budget.tryRetry(), lastGood.state.hasLastGood]).toEqual([false, true]);
  clock.nowMs += 100;
  expect(await codes(breaker, limit, queue)).toEqual([1, 1, 1]);
  expect([budget.tryRetry(), lastGood.state.hasLastGood]).toEqual([true, false]);
});

test("a call counts against a rate limit from its own time, not from that of its turn's begin", () => {
  const { clock, seams } = policyRig();
  const limit = createRateLimit({ ...seams, clock: turnClock(clock) }, { limit: 1, periodMs: 100 });
  expect(limit.state.remaining).toBe(1);
  clock.nowMs += 90;
  expect(limit.tryAcquire()).toBe(0);
  clock.nowMs += 90;
  expect(limit.tryAcquire()).toBeLessThan(0);
});
