/**
 * Reports, consumption, exports and the data of charts equal a plain sum over the readings that a board has sent, for
 * random periods, row sizes, zones and outages. The periods of that sum come from Temporal, and not from the product.
 */
import assert from "node:assert/strict";
import { test } from "vitest";
import type { ReportQuery, ReportRow } from "../../../../../host/model/service/reports.ts";
import { exportPoints } from "../../../../../host/server/export/export-points.ts";
import { type SeededRandom, seededRandom } from "../../../../../host/simulation/machine/random.ts";
import { DAY_MS, HOUR_MS, MINUTE_MS, type Span } from "../../../../../host/store/history/streams.ts";
import { columnsOf, merged, pointedIn, readParts } from "../../../../../host/ui/series.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";
import { seedsByTier } from "../../../../support/tier.ts";

/** Each story has the end of a week and of a month, and most have a change of daylight saving time. */
const STORIES = [
  ["Asia/Kolkata", "2026-02-27"],
  ["Europe/Berlin", "2026-03-27"],
  ["America/New_York", "2026-10-29"],
  ["Australia/Lord_Howe", "2026-03-31"],
  ["Asia/Kathmandu", "2025-12-27"],
  ["America/St_Johns", "2026-10-30"],
] as const;
const DAYS = 6;
const QUERIES = 12;
const DEVICE = "one";

interface Sent {
  readonly timeMs: number;
  readonly level: number;
  readonly energy: number;
}

type Story = Awaited<ReturnType<typeof play>>;

/**
 * The board measures at a fixed interval, except during outages of one to thirty hours. It delivers its readings at
 * the end, because a gateway that runs for days would take most of the test's time.
 */
async function play(seed: number) {
  const random = seededRandom(seed);
  const [zone, day] = STORIES[seed % STORIES.length] as (typeof STORIES)[number];
  const firstDay = Temporal.PlainDate.from(day);
  const stepMs = (3 + random.below(12)) * MINUTE_MS;
  const world = new GatewayWorld(seed);
  const startMs = firstDay.toZonedDateTime(zone).epochMilliseconds + random.below(DAY_MS / 1000) * 1000;
  world.clock.setWallMs(startMs);
  const metrics = [
    { name: "level", unit: "m" },
    { name: "energy", unit: "kW.h" },
  ];
  const board = await world.device(DEVICE, { metrics, ringMax: 10_000 });
  const sent: Sent[] = [];
  let [energy, backMs] = [1000, 0];
  for (let timeMs = startMs + 1000; timeMs < startMs + DAYS * DAY_MS; timeMs += stepMs) {
    energy += 1 + random.below(4);
    if (timeMs < backMs) continue;
    await world.clock.advance(timeMs - world.clock.wallMs());
    sent.push({ timeMs, level: random.below(1000), energy });
    board.telemetry([Number(sent.at(-1)?.level), energy], { areMetrics: true });
    if (sent.length > 100 && random.chance(stepMs / DAY_MS))
      backMs = timeMs + HOUR_MS + random.below(random.chance(0.7) ? 4 * HOUR_MS : 29 * HOUR_MS);
  }
  const gateway = await world.open({ timeZone: zone, retentionMs: { raw: 7 * DAY_MS } });
  board.connect();
  await world.clock.advance(20_000);
  assert.equal(gateway.device(DEVICE)?.counts.readings, 2 * sent.length);
  const outages = sent
    .slice(1)
    .map(({ timeMs }, at) => ({ fromMs: (sent[at] as Sent).timeMs, toMs: timeMs }))
    .filter(({ fromMs, toMs }) => toMs - fromMs > stepMs);
  return { world, gateway, random, zone, firstDay, stepMs, sent, outages };
}

