/**
 * Calculates a meter's consumption. The increases come from its whole history, and each point in time divides
 * them in one way. So a period has the same amount in every query, and periods add up.
 */

import { listInSteps, mapInSteps, type Steps } from "../../../core/steps.ts";
import { nameOfZone } from "../../../core/time-zone.ts";
import { firstIndex } from "../../../io/first-index.ts";
import {
  type Consumption,
  type ConsumptionPeriod,
  type ConsumptionQuery,
  DOUBTS_MAX,
  type Doubt,
  type Period,
} from "../../../model/service/consumption.ts";
import type { MetricSummary } from "../../../model/service/devices.ts";
import { type Summaries, SummaryReader } from "../../../store/history/summaries.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { importFactsOf } from "./imported-amounts.ts";
import { increasesOf } from "./increases.ts";
import { type MeterFacts, MeterHistory } from "./meter-history.ts";
import type { Increase } from "./pace.ts";
import { eachPeriod, startOf } from "./periods.ts";
import { samplesOf } from "./samples.ts";

/** Readings that are further apart than this have a gap between them. */
const GAP_MS = 20 * 60_000;
/** A period is estimated if a gap at its edge has more than this share of its amount. */
const ESTIMATED_SHARE = 0.01;
/** Differences of doubles have noise in their last digits. */
const DIGITS = 9;

/** The start or the end of a period. */
interface Edge {
  /** What the finer history moves from after this time to before it. */
  readonly shift: number;
  /** The amount of the gap in the readings around this time, which may belong to either side. */
  readonly inGap: number;
}

export function consumptionOf(
  { history, state, clock, timeZone }: Pick<GatewayHost, "history" | "state" | "clock" | "timeZone">,
  query: ConsumptionQuery,
  described: MetricSummary,
  facts: Partial<MeterFacts> = {},
): Steps<Consumption> {
  const nowMs = clock.wallMs();
  const reader = new SummaryReader(history, state, { ...query, nowMs });
  return consumptionIn({ reader, timeZone, nowMs }, query, described, facts);
}

/** Works on any store of roll-ups, such as a fleet server's. */
export function* consumptionIn(
  {
    reader,
    timeZone,
    nowMs,
  }: { readonly reader: Summaries; readonly timeZone: string | undefined; readonly nowMs: number },
  query: ConsumptionQuery,
  described: MetricSummary,
  { resetsMs = [], corrections: all = [] }: Partial<MeterFacts>,
): Steps<Consumption> {
  const { device, metric, by = "day" } = query;
  const spans = yield* listInSteps(eachPeriod(timeZone, query, nowMs));
  const dayStartOf = (timeMs: number): number => startOf(timeZone, "day", timeMs);
  const { kind, wrapsAt } = described;
  const { missing, fallsMs } = importFactsOf(all);
  const corrections = all.filter((one) => one.kind !== "imported");
  const facts = { isCounter: kind === "counter", wrapsAt, resetsMs, corrections, fallsMs, dayStartOf };
  const meter = new MeterHistory(reader, facts);
  yield* meter.read();
  const increases = yield* increasesOf(yield* samplesOf(meter.parts, facts), described, dayStartOf);
  const [fromMs, toMs] = [spans[0]?.fromMs ?? 0, spans.at(-1)?.toMs ?? 0];
  const edges: Edge[] = [];
  for (const ms of [fromMs, ...spans.map((span) => span.toMs)])
    edges.push(yield* edgeAt(ms, increases, meter));
  const periods = yield* mapInSteps(spans.entries(), ([at, span]): ConsumptionPeriod => {
    const period = periodOf(span, increases, edges[at] as Edge, edges[at + 1] as Edge);
    const isCorrected = corrections.some((one) => one.fromMs < span.toMs && one.toMs >= span.fromMs);
    const isIncomplete =
      period.amount !== undefined && missing.some((one) => one.fromMs < span.toMs && one.toMs > span.fromMs);
    return { ...period, ...(isIncomplete && { isIncomplete }), ...(isCorrected && { isCorrected }) };
  });
  yield;
  const total = rounded(periods.reduce((sum, { amount = 0 }) => sum + amount, 0));
  const doubts = within(increases, fromMs, toMs).flatMap(doubtsOf).slice(-DOUBTS_MAX);
  const zone = nameOfZone(timeZone);
  return {
    device,
    metric,
    unit: described.unit,
    by,
    timeZone: zone,
    total,
    periods,
    ...(doubts.length > 0 && { doubts }),
  };
}

