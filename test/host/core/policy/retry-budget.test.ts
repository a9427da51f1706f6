import * as fc from "fast-check";
import { expect, test } from "vitest";
import { createRetryBudget } from "../../../../host/core/policy/retry-budget.ts";
import { core } from "../../../support/core/policy-rig.ts";

const { raw } = core;

test("decides as the core does, whatever its numbers, calls and times", () => {
  const step = fc.record({
    deltaMs: fc.oneof(
      fc.double({ min: 0, max: 300, noNaN: true }),
      fc.double({ min: -100, max: 1e5, noNaN: true }),
      fc.double({ min: 0, max: 1e10, noNaN: true }),
    ),
    calls: fc.nat(9),
    retries: fc.nat(5),
  });
  const numbers = fc.record({
    shareMilli: fc.nat(10_000),
    perSecond: fc.oneof(fc.nat(3), fc.nat(1_000_000)),
    spanMs: fc.oneof(fc.double({ min: 0.01, max: 3000, noNaN: true }), fc.constant(4_294_967)),
  });
  fc.assert(
    fc.property(numbers, fc.array(step, { maxLength: 30 }), ({ shareMilli, perSecond, spanMs }, steps) => {
      let nowMs = 5;
      const handle = raw.budgetCreate(shareMilli, perSecond, spanMs, nowMs);
      const options = { share: shareMilli / 1000, perSecond, spanMs };
      const budget = createRetryBudget(
        { clock: { monotonicMs: () => nowMs, alarm: () => () => undefined } },
        options,
      );
      for (const { deltaMs, calls, retries } of steps) {
        nowMs = Math.min(8.9e12, Math.max(0, nowMs + deltaMs));
        for (let index = 0; index < calls; index += 1) {
          budget.call();
          raw.budgetCall(handle, nowMs);
        }
        for (let index = 0; index < retries; index += 1)
          expect(budget.tryRetry()).toBe(raw.budgetRetry(handle, nowMs) === 0);
        expect(budget.left).toBe(raw.budgetLeft(handle, nowMs) >>> 0);
      }
      for (nowMs of [Number.NaN, -1, 1e13]) expect(budget.left).toBe(raw.budgetLeft(handle, nowMs) >>> 0);
      raw.budgetFree(handle);
    }),
    { numRuns: 500 },
  );
});
