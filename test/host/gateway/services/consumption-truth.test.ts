// @module-tag slow
/**
 * Generated meters with faults, against a ledger of what was really used. Each period agrees with the ledger
 * or is marked, has the same amount in every range, and is the sum of its parts.
 */

import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { finish } from "../../../../host/core/steps.ts";
import { consumptionOf } from "../../../../host/gateway/services/consumption/calculation.ts";
import type { Clock } from "../../../../host/io/seams.ts";
import type { ConsumptionQuery } from "../../../../host/model/service/consumption.ts";
import { type SeededRandom, seededRandom } from "../../../../host/simulation/machine/random.ts";
import { History } from "../../../../host/store/history/history.ts";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { seedsByTier } from "../../../support/tier.ts";

const STYLES = ["lifetime", "solar", "daily", "wrapping", "net", "cycles"] as const;
const ZONES = [
  ["UTC", 0],
  ["Asia/Kolkata", 5.5],
  ["America/Bogota", -5],
] as const;
const DAYS = 14;
const WRAPS_AT = 65_536;
/** The most that a meter counts in an hour. */
const PEAK = 12;
/** With the last two seeds, wrong readings last until midnight or until a reset. */
const SEEDS = [...seedsByTier({ short: 1, hunt: 120 }), 10_373, 10_403];

type Style = (typeof STYLES)[number];
type Shown = (value: number) => number | undefined;

/** Returns what the meter shows instead of its value during a fault. Undefined is an outage. */
function drawFault(random: SeededRandom, style: Style): Shown {
  const size = 10 ** (4 + random.below(4));
  const faults: Shown[] = [() => undefined, (value) => value + size, () => size * (10 + random.below(90))];
  if (style !== "daily" && style !== "cycles")
    faults.push(
      () => 0,
      (value) => (value > 10_000 ? value - 10_000 : value),
    );
  return faults[random.below(faults.length)] as Shown;
}

function generate(random: SeededRandom, style: Style, midnightMs: number) {
  const stepMs = ([2, 5, 10][random.below(3)] as number) * MINUTE_MS;
  const readings: { timeMs: number; value: number }[] = [];
  const ledger: { timeMs: number; used: number }[] = [];
  const [resetsMs, faultsMs]: [number[], number[]] = [[], []];
  const isDaily = style === "daily" || style === "cycles";
  let value = isDaily
    ? 0
    : style === "wrapping"
      ? WRAPS_AT - random.below(1500)
      : 30_000 + random.below(30_000);
  let fault = { untilMs: 0, shown: drawFault(random, style) };
  let [load, isResetUntold] = [0, false];
  for (let ms = random.below(DAY_MS); ms < DAYS * DAY_MS; ms += stepMs) {
    const timeMs = midnightMs + ms;
    const isNight = style === "solar" && Math.abs((ms % DAY_MS) - DAY_MS / 2) > DAY_MS / 4;
    if (random.chance(stepMs / HOUR_MS))
      load = random.chance(0.2) ? 0 : PEAK * (random.unit() - (style === "net" ? 0.4 : 0));
    if (isDaily && ms % DAY_MS < stepMs) [value, isResetUntold] = [0, style === "cycles"];
    if (["lifetime", "solar", "net"].includes(style) && random.chance(stepMs / (10 * DAY_MS))) {
      faultsMs.push(timeMs);
      value =
        style !== "net" && value > 10_000 && random.chance(0.5)
          ? 0
          : (value + 20_000 + random.below(50_000)) % 90_000;
    }
    const sun = style === "solar" ? Math.cos((2 * Math.PI * ms) / DAY_MS) ** 2 : 1;
    const used = isNight ? 0 : Math.round((1000 * sun * load * stepMs) / HOUR_MS) / 1000;
    value = (value + used) % (style === "wrapping" ? WRAPS_AT : Number.POSITIVE_INFINITY);
    ledger.push({ timeMs, used });
    if (random.chance(stepMs / (2 * DAY_MS)))
      fault = {
        untilMs: timeMs + (random.chance(0.7) ? random.below(4 * stepMs) : random.below(5 * HOUR_MS)),
        shown: drawFault(random, style),
      };
    const shown = isNight ? 0 : timeMs <= fault.untilMs ? fault.shown(value) : value;
    if (timeMs <= fault.untilMs) faultsMs.push(timeMs);
    if (shown === undefined) continue;
    readings.push({ timeMs, value: shown });
    if (isResetUntold) resetsMs.push(timeMs + 3);
    isResetUntold = false;
  }
  return { readings, ledger, resetsMs, faultsMs };
}

