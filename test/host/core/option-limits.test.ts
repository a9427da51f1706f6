/** The defaults and limits of the core's options, and the small readers beside them. */
import { expect, test, vi } from "vitest";
import { createAnomalyMonitor, createHampel, createSeasonalBaseline } from "../../../host/core/detectors.ts";
import { secondsOf } from "../../../host/core/durations.ts";
import { createLamportClock, createVectorClock, nodeIdOf } from "../../../host/core/logical-clocks.ts";
import {
  type CircuitBreakerOptions,
  createThrottle,
  settingsOf,
} from "../../../host/core/policy/breaker-options.ts";
import { Reporter } from "../../../host/core/policy/events.ts";
import { Latency } from "../../../host/core/policy/latency.ts";
import { retryAfterOf } from "../../../host/core/policy/retry-after.ts";
import { changedSide } from "../../../host/core/three-way.ts";
import { createVersioned } from "../../../host/core/versioned.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { openTestCore } from "../../support/core.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { codeOf, countingRandom, range } from "../../support/small-fakes.ts";

const core = openTestCore();
const HOUR_MS = 3_600_000;
const breaker = (options: CircuitBreakerOptions) => settingsOf(options, "b");
const latency = (options: object) =>
  new Latency(core, "l", { quantile: 0.5, factor: 2, minMs: 1, maxMs: 900, ...options });
const seams = { core, clock: new ManualClock(), random: countingRandom() };

test.each<[string, number, number, number, (value: number) => unknown]>([
  ["openMs", 0, 2 ** 32 - 1, 1, (openMs) => breaker({ openMs })],
  ["halfOpenMs", 1, 2 ** 32 - 1, 1, (halfOpenMs) => breaker({ halfOpenMs })],
  ["consecutiveFailures", 1, 65_535, 1, (consecutiveFailures) => breaker({ consecutiveFailures })],
  [
    "consecutiveFailures with a rate",
    0,
    65_535,
    1,
    (consecutiveFailures) => breaker({ consecutiveFailures, failureRate: 1 }),
  ],
  ["failureRate", 0.001, 1, 0.0001, (failureRate) => breaker({ failureRate })],
  ["callsMin", 1, 20, 1, (callsMin) => breaker({ callsMin, windowCalls: 20, failureRate: 1 })],
  ["callsMin in a time", 1, 65_535, 1, (callsMin) => breaker({ callsMin, windowMs: 0.01, failureRate: 1 })],
  ["probes", 1, 65_535, 1, (probes) => breaker({ probes })],
  ["successesToClose", 1, 65_535, 1, (successesToClose) => breaker({ successesToClose })],
  ["throttle.k", 1, 100, 0.01, (k) => createThrottle(seams, { throttle: { k } }, "b")],
  ["adaptive.factor", 1, 1000, 0.01, (factor) => latency({ factor })],
  ["adaptive.quantile", 0.001, 0.999, 0.0001, (quantile) => latency({ quantile })],
  ["adaptive.minMs", 1, 900, 1, (minMs) => latency({ minMs })],
  ["adaptive.maxMs", 1, 4_294_967, 1, (maxMs) => latency({ maxMs })],
  ["a Hampel window", 3, 255, 1, (window) => createHampel(core, { window })],
  ["a baseline's slots", 1, 1024, 1, (slots) => createSeasonalBaseline(core, { slots })],
  ["warmupPeriods", 1, 1000, 1, (warmupPeriods) => createAnomalyMonitor(core, { warmupPeriods })],
  ["a vector clock's capacity", 1, 4096, 1, (capacity) => createVectorClock(core, { capacity })],
  ["a vector clock's time", 0, Number.MAX_SAFE_INTEGER, 1, (ms) => createVectorClock(core).tick(1n, ms)],
  ["the bytes of a node's name", 1, 1024, 1, (bytes) => nodeIdOf(core, "n".repeat(bytes))],
  ["siblings", 1, 1024, 1, (siblings) => createVersioned(core, { siblings })],
])("%s is from %d to %d", (_name, min, max, step, use) => {
  expect([min - step, min, max, max + step].map((value) => codeOf(() => use(value)))).toEqual([
    "ARGUMENT",
    undefined,
    undefined,
    "ARGUMENT",
  ]);
});

test.each([
  [{}, [5, 0, 0, 0, 0, 0, 10]],
  [{ failureRate: 0.5 }, [0, 100, 0, 500, 0, 0, 10]],
  [{ failureRate: 0.5, windowCalls: 1 }, [0, 1, 0, 500, 0, 0, 1]],
  [{ failureRate: 0.5, windowCalls: 256 }, [0, 256, 0, 500, 0, 0, 10]],
  [{ slowCallRate: 0.25, slowCallMs: 0.5, windowMs: 70 }, [0, 0, 70, 0, 250, 0.5, 10]],
])("a breaker with %j gets its documented defaults", (options, numbers) => {
  expect(breaker(options)).toEqual({
    hasWindow: numbers[0] === 0,
    numbers: [10_000, 60_000, ...numbers, 1, 1],
  });
});

test.each([
  { windowCalls: 5 },
  { failureRate: 1, windowCalls: 257 },
  { failureRate: 1, windowCalls: 5, windowMs: 5 },
  { failureRate: 1, windowMs: 0.009 },
  { slowCallRate: 1 },
  { slowCallRate: 1, slowCallMs: 0 },
])("a breaker with %j is refused", (options) => {
  expect(codeOf(() => breaker(options))).toBe("ARGUMENT");
});

