// @module-tag slow
/** A canary's judge in simulated time. */
import type { ServerResponse } from "node:http";
import { Writable } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../../host/config/load.ts";
import { openCore } from "../../../../host/core/core.ts";
import { readCoreBytes } from "../../../../host/core/core-bytes.ts";
import { xoshiro128 } from "../../../../host/core/xoshiro.ts";
import { systemRandom } from "../../../../host/io/random.ts";
import { CanaryJudge } from "../../../../host/library/proxy/canary.ts";
import { exchangeOf } from "../../../../host/library/proxy/exchange.ts";
import { Table } from "../../../../host/library/proxy/table.ts";
import { silentLogger } from "../../../../host/observe/logger.ts";
import { silentMeter } from "../../../../host/observe/silent-meter.ts";
import { service } from "../../../support/proxy-rig.ts";
import { until } from "../../../support/until.ts";

type Version = (second: number, chance: (share: number) => boolean) => { fails?: boolean; ms?: number };
const SEEDS = Array.from({ length: 25 }, (_, at) => at + 1);
const sound: Version = () => ({});
const from0 =
  (bad: ReturnType<Version>): Version =>
  (second) =>
    second < 0 ? {} : bad;

/** The second of the verdict, and the canary's share of the requests. */
function trial(
  seed: number,
  { canary = sound, stable = sound, percent = 10, perSecond = 1, seconds = 1500 },
) {
  const u32 = xoshiro128(Uint32Array.of(seed, 0x9e3779b9, seed * 7919, 0x85ebca6b));
  const chance = (share: number): boolean => u32() / 2 ** 32 < share;
  let [second, chosen, requests] = [0, 0, 0];
  const clock = { monotonicMs: () => second * 1000 };
  const judge = new CanaryJudge({ clock, random: { u32 } }, { percent, errorPercent: 5, slowerTimes: 3 });
  let open: { endsAt: number; isCanary: boolean; fails: boolean; ms: number }[] = [];
  const send = (isCanary: boolean): void => {
    const { fails = false, ms = 20 } = (isCanary ? canary : stable)(second, chance);
    open.push({ endsAt: second + ms / 1000, isCanary, fails, ms });
  };
  for (second = -seconds - seed; second < seconds; second += 1 / perSecond) {
    const ended = open.filter(({ endsAt }) => endsAt <= second);
    open = open.filter(({ endsAt }) => endsAt > second);
    for (const { isCanary, fails, ms } of ended) {
      if (!isCanary) judge.stable(fails, ms);
      else if (judge.canary(fails, ms) !== undefined) return { verdictAt: second };
      else if (fails) send(false);
    }
    const isCanary = judge.chooses(true);
    [chosen, requests] = [chosen + Number(isCanary), requests + 1];
    send(isCanary);
  }
  return { share: chosen / requests };
}

test.each([
  ["fails", { fails: true }, 30],
  ["is slow", { ms: 200 }, 35],
  ["hangs until its time-out", { fails: true, ms: 10_000 }, 55],
])("with a tenth of a request a second, one that %s goes within a minute", (_, bad, bound) => {
  for (const seed of SEEDS) {
    const { verdictAt } = trial(seed, { canary: from0(bad) });
    expect(verdictAt).toBeGreaterThan(0);
    expect(verdictAt).toBeLessThanOrEqual(bound);
  }
});

test("at ten requests a second, one that fails every other goes within a minute", () => {
  const canary: Version = (second, chance) => ({ fails: second >= 0 && chance(0.5) });
  for (const seed of SEEDS)
    expect(trial(seed, { canary, perSecond: 10, seconds: 200 }).verdictAt).toBeLessThan(60);
});

