import { expect, test } from "vitest";
import { bulkhead, circuitBreaker, keyed, rateLimit, retry, wrap } from "../../../../host/exports/policy.ts";
import { codeOf, policyRig } from "../../../support/core/policy-rig.ts";

test("each key has its own limit, and only one that is idle makes room for a new key", () => {
  const { clock } = policyRig();
  const limits = keyed(() => rateLimit({ limit: 1, clock }), { keysMax: 2 });
  const take = (key: string) => limits.of(key).tryAcquire() === 0;
  expect(take("b")).toBe(true);
  clock.nowMs = 500;
  expect([take("a"), take("a"), take("b")]).toEqual([true, false, false]);
  expect([codeOf(() => take("c")), take("a"), take("b")]).toEqual(["POOL_FULL", false, false]);
  clock.nowMs = 1000;
  expect([take("c"), limits.peek("b"), take("a")]).toEqual([true, undefined, false]);
  expect([...limits].map(([key]) => key)).toEqual(["c", "a"]);
  expect([limits.delete("a"), limits.delete("a"), limits.size]).toEqual([true, false, 1]);
});

test("an open breaker and a bulkhead with a call stay, also inside wrap() or an object", () => {
  const { clock } = policyRig();
  const breaker = circuitBreaker({ openMs: 100, clock });
  const room = bulkhead();
  const refusals = () =>
    [breaker, room, wrap(retry(), wrap(breaker)), { all: new Map([["a", room]]) }, retry()].map((policy) => {
      const policies = keyed(() => policy, { keysMax: 1 });
      policies.of("a");
      return codeOf(() => policies.of("b")) === "POOL_FULL";
    });
  breaker.open();
  room.tryAcquire();
  expect(refusals()).toEqual([true, true, true, true, false]);
  clock.nowMs = 1000;
  room.release();
  expect(refusals()).toEqual([false, false, false, false, false]);
});

test("a breaker that made room lets its calls end", async () => {
  const breakers = keyed(() => circuitBreaker(), { keysMax: 1 });
  const answer = Promise.withResolvers<string>();
  const running = breakers.of("a").execute(() => answer.promise);
  breakers.of("b");
  answer.resolve("late");
  expect(await running).toBe("late");
});

test("wrong use is told", () => {
  expect(codeOf(() => keyed(circuitBreaker() as never))).toBe("ARGUMENT");
  expect(codeOf(() => keyed(() => circuitBreaker(), { keysMax: 0 }))).toBe("ARGUMENT");
});
