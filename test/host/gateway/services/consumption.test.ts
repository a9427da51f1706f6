// @module-tag slow
/** Consumption by hour, day and month, and roll-ups that suit a metric's kind. */

import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { finish } from "../../../../host/core/steps.ts";
import { consumptionOf } from "../../../../host/gateway/services/consumption/calculation.ts";
import { eachPeriod } from "../../../../host/gateway/services/consumption/periods.ts";
import type { Clock } from "../../../../host/io/seams.ts";
import type { MetricMeaning } from "../../../../host/model/device-model.ts";
import { type ConsumptionQuery, remarksOf } from "../../../../host/model/service/consumption.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { History } from "../../../../host/store/history/history.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";
import { ModelledDevices } from "../../../support/gateway/modelled-devices.ts";
import { seedsByTier } from "../../../support/tier.ts";

const periodsOf = (...query: Parameters<typeof eachPeriod>) => [...eachPeriod(...query)];
const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const START = Date.parse("2026-01-10T00:00Z");
/** With seed 109, a counter wraps in the first hour of a day. */
const SEEDS = [...seedsByTier({ short: 8, hunt: 500 }), 109];

type Readings = readonly (readonly [timeMs: number, value: number])[];

/** Stores the readings, and returns what asks for their consumption `ageMs` after the last one. */
async function meter(readings: Readings, meaning: MetricMeaning = {}, timeZone = "UTC", ageMs = 0) {
  const history = new History({ retentionMs: { raw: 7 * DAY, minute: 90 * DAY, hour: 1825 * DAY } });
  const [state, nowMs] = [memoryState(), (readings.at(-1)?.[0] ?? 0) + ageMs];
  const series = { device: "d", metric: "m" };
  await state.transaction((transaction) => {
    history.appendAll(
      transaction,
      readings.map(([timeMs, value]) => ({ ...series, timeMs, value })),
    );
    history.expire(transaction, nowMs, { keysMax: 1e6 });
  });
  const host = { history, state, timeZone, clock: { wallMs: () => nowMs } as Clock };
  return (query: Partial<ConsumptionQuery>) =>
    finish(
      consumptionOf(host, { ...series, ...query }, { name: "m", unit: "", kind: "counter", ...meaning }),
    );
}

const spaced = (stepMs: number, values: readonly number[]): Readings =>
  values.map((value, at) => [START + at * stepMs, value]);

describe("periods", () => {
  test.each([
    ["Europe/Berlin", "2026-03-29", 23],
    ["Europe/Berlin", "2026-10-25", 25],
    ["America/Santiago", "2026-09-06", 23],
    ["America/Havana", "2026-11-01", 25],
    ["Australia/Lord_Howe", "2026-04-05", 24.5],
    ["Australia/Lord_Howe", "2026-10-04", 23.5],
    ["Asia/Kathmandu", "2026-06-01", 24],
  ])("in %s, %s has %d hours, each with a name of its own", (zone, date, hours) => {
    const of = (by: "hour" | "day") => periodsOf(zone, { by, from: date, to: date }, 2e12);
    const [[day, ...more], all] = [of("day"), of("hour")];
    expect([day?.name, ((day?.toMs ?? 0) - (day?.fromMs ?? 0)) / HOUR, more]).toEqual([date, hours, []]);
    expect([all[0]?.fromMs, all.at(-1)?.toMs]).toEqual([day?.fromMs, day?.toMs]);
    expect(new Set(all.map(({ name }) => name)).size).toBe(Math.ceil(hours));
  });

  test("the usual range ends now, and a year has its months", () => {
    const names = (query: object) => periodsOf("Asia/Kolkata", query, START).map(({ name }) => name);
    expect(names({ by: "hour" }).slice(22)).toEqual(["2026-01-10 04:00 +05:30", "2026-01-10 05:00 +05:30"]);
    expect([names({}).length, names({})[0]]).toEqual([31, "2025-12-11"]);
    expect(names({ by: "month", from: "2025", to: "2025" })).toHaveLength(12);
    expect(names({ from: "2026", to: "2026" })).toHaveLength(10);
  });

  test.each([
    [{ from: "2025-02-30" }, "is not a day, week, month or year"],
    [{ to: "1.3.2025" }, "write it like 2026-03-01"],
    [{ from: "2025-03", to: "2025-02" }, "is after the end"],
    [{ from: "2027" }, "in the future"],
    [{ by: "hour", from: "2025" }, "more than 1000 hours"],
  ] as const)("%j is refused", (query, says) => expect(() => periodsOf("UTC", query, START)).toThrow(says));
});