function periodOf(span: Period, increases: readonly Increase[], start: Edge, end: Edge): ConsumptionPeriod {
  const { fromMs, toMs } = span;
  const [firstMs, lastMs] = [increases[0]?.fromMs ?? 0, increases.at(-1)?.toMs ?? 0];
  if (lastMs <= fromMs || firstMs >= toMs) return span;
  const touching = within(increases, fromMs, toMs);
  const own = touching.filter((one) => shareOf(one, fromMs, toMs) > 0);
  const amount = amountOf(own, fromMs, toMs) + end.shift - start.shift;
  const resets = touching.filter((one) => one.isReset && one.toMs < toMs).length;
  const glitches = own.filter(
    ({ glitch }) => glitch && glitch.timeMs >= fromMs && glitch.timeMs < toMs,
  ).length;
  const isIncomplete = firstMs > fromMs || lastMs < toMs || own.some(({ isUnknown }) => isUnknown);
  return {
    ...span,
    amount: rounded(amount),
    ...(start.inGap + end.inGap > ESTIMATED_SHARE * Math.abs(amount) && { isEstimated: true }),
    ...(isIncomplete && { isIncomplete }),
    ...(own.some(({ isUncertain }) => isUncertain) && { isUncertain: true }),
    ...(resets > 0 && { resets }),
    ...(glitches > 0 && { glitches }),
  };
}

function* edgeAt(timeMs: number, increases: readonly Increase[], meter: MeterHistory): Steps<Edge> {
  const gapOf = (one: Pick<Increase, "fromMs" | "toMs" | "amount">): number =>
    one.fromMs < timeMs && one.toMs > timeMs && one.toMs - one.fromMs > GAP_MS ? Math.abs(one.amount) : 0;
  const spanning = within(increases, timeMs, timeMs).at(-1);
  const around = spanning && (yield* meter.readingsAround(timeMs));
  const coarse = { shift: 0, inGap: spanning ? gapOf(spanning) : 0 };
  if (around === undefined) return coarse;
  const { start, before, after, end } = around;
  const near = within(increases, start.timeMs, end.timeMs).filter(({ toMs }) => toMs > start.timeMs);
  const counted = amountOf(near, start.timeMs, end.timeMs);
  // The finer readings count only where nothing was left out.
  const isPlain = near[0]?.fromMs === start.timeMs && near.at(-1)?.toMs === end.timeMs;
  if (!isPlain || Math.abs(counted - (end.value - start.value)) > 1e-6 * Math.abs(counted)) return coarse;
  const step = { fromMs: before.timeMs, toMs: after.timeMs, amount: after.value - before.value };
  const sinceStart = before.value - start.value + step.amount * shareOf(step, before.timeMs, timeMs);
  return { shift: sinceStart - amountOf(near, start.timeMs, timeMs), inGap: gapOf(step) };
}

/** Returns the increases that begin before a range's end, and do not end before its start. */
function within(increases: readonly Increase[], fromMs: number, toMs: number): readonly Increase[] {
  return increases.slice(
    firstIndex(increases, (one) => one.toMs >= fromMs),
    firstIndex(increases, (one) => one.fromMs >= toMs),
  );
}

function amountOf(increases: readonly Increase[], fromMs: number, toMs: number): number {
  return increases.reduce((sum, one) => sum + shareOf(one, fromMs, toMs) * one.amount, 0);
}

function shareOf(one: Pick<Increase, "fromMs" | "toMs">, fromMs: number, toMs: number): number {
  if (one.toMs === one.fromMs) return Number(one.fromMs >= fromMs && one.fromMs < toMs);
  return Math.max(0, Math.min(one.toMs, toMs) - Math.max(one.fromMs, fromMs)) / (one.toMs - one.fromMs);
}

function doubtsOf({ glitch, jump, end, isUncertain, isReset, isUnknown }: Increase): Doubt[] {
  const isDoubtfulReset = isReset && (isUnknown || isUncertain) && end.restart === undefined;
  const verdict = jump ?? (isDoubtfulReset ? "restart" : glitch && "left out");
  const { timeMs, value } = (verdict === "left out" && glitch) || end;
  return verdict ? [{ timeMs: Math.round(timeMs), value, verdict }] : [];
}

function rounded(amount: number): number {
  return Number(Number(amount.toFixed(DIGITS)).toPrecision(DIGITS)) || 0;
}