/** Returns a range of whole local days, and the parts into which days, weeks or months divide it. */
function drawDays({ random, zone, firstDay, sent }: Story, by: ReportQuery["by"]) {
  const msOf = (day: Temporal.PlainDate): number => day.toZonedDateTime(zone).epochMilliseconds;
  const all = Array.from({ length: DAYS }, (_, days) => firstDay.add({ days })).filter(
    (day) =>
      msOf(day) > (sent[0] as Sent).timeMs && msOf(day.add({ days: 1 })) < (sent.at(-1) as Sent).timeMs,
  );
  const first = random.below(all.length);
  const days = all.slice(first, first + 1 + random.below(all.length - first));
  const groups = Map.groupBy(
    days,
    (day) => ({ day: day.day, week: day.weekOfYear, month: day.month })[by ?? "day"],
  );
  const spanOf = (some: readonly Temporal.PlainDate[]): Span => ({
    fromMs: msOf(some[0] as Temporal.PlainDate),
    toMs: msOf((some.at(-1) as Temporal.PlainDate).add({ days: 1 })),
  });
  const query = { by, from: String(days[0]), to: String(days.at(-1)) };
  return { query, span: spanOf(days), parts: [...groups.values()].map(spanOf) };
}

function drawSpan(story: Story, random: SeededRandom): Span {
  if (random.chance(0.4)) return drawDays(story, "day").span;
  const fromMs = (story.sent[0] as Sent).timeMs + random.below(2 * DAY_MS);
  return {
    fromMs,
    toMs: fromMs + 1 + random.below([2 * HOUR_MS, DAY_MS, 8 * DAY_MS][random.below(3)] as number),
  };
}

function sumsOf({ sent }: Story, { fromMs, toMs }: Span) {
  const levels = sent.filter(({ timeMs }) => timeMs >= fromMs && timeMs < toMs).map(({ level }) => level);
  const sum = levels.reduce((all, level) => all + level, 0);
  return { count: levels.length, sum, min: Math.min(...levels), max: Math.max(...levels) };
}

const overlapMs = (a: Span, b: Span): number =>
  Math.max(0, Math.min(a.toMs, b.toMs) - Math.max(a.fromMs, b.fromMs));

/** Adds up what each pause between two readings has within a span. */
function sumOverPauses({ sent }: Story, span: Span, perMs: (from: Sent, to: Sent) => number): number {
  return sent.slice(1).reduce((all, to, at) => {
    const from = sent[at] as Sent;
    return all + perMs(from, to) * overlapMs(span, { fromMs: from.timeMs, toMs: to.timeMs });
  }, 0);
}

function assertNear(actual: number | undefined, wanted: number, about: string): void {
  assert.ok(
    Math.abs(Number(actual) - wanted) <= 1e-5 * Math.abs(wanted) + 1e-3,
    `${about} is ${actual}, not ${wanted}`,
  );
}

async function checkReport(story: Story): Promise<void> {
  const { world, gateway, random, stepMs, outages } = story;
  const { query, parts } = drawDays(story, (["day", "week", "month"] as const)[random.below(3)]);
  const about = JSON.stringify(query);
  const { series } = await world.settle(gateway.report(query));
  const [energy = [], level = []] = series.map(({ rows }) => rows);
  const { periods } = await world.settle(gateway.consumption({ ...query, device: DEVICE, metric: "energy" }));
  for (const rows of [energy, level, periods])
    assert.deepEqual(
      rows.map(({ fromMs, toMs }) => ({ fromMs, toMs })),
      parts,
      about,
    );
  for (const [at, part] of parts.entries()) {
    const row = level[at] as ReportRow;
    const { count, sum, min, max } = sumsOf(story, part);
    const gapsMs = outages.map((one) => overlapMs(one, part)).filter((ms) => ms > 0);
    const gapMs = gapsMs.reduce((all, ms) => all + ms, 0);
    assert.deepEqual([row.count, row.gaps, row.gapMs], [count, gapsMs.length, gapMs], about);
    assert.deepEqual([row.min, row.max], count > 0 ? [min, max] : [undefined, undefined], about);
    if (count > 0) assertNear(row.mean, sum / count, `the mean of ${about}`);
    const area = sumOverPauses(story, part, (from, to) =>
      to.timeMs - from.timeMs > stepMs ? 0 : from.level,
    );
    const coveredMs = part.toMs - part.fromMs - gapMs;
    if (count > 0 && coveredMs > 0)
      assertNear(row.timeWeightedMean, area / coveredMs, `the mean over time of ${about}`);
    const used = sumOverPauses(
      story,
      part,
      (from, to) => (to.energy - from.energy) / (to.timeMs - from.timeMs),
    );
    assertNear(energy[at]?.consumption, used, `the consumption of ${about}`);
    assertNear(periods[at]?.amount, used, `the amount of ${about}`);
    const isInOutage = outages.some(({ fromMs, toMs }) => fromMs <= part.fromMs && toMs > part.toMs);
    if (isInOutage) assert.match(energy[at]?.remarks ?? "", /estimated/, about);
  }
}