describe("a meter that is read every ten minutes", () => {
  const idle = (value: number): number[] => new Array(20).fill(value);
  test.each<[string, number[], number, string, MetricMeaning?]>([
    ["is reset", [100, 102, 0, 1, 3], 5, "1 reset"],
    ["is reset and has counted since", [100, 102, 2, 3], 5, "1 reset"],
    ["is reset twice within an hour", [100, 101, 5, 9, 0, 3], 13, "2 resets"],
    ["wraps", [65_000, 65_530, 4, 10], 546, "1 reset", { wrapsAt: 65_536 }],
    ["is reset far from where it wraps", [30_000, 30_010, 4, 10], 20, "1 reset", { wrapsAt: 65_536 }],
    ["jitters", [100, 99.99, 100, 99.98, 99.99, 100.5, 100.49], 0.5, ""],
    ["stays a little lower for hours", [100, ...idle(99.99), 100, 101], 1, ""],
    ["sends 0 once", [5000, 5001, 0, 5002], 2, "1 glitch left out"],
    ["sends 0 for hours", [5000, 5001, ...idle(0), 5009], 9, "1 glitch left out"],
    ["counts from 0 until it has restored its total", [5000, 0, 1, 2, 5003], 3, "1 glitch left out"],
    ["sends a huge value once", [100, 101, 4_294_967_295, 102, 103], 3, "1 glitch left out"],
    ["sends 0 before its first reading", [0, 0, 50_000, 50_001, 50_002], 2, "1 glitch left out"],
    ["is misread twice", [425, 426, 427, 1428, 1429, 430, 431], 6, "1 glitch left out"],
    ["is misread in two ways", [425, 426, 427, 1428, 9429, 30, 431, 432], 7, "1 glitch left out"],
    ["is replaced by one that shows more", [100, 101, 102, 50_000, 50_001], 3, "uncertain"],
    ["counts a burst pipe", [100, 101, 102, 103, 104, 1104, 2104, 2105], 2005, "uncertain"],
    ["sends -1", [100, -1, 101], 1, ""],
    ["is set back a little", [5000, 5001, 4900, 4901, 4902, 4903, 4904, 4905, 4906, 4907], 8, "1 reset"],
    ["is replaced by a used one", [50_000, 50_001, 12_000, 12_001], 2, "1 reset"],
    ["runs backwards", [2, 1, 0, -1.5], -3.5, "", { kind: "total" }],
    ["runs backwards and sends 0 once", [500, 0, 499], -1, "1 glitch left out", { kind: "total" }],
  ])("%s", async (_, values, total, remark, meaning) => {
    const [day] = (await meter(spaced(10 * MINUTE, values), meaning))({ from: "2026-01-10" }).periods;
    expect(day?.amount).toBe(total);
    expect(day && remarksOf({ ...day, isIncomplete: false })).toBe(remark);
  });
});

test("an inverter whose lifetime counter is 0 at night has the same day in every range", async () => {
  const values = Array.from({ length: 10 * 96 }, (_, at) => {
    const sunHours = (at % 96) / 4 - 6;
    return sunHours < 0 || sunHours > 12 ? 0 : 9000 + 12 * Math.floor(at / 96) + sunHours;
  });
  const ask = await meter(spaced(15 * MINUTE, values));
  expect(ask({ from: "2026-01-10" }).periods.map(({ amount }) => amount)).toEqual(new Array(10).fill(12));
  expect(ask({ from: "2026-01-17", to: "2026-01-17" }).total).toBe(12);
});

test.each([0, 200])(
  "a washing machine's runs are no jumps beside its standby, after %i days",
  async (days) => {
    let kWh = 50;
    const values = Array.from({ length: 30 * 288 }, (_, at) => (kWh += at % 1000 > 980 ? 0.15 : 0.0001));
    const { periods, total } = (await meter(spaced(5 * MINUTE, values), {}, "UTC", days * DAY))({
      from: "2026",
    });
    expect(total).toBeCloseTo(kWh - 50, 3);
    expect(periods.filter(({ isUncertain }) => isUncertain)).toEqual([]);
  },
);

