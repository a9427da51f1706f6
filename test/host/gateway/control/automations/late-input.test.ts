// @module-tag slow
/** Computed history depends on the readings and on the settings of their time, and not on their arrival. */

import { expect, test, vi } from "vitest";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { DAY_MS, HOUR_MS, RESOLUTIONS } from "../../../../../host/store/history/streams.ts";
import { evenly, openLoggers, type Sent } from "../../../../support/automations/loggers.ts";
import { seedsByTier } from "../../../../support/tier.ts";

const COPY = { name: "copy", device: "s-a", formula: "v" };
const ENERGY = { ...COPY, name: "energy", integrateOver: "hours", unit: "W.h" };
const ALL = [
  { ...COPY, maxAgeSeconds: 60 },
  { ...ENERGY, maxAgeSeconds: 60 },
  { ...COPY, name: "mean", formula: 'movingMean(v, "3m")' },
  { ...COPY, name: "both", formula: 'v + device("s-b").v' },
  { ...ENERGY, name: "chained", formula: "both", everySeconds: 30 },
];
/** In the first two, the power is cut just after late input. */
const SEEDS = seedsByTier({ short: [14], hunt: 25 });

/** An integral that goes on from a stored result may differ in its twelfth digit. */
const roughly = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value), (_, one) => (typeof one === "number" ? expect.closeTo(one, 4) : one));

test.each(SEEDS)("history and reports are the same in any order of arrival (seed %i)", async (seed) => {
  const play = async (isShuffled: boolean) => {
    const random = seededRandom(seed);
    const { site, send, stored, nowMs } = await openLoggers({ computed: ALL });
    for (const name of "ab") await send(name, [[nowMs, 1]]);
    const parts: { name: string; reading: Sent; dueMs: number }[] = [];
    for (let timeMs = nowMs + 60_000; timeMs < nowMs + 900_000; timeMs += 1000 + random.below(30_000)) {
      const lateMs = random.below(3) === 0 ? random.below(400_000) : 0;
      parts.push({
        name: random.below(2) ? "a" : "b",
        reading: [timeMs, random.below(2000)],
        dueMs: timeMs + (isShuffled ? lateMs : 0),
      });
    }
    for (const { name, reading, dueMs } of parts.sort((a, b) => a.dueMs - b.dueMs)) {
      await site.world.pass(Math.max(0, dueMs - site.world.nowMs));
      await send(name, [reading], 1);
      if (!isShuffled || random.below(15) > 0) continue;
      site.cutPower(1);
      await site.pass(20);
    }
    await site.world.pass(nowMs + 1_500_000 - site.world.nowMs);
    const { series } = await site.request("report", { target: "s-a", from: "2026-01-05", to: "2026-01-05" });
    expect(stored("s-a").length + stored("s-b").length).toBe(parts.length + 2);
    const history = ALL.map(({ name }) => [name, RESOLUTIONS.map((one) => stored("s-a", name, one))]);
    return JSON.parse(
      JSON.stringify({
        ...Object.fromEntries(history),
        reports: Object.fromEntries(series.map((one) => [one.metric, one.rows])),
      }),
    );
  };
  const calm = await play(false);
  expect(calm.chained[0].length).toBeGreaterThan(20);
  expect(await play(true)).toEqual(roughly(calm));
});

test("one late reading among days of others is computed exactly, through a power cut", async () => {
  const { site, send, stored, nowMs } = await openLoggers({ computed: [COPY, ENERGY] });
  const all = evenly(nowMs - 210_000_000, 10_000, 21_000, (at) => (at % 6 < 3 ? 360 : 3600));
  await send("a", [[nowMs, 0]]);
  await send("a", all.toSpliced(3, 1), 200);
  await send("a", [[site.world.nowMs, 0]]);
  const stop = site.world.watch(
    () =>
      site.nodes[0]?.host?.row("s-a")?.edited?.some(({ storedMs }) => storedMs > nowMs + 200_000) === true,
    () => site.world.faults === 0 && site.cutPower(1),
  );
  await send("a", all.slice(3, 4), 40);
  stop();
  expect(site.world.faults).toBe(1);
  expect(stored("s-a", "copy").join()).toBe(stored("s-a").join());
  let total = 0;
  const totals = stored("s-a").map(([timeMs], at) => {
    total += (all[at - 1]?.[1] ?? 0) / 360;
    return [timeMs, total];
  });
  expect(stored("s-a", "energy").join()).toBe(totals.join());
});