/** Returns how many days had no fault near them, and how many of them had no mark. */
async function check(seed: number, style: Style): Promise<readonly [days: number, unmarked: number]> {
  const random = seededRandom(seed).fork(style);
  const [timeZone, offset] = ZONES[seed % ZONES.length] as (typeof ZONES)[number];
  const midnightMs = Date.parse("2026-01-25T00:00Z") - offset * HOUR_MS;
  const { readings, ledger, resetsMs, faultsMs } = generate(random, style, midnightMs);
  const nowMs = midnightMs + (DAYS + ([0, 20, 200][Math.floor(seed / 3) % 3] as number)) * DAY_MS;
  const history = new History({ retentionMs: { raw: 7 * DAY_MS, minute: 90 * DAY_MS } });
  const [state, series] = [memoryState(), { device: "d", metric: "m" }];
  await state.transaction((transaction) => {
    history.appendAll(
      transaction,
      readings.map((one) => ({ ...series, ...one })),
    );
    history.expire(transaction, nowMs, { keysMax: 1e6 });
  });
  const kind = style === "net" || style === "cycles" ? "total" : "counter";
  const meaning = { name: "m", unit: "", kind, ...(style === "wrapping" && { wrapsAt: WRAPS_AT }) } as const;
  const host = { history, state, timeZone, clock: { wallMs: () => nowMs } as Clock };
  const ask = (query: Partial<ConsumptionQuery>) =>
    finish(
      consumptionOf(host, { ...series, from: "2026-01-24", to: "2026-02-07", ...query }, meaning, {
        resetsMs,
      }),
    ).periods;
  const [hours, days, months] = [ask({ by: "hour" }), ask({}), ask({ by: "month" })];
  const isMarked = (one: (typeof days)[number]) =>
    one.amount === undefined || one.isEstimated || one.isIncomplete || one.isUncertain;
  const largest = Math.max(...[...hours, ...months].map((one) => Math.abs(one.amount ?? 0)));
  for (const period of [...hours, ...days, ...months]) {
    const { name, fromMs, toMs, amount = 0 } = period;
    const about = `${style}, seed ${seed}: ${name} has ${amount}`;
    const sum = hours.reduce(
      (all, one) => all + (one.fromMs >= fromMs && one.toMs <= toMs ? (one.amount ?? 0) : 0),
      0,
    );
    assert.ok(Math.abs(sum - amount) <= 1e-7 * largest, `${about}, but its hours have ${sum}`);
    const truth = ledger.reduce(
      (all, { timeMs, used }) => all + (timeMs > fromMs && timeMs <= toMs ? used : 0),
      0,
    );
    // What was used between two readings at an edge may belong to either period.
    const tolerance = PEAK / 3 + 0.01 * Math.abs(truth);
    assert.ok(isMarked(period) || Math.abs(amount - truth) <= tolerance, `${about}, but ${truth} was used`);
  }
  const day = days[random.below(DAYS)];
  assert.deepEqual(ask({ from: day?.name, to: day?.name }), [day]);
  // Hourly roll-ups often cannot say when a day began, so those days are rightly marked as estimated.
  if (nowMs - midnightMs > history.retentionMs.minute) return [0, 0];
  const sound = days
    .slice(2, -1)
    .filter(
      ({ fromMs, toMs }) => !faultsMs.some((ms) => ms > fromMs - 8 * HOUR_MS && ms < toMs + 8 * HOUR_MS),
    );
  return [sound.length, sound.filter((one) => !isMarked(one)).length];
}

test.each(STYLES)(
  "a faulty %s meter gives the truth or a mark, and its sound days seldom have a mark",
  { timeout: 600_000 },
  async (style) => {
    let [days, unmarked] = [0, 0];
    for (const seed of SEEDS) {
      const counts = await check(seed, style);
      [days, unmarked] = [days + counts[0], unmarked + counts[1]];
    }
    expect(unmarked / days).toBeGreaterThan(0.8);
  },
);

test("a net meter that is replaced twice, by one that shows nearly the same, is marked", async () => {
  await expect(check(30_432, "net")).resolves.toBeDefined();
});

test("the morning after a replaced solar meter's wrong values is marked", async () => {
  await expect(check(17_015_637, "solar")).resolves.toBeDefined();
});

test.each(STYLES)(
  "the hours and days of a faulty %s meter keep their amounts as they age",
  async (style) => {
    // With the last three seeds, a solar meter leaps at night, and is replaced days later.
    for (const seed of [...seedsByTier({ short: 2, hunt: 30 }), 17_015_570, 880_005, 880_012]) {
      const [timeZone, offset] = ZONES[seed % ZONES.length] as (typeof ZONES)[number];
      const midnightMs = Date.parse("2026-01-25T00:00Z") - offset * HOUR_MS;
      const { readings, resetsMs } = generate(seededRandom(seed).fork(style), style, midnightMs);
      const history = new History({ retentionMs: { raw: 30 * DAY_MS, minute: 90 * DAY_MS } });
      const [state, series] = [memoryState(), { device: "d", metric: "m" }];
      await state.transaction((transaction) => {
        history.appendAll(
          transaction,
          readings.map((one) => ({ ...series, ...one })),
        );
      });
      const kind = style === "net" || style === "cycles" ? "total" : "counter";
      const meaning = {
        name: "m",
        unit: "",
        kind,
        ...(style === "wrapping" && { wrapsAt: WRAPS_AT }),
      } as const;
      const meters = { has: () => true, offsetMs: () => offset * HOUR_MS };
      const hoursAfter = async (days: number) => {
        const nowMs = midnightMs + days * DAY_MS;
        await state.transaction((transaction) => {
          while (!history.expire(transaction, nowMs, { meters }));
        });
        const host = { history, state, timeZone, clock: { wallMs: () => nowMs } as Clock };
        const query = { ...series, by: "hour", from: "2026-01-25", to: "2026-02-07" } as const;
        return finish(consumptionOf(host, query, meaning, { resetsMs })).periods;
      };
      const [young, old] = [await hoursAfter(DAYS), await hoursAfter(200)];
      // Where the readings can be understood in several ways, fewer of them may tip the balance.
      for (const [at, { name, amount = 0, isUncertain }] of young.entries())
        assert.ok(
          isUncertain || Math.abs(amount - (old[at]?.amount ?? 0)) < 1e-3,
          `${style}, seed ${seed}: ${name} had ${amount}, and has ${old[at]?.amount}`,
        );
    }
  },
  600_000,
);
