import { runInNewContext } from "node:vm";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { createCircuitBreaker } from "../../../../host/core/policy/circuit-breaker.ts";
import { LateCore } from "../../../../host/core/policy/late-core.ts";
import type { PolicySeams } from "../../../../host/core/policy/policy.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import { core, policyRig } from "../../../support/core/policy-rig.ts";

const OUTCOMES = ["success", "failure", "cancelled", "ignored", "timeout"] as const;
/** With the window of eight calls, or of ten slots. */
const STRUCT_BYTES = { none: 64, count: 64 + 24 + 8, time: 64 + 32 + 10 * 12 };
const structOf = (handle: number, window: keyof typeof STRUCT_BYTES): number[] => {
  const at = core.raw.breakerAt(handle);
  return [...core.bytes().subarray(at, at + STRUCT_BYTES[window])];
};

test.each([
  ["count", { failureRate: 0.5, windowCalls: 8, callsMin: 4 }],
  ["time", { failureRate: 0.5, windowMs: 100, callsMin: 4 }],
] as const)("a new breaker keeps nothing of the one that had its place, window %s", (window, options) => {
  const { seams } = policyRig();
  const earlier = createCircuitBreaker(seams, options);
  const at = core.raw.breakerAt(earlier.handle);
  const asNew = structOf(earlier.handle, window);
  earlier.close();
  core.bytes().fill(0xa5, at, at + STRUCT_BYTES.time);
  using later = createCircuitBreaker(seams, options);
  expect(core.raw.breakerAt(later.handle)).toBe(at);
  expect(structOf(later.handle, window)).toEqual(asNew);
});

test("whatever is done, the struct is as if the core had decided everything", () => {
  const step = fc.record({
    do: fc.constantFrom("acquire", "acquire", "report", "report", "report", "wait", "force"),
    number: fc.nat(60),
    outcome: fc.constantFrom(
      "success",
      "success",
      "success",
      "failure",
      "cancelled",
      "timeout",
    ) as fc.Arbitrary<(typeof OUTCOMES)[number]>,
  });
  fc.assert(
    fc.property(
      fc.constantFrom("none", "count", "time"),
      fc.nat(12),
      fc.array(step, { maxLength: 60, size: "max" }),
      (window, unseen, steps) => {
        const { clock, seams } = policyRig();
        const late = new LateCore(() => core);
        const lateSeams: PolicySeams = {
          ...{ clock, random: seams.random, enterLater: (enter) => late.enterLater(enter) },
          get core() {
            return late.core;
          },
        };
        const options = {
          none: { consecutiveFailures: 3 },
          count: { failureRate: 0.5, windowCalls: 8, callsMin: 4 },
          time: { failureRate: 0.5, windowMs: 100, callsMin: 4 },
        }[window];
        const mirrored = createCircuitBreaker(lateSeams, { ...options, openMs: 20, halfOpenMs: 50 });
        // Somebody listens, so nothing is mirrored.
        const whole = createCircuitBreaker(seams, { ...options, openMs: 20, halfOpenMs: 50 });
        whole.on("refused", () => undefined);
        const permits: number[] = [];
        for (const [index, { do: what, number, outcome }] of steps.entries()) {
          if (what === "wait") clock.nowMs += number;
          else if (what === "force") {
            const how = (["reset", "open", "forceOpen", "disable"] as const)[number % 4] ?? "reset";
            if (number % 15 === 0) for (const breaker of [mirrored, whole]) breaker[how]();
          } else if (what === "acquire") {
            const permit = whole.tryAcquire();
            expect(mirrored.tryAcquire()).toBe(permit);
            if (permit > 0) permits.push(permit);
          } else {
            // Sometimes twice, and permits that nobody gave.
            const permit = permits[number % Math.max(1, permits.length)] ?? number;
            if (number % 7 !== 0) permits.splice(permits.indexOf(permit), 1);
            expect(mirrored.report(permit, outcome)).toBe(whole.report(permit, outcome));
          }
          // To look opens the core and ends a run of successes, so some steps go unseen.
          if (index % (unseen + 1) !== unseen) continue;
          expect(structOf(mirrored.handle, window)).toEqual(structOf(whole.handle, window));
          expect(mirrored.state).toBe(whole.state);
        }
        mirrored.close();
        whole.close();
      },
    ),
    { numRuns: 400 },
  );
});