test("a rain gauge that reaches yesterday's value in one step has not had a glitch", async () => {
  const day = [0, 0, 0.3, 0.3];
  const { periods } = (await meter(spaced(6 * HOUR, [...day, ...day, 0])))({ from: "2026-01-10" });
  expect(periods.map(({ amount }) => amount)).toEqual([0.3, 0.3, undefined]);
});

test.each([0, 30])(
  "a counter that regains its value within an hour of a reset counts both, %i days later",
  async (days) => {
    const run = Array.from({ length: 55 }, (_, minute) => 20 * minute);
    const { periods } = (await meter(spaced(MINUTE, [...run, ...run]), {}, "UTC", days * DAY))({
      from: "2026-01-10",
    });
    expect(periods[0]).toMatchObject({ amount: 2 * 1080, resets: 1 });
  },
);

test("a gap is spread evenly and marked, as are the first and the last day", async () => {
  const readings = Array.from(
    { length: 24 * 6 },
    (_, hour) => [START + (hour + 6) * HOUR, 50 + hour] as const,
  );
  const { periods, total } = (await meter(readings.toSpliced(50, 40)))({ from: "2026-01-09" });
  expect(periods.map((one) => `${one.amount} ${remarksOf(one)}`.trim())).toEqual([
    "undefined no readings",
    "18 incomplete",
    "24",
    "24 estimated",
    "24 estimated",
    "24",
    "24",
    "5 incomplete",
  ]);
  expect(total).toBe(143);
});

const CHANGES = [
  ["Europe/Berlin", "2026-03-26"],
  ["Europe/Berlin", "2026-10-23"],
  ["America/St_Johns", "2026-10-30"],
  ["Asia/Kathmandu", "2026-02-26"],
  ["America/Santiago", "2026-09-04"],
  ["Australia/Lord_Howe", "2026-04-02"],
] as const;

/** The expected amounts are sums of what was used, by the date that Intl prints, and not differences. */
test.each(SEEDS)(
  "a faulty meter gives what was used on each local day, from readings or roll-ups, seed %i",
  async (seed) => {
    const random = seededRandom(seed + 1);
    const [zone, date] = CHANGES[seed % CHANGES.length] as (typeof CHANGES)[number];
    const style = (["lifetime", "daily", "wrapping", "total"] as const)[Math.floor(seed / 6) % 4];
    const stepMs = [MINUTE / 2, 5 * MINUTE][Math.floor(2 * random.unit())] as number;
    const format = new Intl.DateTimeFormat("en-CA", { timeZone: zone });
    const used = new Map<string, number>();
    const readings: [number, number][] = [];
    const fromMs = Date.parse(date) - 2 * DAY;
    let [value, day] = [style === "daily" ? 0 : 60_000, ""];
    for (let timeMs = fromMs; timeMs < fromMs + 7 * DAY; timeMs += stepMs) {
      const today = timeMs % (15 * MINUTE) === 0 ? format.format(timeMs) : day;
      const isReset = style === "daily" && today !== day;
      const isSteady =
        style !== "daily" &&
        readings.length > 100 &&
        readings.at(-1)?.[1] !== 0 &&
        value > 20_000 &&
        value < 65_000;
      // Faults spare the readings at which a day can begin, because those would be unknowable.
      const mayFail = isSteady && timeMs % (15 * MINUTE) !== 0;
      if (mayFail && random.chance(0.002)) readings.push([timeMs, 0]);
      else if (mayFail && style === "lifetime" && random.chance(0.01))
        readings.push([timeMs, (readings.at(-1)?.[1] ?? 0) - 1]);
      else readings.push(isReset ? [timeMs - 1, value] : [timeMs, value]);
      if (isReset) readings.push([timeMs, 0]);
      const amount =
        Math.floor(random.unit() * (stepMs / 10_000)) - (style === "total" ? stepMs / 30_000 : 0);
      [value, day] = [((isReset ? 0 : value) + amount) % (style === "wrapping" ? 65_536 : 1e12), today];
      used.set(day, (used.get(day) ?? 0) + amount);
    }
    const meaning =
      style === "wrapping" ? { wrapsAt: 65_536 } : style === "total" ? { kind: "total" as const } : {};
    for (const ageMs of [0, 30 * DAY, 400 * DAY]) {
      const ask = await meter(readings, meaning, zone, ageMs);
      const [from, to] = [[...used.keys()].at(1), [...used.keys()].at(-2)];
      const { periods, total } = ask({ from, to });
      assert.equal(periods.length, used.size - 2);
      for (const { name, amount = 0, fromMs: startMs, isIncomplete } of periods) {
        // Hourly roll-ups cannot divide an hour exactly, which they must where a day begins inside one.
        const isDivided = ageMs > 90 * DAY && (startMs % HOUR !== 0 || zone.includes("Howe"));
        const tolerance = isDivided ? 90 : ageMs > 0 ? 2 * (stepMs / 10_000) : 0;
        const off = Math.abs(amount - (used.get(name) ?? Number.NaN));
        assert.ok(
          off <= tolerance && !isIncomplete,
          `${style} ${name} at age ${ageMs / DAY} is off by ${off}`,
        );
      }
      for (const by of ageMs === 0 ? (["hour"] as const) : [])
        assert.equal(ask({ by, from, to }).total, total);
    }
  },
);

