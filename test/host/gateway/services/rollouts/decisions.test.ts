import { expect, test } from "vitest";
import { spansOfFirmware } from "../../../../../host/gateway/services/rollouts/firmware-spans.ts";
import { isInHours, policyOf } from "../../../../../host/gateway/services/rollouts/policy.ts";
import { advanced } from "../../../../../host/gateway/services/rollouts/saga.ts";
import { isLower } from "../../../../../host/gateway/services/rollouts/version-order.ts";
import { wavesOf } from "../../../../../host/gateway/services/rollouts/waves.ts";
import { DEFAULT_POLICY } from "../../../../../host/model/service/rollouts.ts";

test("the canary has each board and tag, and who is away comes last", () => {
  const devices = Array.from({ length: 200 }, (_, n) => ({
    ...{ id: `${n}`, version: "1", state: n === 0 ? ("offline" as const) : ("online" as const) },
    ...{ board: n === 77 ? "pico" : "virtual", tags: n === 150 ? ["cacti"] : [] },
  }));
  const plan = wavesOf(devices, DEFAULT_POLICY);
  expect(plan.ends).toEqual([10, 20, 100, 200]);
  expect(wavesOf(devices, policyOf({ waveSizes: [2, 10, 200, 300] })).ends).toEqual([2, 10, 200]);
  expect(() => policyOf({ waveSizes: [10, 2] })).toThrow("increasing numbers of devices");
  expect(() => policyOf({ waveSizes: [2], waves: [10] })).toThrow("either as percentages");
  expect(plan.devices.slice(0, 10)).toEqual(expect.arrayContaining(["77", "150"]));
  expect([new Set(plan.devices).size, plan.devices.at(-1)]).toEqual([200, "0"]);
});

test.each([
  ["errors", 0, 4, "done"],
  ["errors", 0, 5, "reverting"],
  ["errors", 100, 125, "done"],
  ["errors", 100, 140, "reverting"],
  ["restarts", 0, 5, "reverting"],
])("%s from %i to %i: %s", (figure, was, is, state) => {
  const rollout = { state: "watching", wave: 0, ends: [1], step: 1, policy: DEFAULT_POLICY };
  const report = { phase: "updated", settled: 1, before: { [figure]: was }, after: { [figure]: is } };
  expect(advanced(rollout as never, new Map([["a", report as never]]), 0)?.state).toBe(state);
});

test("a rollout that every device refuses is not done", () => {
  const rollout = { state: "updating", wave: 0, ends: [1], step: 1, policy: DEFAULT_POLICY };
  const reports = new Map([["a", { phase: "refused", settled: 1, problem: "No." } as const]]);
  expect(advanced(rollout as never, reports, 0)).toMatchObject({
    state: "reverted",
    reason: expect.stringContaining("a: No."),
  });
  // A catch-up joins its rollout instead, which then names the device.
  expect(advanced({ ...rollout, catchesUp: 1 } as never, reports, 0)?.state).toBe("done");
});

test("hours may span midnight, and follow summer time", () => {
  const policy = { ...DEFAULT_POLICY, hours: { from: "23:00", to: "01:00", zone: "Europe/Berlin" } };
  const times = ["2027-01-01T21:30Z", "2027-07-01T21:30Z", "2027-01-01T23:30Z", "2027-07-01T23:30Z"];
  expect(times.map((time) => isInHours(policy, Date.parse(time)))).toEqual([false, true, true, false]);
});

test("versions are ordered as Semantic Versioning orders them", () => {
  const prereleases = ["2", "10", "a", "a.1", "a.2", "a.10", "a.b", "b"].map((name) => `1.10.0-${name}`);
  const rising = ["0.99.99", "1.9.1", "1.9.10", ...prereleases, "1.10.0", "10.0.0"];
  for (const [at, one] of rising.entries())
    for (const [otherAt, other] of rising.entries())
      expect(isLower(one, other), `${one} ${other}`).toBe(at < otherAt);
  expect([isLower("1.0.0", "nightly"), isLower("", "1.0.0")]).toEqual([false, false]);
});

test("the baseline is the latest time in which the current firmware ran", () => {
  const spans = (
    boots: Readonly<Record<number, string>>,
    reverted: { fromMs: number; toMs: number }[] = [],
  ) => {
    const list = Object.entries(boots).map(([at, version]) => ({ originMs: Number(at), app: "a", version }));
    const row = { app: "a", version: "1", boots: list };
    return spansOfFirmware(row as never, { nowMs: 100_000, totalMs: 40_000, reverted }).map(Object.values);
  };
  expect(spans({ 90000: "1" })).toEqual([[60_000, 100_000]]);
  expect(spans({ 0: "0", 80000: "1" })).toEqual([[82_000, 100_000]]);
  expect(spans({ 0: "1", 70000: "2", 80000: "1" })).toEqual([
    [82_000, 100_000],
    [48_000, 70_000],
  ]);
  expect(spans({ 0: "1" }, [{ fromMs: 70_000, toMs: 100_000 }])).toEqual([[30_000, 70_000]]);
});