test.each<[string, Version]>([
  ["failures", (_, chance) => ({ fails: chance(0.2) })],
  ["slow answers", (_, chance) => ({ ms: chance(0.2) ? 900 : 20 })],
  ["an outage", (second, chance) => ({ fails: (second >= 0 && second < 100) || chance(0.01) })],
  ["an overload", (second) => ({ ms: second >= 0 && second < 100 ? 900 : 20 })],
])("%s of both versions take nothing back", (_, both) => {
  for (const percent of [10, 50])
    for (const seed of SEEDS)
      expect(trial(seed, { canary: both, stable: both, percent }).verdictAt).toBeUndefined();
});

test("failures that both share are no measure of time", () => {
  const isOut = (second: number): boolean => second >= 0 && second < 60;
  const refuses: Version = (second) => (isOut(second) ? { fails: true, ms: 0 } : { ms: 150 });
  // The stable version's breaker opens first, and the canary still waits for its time-outs.
  const hangs: Version = (second) => (isOut(second) ? { fails: true, ms: 900 } : { ms: 150 });
  for (const seed of SEEDS) {
    expect(
      trial(seed, { canary: refuses, stable: refuses, percent: 90, seconds: 300 }).verdictAt,
    ).toBeUndefined();
    expect(trial(seed, { canary: hangs, stable: refuses, seconds: 300 }).verdictAt).toBeUndefined();
  }
});

test("a stall of both takes nothing back, though the stable version's requests wait in its queue", async () => {
  let [nowMs, isStalled] = [0, false];
  const stalled = { old: [] as ServerResponse[], next: [] as ServerResponse[] };
  const version = async (name: keyof typeof stalled, concurrency: number) => {
    const it = await service(
      (_, response) => void (isStalled ? stalled[name].push(response) : response.end()),
    );
    return { name, urls: [it.url], concurrency };
  };
  const services = [await version("old", 1), await version("next", 64)];
  const routes = [{ service: "old", canary: { service: "next", percent: 50 } }];
  const { proxy } = loadConfig(JSON.stringify({ proxy: { services, routes } }), "t.yaml");
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs, alarm: () => () => undefined };
  const seams = { core: openCore(readCoreBytes()), clock, random: systemRandom() };
  const verdicts = Object.assign(new Map<string, string>(), { keep: () => undefined });
  const table = new Table({ ...seams, logger: silentLogger, meter: silentMeter }, verdicts);
  table.apply(proxy ?? { services: [], routes: [] });
  onTestFinished(() => table.close());
  const get = {
    method: "GET",
    path: "/",
    prefix: "",
    headers: {},
    body: null,
    socket: undefined,
    trace: undefined,
  };
  const answer = { headersSent: false, writeHead: () => undefined, flushHeaders: () => undefined };
  const ask = () => table.routes[0]?.serve(exchangeOf(Object.assign(new Writable(), answer), get), undefined);
  for (let count = 0; count < 20; count += 1) await ask();
  isStalled = true;
  const asked = Array.from({ length: 80 }, ask);
  await until("all wait", () => stalled.old.length === 1 && stalled.next.length === 40);
  [nowMs, isStalled] = [3000, false];
  // Half before any of the stable version, and half after all.
  for (const response of stalled.next.splice(0, 20)) response.end();
  await until("half are answered", () => table.services.get("next")?.bulkhead.state.inFlight === 20);
  stalled.old[0]?.end();
  await until("the queue is served", () => table.services.get("old")?.bulkhead.state.inFlight === 0);
  for (const response of stalled.next) response.end();
  await Promise.all(asked);
  expect([...verdicts.values()]).toEqual([]);
});

test("a short pause and a small difference take nothing back, and the share is as it is set", () => {
  const paused: Version = (second) => ({ ms: second >= 0 && second < 1 ? 1000 : 60 });
  expect(trial(1, { canary: paused, perSecond: 100, seconds: 30 }).share).toBeCloseTo(0.1, 3);
  for (const percent of [0, 2.5, 70, 100]) expect(trial(1, { percent }).share).toBeCloseTo(percent / 100, 2);
});