async function checkChart(story: Story): Promise<void> {
  const { world, gateway, random, stepMs, outages } = story;
  const span = drawSpan(story, random);
  const about = JSON.stringify(span);
  const parts = await world.settle(
    readParts({ ...span, hasFixedStart: true, hasFixedEnd: true }, (resolution, asked) =>
      gateway.readHistory({ ...asked, device: DEVICE, metric: "level", resolution, limit: 10_000 }),
    ),
  );
  const { count, min, max, value } = merged(parts.flatMap(({ points }) => points));
  const wanted = sumsOf(story, span);
  assert.deepEqual([count, min, max], [wanted.count, wanted.min, wanted.max], about);
  if (count < 4) return;
  assertNear(value, wanted.sum / count, `the mean of ${about}`);
  const columns = columnsOf(parts, (span.toMs - span.fromMs) / 730);
  // An hour stands for all of its time, so an outage shows only beyond the hours at its ends.
  const edgeMs = span.toMs - span.fromMs > 4 * DAY_MS ? HOUR_MS : MINUTE_MS;
  for (const { fromMs, toMs } of outages)
    for (let timeMs = fromMs + edgeMs; timeMs < toMs - 2 * edgeMs; timeMs += stepMs)
      assert.deepEqual(pointedIn(columns, timeMs, 0), {}, `${about} has a value at ${timeMs}`);
  for (const [at, timeMs] of columns[0].entries()) {
    if (columns[1][at] !== null) continue;
    const drawn = { fromMs: columns[0][at - 1] as number, toMs: columns[0][at + 1] as number };
    assert.ok(
      outages.some((one) => overlapMs(one, drawn) > 0),
      `${about} has a false gap at ${timeMs}`,
    );
  }
}

function checkExport(story: Story): void {
  const { world, random, zone } = story;
  const span = drawSpan(story, random);
  for (const resolution of ["raw", "minute", "hour", "day", "month"] as const) {
    const about = `${resolution} of ${JSON.stringify(span)}`;
    const { points } = exportPoints(
      world.state,
      { ...span, device: DEVICE, metric: "level" },
      resolution,
      zone,
    );
    const rowOf = ({ timeMs }: { readonly timeMs: number }): number | string => {
      if (resolution === "raw") return timeMs;
      if (resolution === "minute" || resolution === "hour")
        return Math.floor(timeMs / (resolution === "hour" ? HOUR_MS : MINUTE_MS));
      const day = Temporal.Instant.fromEpochMilliseconds(timeMs).toZonedDateTimeISO(zone).toPlainDate();
      return String(resolution === "day" ? day : day.toPlainYearMonth());
    };
    const within = story.sent.filter(({ timeMs }) => timeMs >= span.fromMs && timeMs < span.toMs);
    assert.deepEqual(
      points.map((point) => [
        rowOf(point),
        { count: point.count, sum: point.sum, min: point.min, max: point.max },
      ]),
      [...Map.groupBy(within, rowOf)].map(([row, sent]) => [row, sumsOf({ ...story, sent }, span)]),
      about,
    );
  }
}

test.each(seedsByTier({ short: [102, 159], hunt: 60 }))(
  "reports, exports and charts equal a plain sum over the sent readings, with seed %i",
  async (seed) => {
    const story = await play(seed);
    for (let count = 0; count < QUERIES; count += 1) {
      await checkReport(story);
      await checkChart(story);
    }
    await story.world.settle(story.gateway.close());
    for (let count = 0; count < QUERIES; count += 1) checkExport(story);
  },
);