test.each(["none", "time"] as const)(
  "execute() amid successes does as the core, window %s",
  async (window) => {
    const down = new Error("down");
    const works: readonly (() => unknown)[] = [
      () => 1,
      () => Promise.reject(down),
      () => {
        throw down;
      },
      // A promise of another realm is a mere thenable.
      () => runInNewContext("Promise.resolve(2)"),
      () => runInNewContext("Promise.reject(down)", { down }),
    ];
    const { clock, seams } = policyRig();
    const options = window === "time" ? { failureRate: 0.5, windowMs: 100 } : {};
    using quick = createCircuitBreaker(seams, options);
    using whole = createCircuitBreaker(seams, options);
    whole.on("refused", () => undefined);
    const both = async (work: () => unknown) => {
      const [ours, theirs] = await Promise.allSettled([quick.execute(work), whole.execute(work)]);
      expect(ours).toEqual(theirs);
    };
    const succeed = async () => {
      clock.nowMs += 7;
      for (let call = 0; call < 4; call += 1) await both(async () => call);
    };
    for (const work of works) {
      await succeed();
      await succeed();
      await both(work);
      expect(structOf(quick.handle, window)).toEqual(structOf(whole.handle, window));
    }
    await succeed();
    const told: unknown[] = [];
    const listener = quick.on("success", (detail) => told.push(detail));
    await both(async () => {
      clock.nowMs += 1;
    });
    expect(told).toEqual([{ tookMs: 2 }]);
    listener[Symbol.dispose]();
    for (const how of ["forceOpen", "reset", "close"] as const) {
      await succeed();
      for (const breaker of [quick, whole]) breaker[how]();
      await both(async () => 1);
    }
  },
);

test("a pool that moves, memory that grows and a handle that was freed are noticed", () => {
  const { seams } = policyRig();
  const breaker = createCircuitBreaker(seams, {});
  const permit = breaker.tryAcquire();
  expect(permit).toBeGreaterThan(0);
  const others = Array.from({ length: 4000 }, () => createCircuitBreaker(seams, {}));
  core.allocate(4_000_000);
  expect(breaker.report(permit, "success")).toBe(0);
  for (let call = 0; call < 5; call += 1) expect(breaker.report(breaker.tryAcquire(), "success")).toBe(0);
  const view = new DataView(core.bytes().buffer);
  const at = core.raw.breakerAt(breaker.handle);
  expect([view.getUint32(at + 48, true), view.getUint32(at + 52, true)]).toEqual([6, 6]);
  for (const other of others) other.close();
  core.raw.breakerFree(breaker.handle);
  const successor = createCircuitBreaker(seams, {});
  expect(successor.handle & 0xfffff).toBe(breaker.handle & 0xfffff);
  expect(breaker.tryAcquire()).toBeLessThan(0);
  expect(breaker.report(1, "success")).toBeLessThan(0);
});

test("the core is opened by what needs it: a failure, a window, a listener's event, or many breakers", async () => {
  const rig = () => {
    let opened = 0;
    const late = new LateCore(() => {
      opened += 1;
      return core;
    });
    const { clock, random } = policyRig().seams;
    const seams: PolicySeams = {
      ...{ clock, random, enterLater: (enter) => late.enterLater(enter) },
      get core() {
        return late.core;
      },
    };
    return { seams, opened: () => opened };
  };
  const calm = rig();
  const breakers = Array.from({ length: 64 }, () =>
    createCircuitBreaker(calm.seams, { consecutiveFailures: 2 }),
  );
  const [first, second, closed] = breakers;
  if (first === undefined || second === undefined || closed === undefined) throw new Error("no breakers");
  for (let call = 0; call < 3; call += 1) await first.execute(async () => call);
  closed.close();
  expect(calm.opened()).toBe(0);
  // What was granted before the core was there is taken back after.
  const permit = second.tryAcquire();
  await expect(first.execute(() => Promise.reject(new Error("down")))).rejects.toThrow("down");
  expect(calm.opened()).toBe(1);
  expect(second.report(permit, "failure")).toBe(0);
  expect(second.report(permit, "failure")).toBe(-ERRORS.ARGUMENT.number);
  expect(closed.state).toBe("closed");
  expect(closed.tryAcquire()).toBeLessThan(0);
  first.report(first.tryAcquire(), "failure");
  expect([first.state, second.state]).toEqual(["open", "closed"]);

  const { seams, opened } = rig();
  createCircuitBreaker(seams, { failureRate: 0.5 });
  expect(opened()).toBe(1);
  const many = rig();
  for (let index = 0; index <= 64; index += 1) createCircuitBreaker(many.seams);
  expect(many.opened()).toBe(1);
  const heard = rig();
  const told: unknown[] = [];
  const talkative = createCircuitBreaker(heard.seams);
  talkative.on("success", (detail) => told.push(detail));
  talkative.executeSync(() => 1);
  expect([heard.opened(), told.length]).toEqual([1, 1]);
});
