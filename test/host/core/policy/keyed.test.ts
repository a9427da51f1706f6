import { expect, test } from "vitest";
import { circuitBreaker, keyed, rateLimit } from "../../../../host/exports/policy.ts";
import { codeOf } from "../../../support/core/policy-rig.ts";

test("each key has its own, until it was longest unused", () => {
  const made: string[] = [];
  const limits = keyed(
    (key) => {
      made.push(key);
      return rateLimit({ limit: 1, periodMs: 600_000, name: key });
    },
    { keysMax: 2 },
  );
  const take = (key: string) => limits.of(key).tryAcquire() === 0;
  expect([take("a"), take("b"), take("a"), take("b")]).toEqual([true, true, false, false]);
  expect(take("a")).toBe(false);
  expect(take("c")).toBe(true);
  expect(limits.peek("b")).toBeUndefined();
  expect([...limits].map(([key]) => key)).toEqual(["a", "c"]);
  expect([take("a"), take("b"), made.join("")]).toEqual([false, true, "abcb"]);
  expect([limits.delete("b"), limits.delete("b"), limits.size]).toEqual([true, false, 1]);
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