test("a backlog in a new device's first message is computed", async () => {
  const { send, stored, nowMs } = await openLoggers({ computed: [COPY] });
  await send("a", evenly(nowMs - 3 * HOUR_MS, HOUR_MS, 4), 30);
  expect(stored("s-a", "copy")).toEqual(stored("s-a"));
});

test("an entry that returns after more readings than a cache holds continues exactly", async () => {
  const { site, send, stored, nowMs } = await openLoggers({ computed: [COPY] });
  await send("a", [[nowMs, 0]]);
  await site.configure({ computed: [] });
  await site.pass(400);
  await send("a", evenly(nowMs + 1000, 15, 25_000));
  await site.configure({ computed: [COPY] });
  await site.pass(30);
  expect(stored("s-a", "copy").join()).toBe(stored("s-a").join());
});

test("late input gets the formula and the members of its time, also after a restart", async () => {
  const total = { name: "total", formula: 'sum(tag("meter").v)' };
  const { site, send, stored } = await openLoggers({ computed: [total] });
  const sendBoth = async () => {
    const timeMs = site.world.nowMs;
    await send("a", [[timeMs, 1]], 0);
    await send("b", [[timeMs, 10]], 30);
  };
  await sendBoth();
  await site.request("device/note", { device: "s-a", tags: ["meter"] });
  await sendBoth();
  const lateMs = site.world.nowMs - 5000;
  await sendBoth();
  await site.request("device/note", { device: "s-b", tags: ["meter"] });
  await sendBoth();
  await site.configure({ computed: [{ ...total, scale: 100 }] });
  await site.pass(20);
  await sendBoth();
  site.cutPower(1);
  await site.pass(30);
  const before = stored("computed", "total");
  expect(new Set(before.map(([, value]) => value))).toEqual(new Set([1, 11, 1100]));
  await send("a", [[lateMs, 2]]);
  expect(stored("computed", "total")).toEqual([...before, [lateMs, 2]].sort(([a = 0], [b = 0]) => a - b));
});

test("deleting a misreading corrects the energy, and results whose input is only a summary stay", async () => {
  const { site, send, stored, nowMs } = await openLoggers({ computed: [ENERGY] });
  await send("a", [[nowMs, 0]]);
  await send(
    "a",
    evenly(nowMs - 3 * HOUR_MS, HOUR_MS, 3, (at) => (at === 1 ? 9999 : 5)),
  );
  const series = { device: "s-a", metric: "v" };
  await site.request("history/delete", { ...series, fromMs: nowMs - 2 * HOUR_MS, toMs: nowMs - HOUR_MS });
  await site.request("history/import", { ...series, rows: [[nowMs - 2 * HOUR_MS, 5]] });
  await site.pass(30);
  expect(stored("s-a", "energy").map(([, value]) => value)).toEqual([0, 5, 10, 15]);
  const oldMs = nowMs - 20 * DAY_MS;
  await site.request("history/import", { ...series, metric: "energy", rows: [[oldMs + 5, 0]] });
  await site.request("history/import", { ...series, resolution: "hour", rows: [[oldMs, 0, 0, 0, 60]] });
  await site.pass(30);
  expect(stored("s-a", "energy")[0]).toEqual([oldMs + 5, 0]);
});

test("a reading that arrives in the millisecond that it states keeps that time", async () => {
  const { site, send, stored, nowMs } = await openLoggers();
  await send("a", [[nowMs, 0]]);
  const { clock } = site.node.host as GatewayHost;
  const statedMs = Math.floor(clock.wallMs());
  // The monotonic clock goes on within that millisecond.
  using still = vi.spyOn(clock, "wallMs").mockReturnValue(statedMs);
  await site.pass(0.002);
  await send("a", [[statedMs, 1]], 0);
  still.mockRestore();
  await site.pass(5);
  expect(stored("s-a").at(-1)).toEqual([statedMs, 1]);
});
