// @module-tag slow
/** The rows of a report, from a history in memory. */
import { expect, test } from "vitest";
import { finish, waitFor } from "../../../../../host/core/steps.ts";
import { periodNamed } from "../../../../../host/gateway/services/consumption/periods.ts";
import { type ReportSubject, reportPage } from "../../../../../host/gateway/services/reports/page.ts";
import { ENOUGH_MS } from "../../../../../host/model/long-reads.ts";
import type { ReportQuery } from "../../../../../host/model/service/reports.ts";
import { seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { History, type RawPoint } from "../../../../../host/store/history/history.ts";
import { SummaryReader } from "../../../../../host/store/history/summaries.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { seedsByTier } from "../../../../support/tier.ts";

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const START = Date.parse("2026-03-01");
const NOW = START + 45 * DAY;
const SERIES = { device: "d", metric: "m" };
const CLOCK = { wallMs: () => NOW, monotonicMs: () => 0 };
const FIRST_DAY = { from: "2026-03-01", to: "2026-03-01" };

const every = (stepMs: number, fromMs: number, toMs: number, value: number): RawPoint[] =>
  Array.from({ length: (toMs - fromMs) / stepMs }, (_, at) => ({
    timeMs: START + fromMs + at * stepMs,
    value,
  }));

async function stored(batches: readonly RawPoint[][], timeZone = "UTC", rawDays = 99, beganMs?: number) {
  const history = new History({ retentionMs: { raw: rawDays * DAY, minute: 2 * rawDays * DAY } });
  const state = memoryState();
  const add = (batch: RawPoint[]) =>
    state.transaction((changes) =>
      history.appendAll(
        changes,
        batch.map((one) => ({ ...SERIES, ...one })),
      ),
    );
  for (const batch of batches) await add(batch);
  const subject: ReportSubject = {
    key: "d m",
    site: "s",
    timeZone,
    device: { id: "d" },
    metric: { name: "m", unit: "W", above: 70 },
    endedMs: undefined,
    began: () => waitFor(beganMs),
    read: () => waitFor(new SummaryReader(history, state, { ...SERIES, nowMs: NOW }).forwards()),
    consumption: () => waitFor([]),
  };
  const steps = (query: ReportQuery) => reportPage({ subjects: [subject], count: 1 }, query, CLOCK);
  return { add, subject, steps, rows: (query: ReportQuery) => finish(steps(query)).series[0]?.rows ?? [] };
}

test.each([99, 30, 1])(
  "a heater that reports more often while on has its true mean (%d raw days)",
  async (days) => {
    const { rows } = await stored(
      [every(500, 0, HOUR, 2400), every(30 * MINUTE, HOUR, 2 * DAY, 0)],
      "UTC",
      days,
    );
    const [row] = rows(FIRST_DAY);
    expect(row).toMatchObject({ timeWeightedMean: 100, mean: 2384.764, coverage: 100, beyondMs: HOUR });
    expect(row?.remarks).toBe(days === 99 ? undefined : "estimated from roll-ups");
  },
);

test("a weak probe and a dead one have gaps, and one that has always been slow has none", async () => {
  const slow = every(8 * HOUR, -3 * DAY, 2 * DAY, 1);
  const rowOf = async (...batches: RawPoint[][]) => (await stored(batches)).rows(FIRST_DAY)[0];
  expect(await rowOf(slow)).toMatchObject({ coverage: 100, gapMinutes: 1440 });
  expect(await rowOf(every(5 * MINUTE, -5 * DAY, -3 * DAY, 1), slow)).toMatchObject({
    coverage: 0,
    gapMs: DAY,
    timeWeightedMean: 1,
  });
  expect(await rowOf(every(5 * MINUTE, HOUR, 1.5 * HOUR, 1))).toMatchObject({ coverage: 1.7, gaps: 2 });
});

test("failed readings, and readings that arrive during a report, make no estimate of it", async () => {
  const { add, steps } = await stored([every(MINUTE, 0, DAY, 1), every(2000, 0, HOUR, Number.NaN)]);
  const report = steps(FIRST_DAY);
  let step = report.next();
  for (let at = 1; !step.done; at += 1, step = report.next())
    await add([{ timeMs: START + 23 * HOUR + at, value: 1 }]);
  const row = step.value.series[0]?.rows[0];
  expect([row?.timeWeightedMean, row?.coverage, row?.remarks]).toEqual([1, 99.9, undefined]);
});

test("a page that has taken long ends early", async () => {
  const { subject } = await stored([]);
  let looks = 0;
  const clock = { ...CLOCK, monotonicMs: () => looks++ * ENOUGH_MS };
  expect(finish(reportPage({ subjects: [subject, subject], count: 2 }, {}, clock))).toMatchObject({
    series: [{}],
    next: "d m",
    total: 2,
  });
});

test.each(seedsByTier({ short: [0, 1, 2, 3, 4, 5], hunt: 120 }))(
  "seed %d: a day's row depends neither on the range nor on the order of arrival, and days add up",
  async (seed) => {
    const random = seededRandom(seed);
    const zone = ["Europe/Berlin", "Asia/Kathmandu", "Australia/Adelaide"][seed % 3];
    const rawDays = seed % 2 === 0 ? 99 : 18;
    const readings: RawPoint[] = [];
    for (let timeMs = START - 35 * DAY; timeMs < NOW; timeMs += random.u32() % DAY) {
      const stepMs = 20_000 * 4 ** (random.u32() % 6);
      for (let left = random.u32() % 60; left > 0; left -= 1) {
        // A roll-up does not keep both readings of one instant.
        if (rawDays < 99 || random.unit() > 0.1) timeMs += 1 + (random.u32() % stepMs);
        readings.push({ timeMs, value: (random.u32() % 400) / 4 });
      }
    }
    const inOrder = await stored([readings], zone, rawDays);
    const mixed = await stored(
      [...Map.groupBy(readings.toReversed(), () => random.u32() % 7).values()],
      zone,
      rawDays,
    );
    const march = { from: "2026-03", to: "2026-03" };
    const days = inOrder.rows(march);
    expect(days.flatMap(({ name }) => mixed.rows({ from: name, to: name }))).toEqual(days);
    expect(mixed.rows({ from: "2026-01" }).slice(59, 90)).toEqual(days);
    for (const { fromMs, toMs, coveredMs, gapMs } of days)
      expect(coveredMs + gapMs).toBeCloseTo(toMs - fromMs, -1);
    const [month] = mixed.rows({ ...march, by: "month" });
    for (const key of ["count", "gapMs", "coveredMs", "beyondMs"] as const)
      expect(month?.[key]).toBeCloseTo(
        days.reduce((sum, day) => sum + (day[key] ?? 0), 0),
        key === "count" ? 0 : -2,
      );
  },
);

test("a report begins with the first reading, and has a gap only from an hour after its beginning", async () => {
  const [first] = every(MINUTE, DAY + 10 * HOUR, 2 * DAY, 1);
  const rowsOf = async (lateMs: number) => {
    const { rows } = await stored(
      [every(MINUTE, DAY + 10 * HOUR + lateMs, 3 * DAY, 1)],
      "UTC",
      99,
      first?.timeMs,
    );
    const second = new Date(first?.timeMs ?? 0).toISOString().slice(0, 10);
    expect(rows(FIRST_DAY)).toEqual([]);
    return rows({ from: FIRST_DAY.from, to: second }).map(({ gapMs, coverage }) => [gapMs, coverage]);
  };
  expect(await rowsOf(40 * MINUTE)).toEqual([[0, 100]]);
  expect(await rowsOf(7 * HOUR)).toEqual([[7 * HOUR, 50]]);
});

test.each([
  ["2026-W01", "2026-W01", "2025-12-28T23:00Z", 168],
  ["2026-w13", "2026-W13", "2026-03-22T23:00Z", 167],
  ["2020-W53", "2020-W53", "2020-12-27T23:00Z", 168],
  ["Last week", "2026-W13", "2026-03-22T23:00Z", 167],
  ["this-week", "2026-W14", "2026-03-29T22:00Z", 168],
  ["yesterday", "2026-03-29", "2026-03-28T23:00Z", 23],
  ["last-year", "2025", "2024-12-31T23:00Z", 8760],
])("in the first minute of a Monday in Berlin, %s is %s", (typed, name, from, hours) => {
  const fromMs = Date.parse(from);
  const period = periodNamed("Europe/Berlin", typed, Date.parse("2026-03-29T22:00Z"));
  expect(period).toEqual({ name, fromMs, toMs: fromMs + hours * HOUR });
});

test.each(["2025-W53", "2026-W00", "2026-02-30", "constructor"])("%s is no period", (typed) =>
  expect(() => periodNamed("UTC", typed, 0)).toThrow("is not a day, week, month or year"),
);