test("an adaptive time is its maximum until sixteen calls are known, and again once it is closed", () => {
  const adaptive = latency({});
  const times = range(16).map(() => {
    adaptive.record(100);
    return adaptive.ms;
  });
  adaptive.close();
  expect([times[14], Math.round((times[15] ?? 0) / 50), adaptive.ms]).toEqual([900, 4, 900]);
});

test("by default, Hampel looks at fifteen readings, and a baseline learns for three days by the hour", () => {
  const outliers = [14, 15].map((count) => {
    const hampel = createHampel(core);
    for (const at of range(count)) hampel.update(at % 2);
    return hampel.update(100);
  });
  expect(outliers).toEqual([false, true]);
  for (const detector of [createSeasonalBaseline(core), createAnomalyMonitor(core)]) {
    const warmAt = range(100).findIndex((hour) => {
      detector.update(hour % 24, hour * HOUR_MS);
      return detector.isWarm;
    });
    detector.update(5, 101 * HOUR_MS);
    expect([Math.round(warmAt / 24), detector.expected]).toEqual([3, 5]);
    expect([Number.NaN, 2e15, 1].map((reading) => codeOf(() => detector.update(reading, -1)))).toEqual([
      undefined,
      undefined,
      "ARGUMENT",
    ]);
  }
});

test("logical clocks take all of 64 bits, and by default hold 64 nodes and 16 siblings", () => {
  const last = 2n ** 64n - 1n;
  const [vector, value] = [createVectorClock(core), createVersioned<number>(core)];
  const calls = [
    () => createLamportClock(core, { last }).tick(),
    () => createLamportClock(core, { last: last + 1n }),
    () => createLamportClock(core).receive(-1n),
    () => vector.tick(0n),
    () => vector.tick(last + 1n),
    () => vector.prune({ keep: -1, beforeMs: 0 }),
    () => createVectorClock(core, { entries: [[1n, -1n]] }),
  ];
  expect(calls.map(codeOf)).toEqual(["CLOCK_DRIFT", ...range(6).map(() => "ARGUMENT")]);
  const nodes = range(99).findIndex((at) => codeOf(() => vector.tick(last - BigInt(at))) === "POOL_FULL");
  const siblings = range(99).findIndex(
    (at) => codeOf(() => value.write(at, { node: 1n, context: [] })) === "POOL_FULL",
  );
  expect([nodes, siblings, vector.prune({ keep: 0, beforeMs: 1 })]).toEqual([64, 16, 64]);
});

test("durations are read as people type them, with falling units", () => {
  const texts = [
    "1 week 1d 1h 1m 1s 1ms",
    " 1H30M ",
    ".5 hours",
    "02:03:04",
    "",
    "5",
    "1:30",
    "1m1m",
    "1s1m",
    "1m!",
    "1 year",
  ];
  expect(texts.map(secondsOf)).toEqual([694_861.001, 5400, 1800, 7384, ...range(7).map(() => Number.NaN)]);
});

const DATE = "Thu, 01 Jan 2026 00:00:10 GMT";

test.each([
  [new TardigradeError("RATE_LIMITED", "", { context: { retryAfterMs: 0 } }), 0],
  [new TardigradeError("RATE_LIMITED", "", { context: { retryAfterMs: -1 } }), undefined],
  [{ headers: { "retry-after": 2 } }, 2000],
  [{ response: { headers: new Map([["retry-after", " 3 "]]) }, headers: { "retry-after": "9" } }, 3000],
  [{ headers: { "retry-after": DATE.replace("10", "15"), date: DATE } }, 5000],
  [{ headers: { "retry-after": DATE.replace("10", "05"), date: DATE } }, 0],
  [{ headers: { "retry-after": DATE } }, undefined],
  [{ response: null, headers: null }, undefined],
  [null, undefined],
])("the error %j asks to wait %s ms", (error, ms) => {
  expect(retryAfterOf(error)).toBe(ms);
});

test("the side that differs from what was agreed has changed, whatever the order of its keys", () => {
  const agreed = { a: [1, 2], b: null };
  const sides = [
    [{ b: null, a: [1, 2] }, agreed],
    [{ ...agreed, a: [2, 1] }, agreed],
    [agreed, undefined],
    [1, 2],
  ];
  expect(sides.map(([file, gateway]) => changedSide(agreed, file, gateway))).toEqual([
    undefined,
    "file",
    "gateway",
    "both",
  ]);
});

test("a policy's events are worth making only while a listener or a meter hears them", () => {
  const [reporter, listener, count] = [new Reporter<{ a: number; b: number }>("kind", {}), vi.fn(), vi.fn()];
  const heard = [reporter.isHeard];
  for (const one of [reporter.on("a", listener), reporter.on("b", listener)]) {
    reporter.tell("a", 7);
    one[Symbol.dispose]();
    heard.push(reporter.isHeard);
  }
  const metered = new Reporter<{ a: number }>("kind", { meter: { count } });
  metered.on("a", listener)[Symbol.dispose]();
  for (const result of [undefined, "ok"]) metered.tell("a", 1, result);
  expect([heard, listener.mock.calls, metered.isHeard]).toEqual([[false, true, false], [[7]], true]);
  expect(count.mock.calls).toEqual([["tardigrade_policy_results_total", { policy: "kind", result: "ok" }]]);
});