describe("a gateway", () => {
  test("answers over MQTT for a board's metric that the settings make a counter, in the site's zone", async () => {
    const world = new GatewayWorld();
    const meanings = [{ app: "tap", metric: "pulses", kind: "counter" as const }];
    const gateway = await world.open({ timeZone: "Asia/Kolkata", meanings });
    const metrics = ["pulses", "level"].map((name) => ({ name, unit: "1" }));
    const board = await world.device("tap", { app: "tap", metrics });
    board.connect();
    for (let minutes = 0; minutes <= 90; minutes += 10) {
      board.telemetry([100 + minutes, 100 + minutes], { areMetrics: true });
      await world.clock.advance(10 * MINUTE);
    }
    const client = world.broker.connect({ clientId: "asker" });
    const answer = Promise.withResolvers<{ data: { periods: unknown[] } }>();
    await client.subscribe(`tardi/${SITE}/bridge/response/#`, ({ payload }) =>
      answer.resolve(JSON.parse(new TextDecoder().decode(payload))),
    );
    client.publish(
      `tardi/${SITE}/bridge/request/consumption`,
      '{"device":"tap","metric":"pulses","by":"hour"}',
    );
    expect((await world.settle(answer.promise)).data.periods.slice(-3, -1)).toMatchObject([
      { name: "2026-01-01 05:00 +05:30", amount: expect.closeTo(30), isIncomplete: true },
      { name: "2026-01-01 06:00 +05:30", amount: 60 },
    ]);
    await expect(gateway.consumption({ device: "tap", metric: "level" })).rejects.toThrow("`meanings`");
    await expect(gateway.consumption({ device: "tap", metric: "x" })).rejects.toThrow("counters are: pulses");
    const firstHour = (metric: string) =>
      gateway.history({ device: "tap", metric, fromMs: 0, toMs: 2e12, resolution: "hour", limit: 9 })[0];
    expect([firstHour("pulses")?.last, firstHour("level")?.value]).toEqual([150, 125]);
  });

  test("gives the circular mean of angles, and says when it can only estimate it", async () => {
    const [world, devices] = [new GatewayWorld(), new ModelledDevices()];
    const gateway = await world.open({ sources: [devices], retentionMs: { raw: HOUR } });
    const vane = devices.port("vane", { metrics: [{ name: "wind-direction", unit: "deg" }] });
    for (const degrees of [359, 1, 350, 10, 20, 10, 30, 20]) {
      vane.reading("wind-direction", degrees);
      await world.clock.advance(15_000);
    }
    const read = (resolution: "minute" | "hour") =>
      gateway.history({
        device: "vane",
        metric: "wind-direction",
        fromMs: 0,
        toMs: 2e12,
        resolution,
        limit: 9,
      });
    expect(read("minute").map(({ value }) => value)).toEqual([0, 20]);
    expect(read("hour")).toEqual([expect.objectContaining({ value: expect.closeTo(10, 0) })]);
    expect(read("hour")[0]).not.toHaveProperty("isEstimated");
    await world.clock.advance(2 * HOUR);
    expect(read("minute")[0]).toMatchObject({ value: 10, isEstimated: true });
  });
});
