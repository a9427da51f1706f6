/** Calculates a meter's consumption: it reads the history, and divides the increases among the periods. */
import { nameOfZone } from "../../../core/time-zone.ts";
import type { MetricSummary } from "../devices/types.ts";
import type { GatewayHost } from "../feature.ts";
import { type Increase, increasesOf } from "./increases.ts";
import { periodsOf, startOf } from "./periods.ts";
import { readSamples } from "./samples.ts";
import type { Consumption, ConsumptionPeriod, ConsumptionQuery, Period } from "./types.ts";

/** Readings that are further apart than this have a gap between them. */
const GAP_MS = 20 * 60_000;
/** A period is estimated if a gap at its edge has more than this share of its amount. */
const ESTIMATED_SHARE = 0.01;
/** Differences of doubles have noise in their last digits. */
const DIGITS = 9;

export function consumptionOf(
  { history, state, clock, timeZone }: Pick<GatewayHost, "history" | "state" | "clock" | "timeZone">,
  query: ConsumptionQuery,
  described: MetricSummary,
): Consumption {
  const { device, metric, by = "day" } = query;
  const nowMs = clock.wallMs();
  const spans = periodsOf(timeZone, query, nowMs);
  const dayStartOf = (timeMs: number): number => startOf(timeZone, "day", timeMs);
  const increases = increasesOf(described, dayStartOf);
  const boundariesMs = [...spans.map(({ fromMs }) => fromMs), spans.at(-1)?.toMs ?? 0];
  const isCounter = described.kind === "counter";
  readSamples({ history, state, device, metric, nowMs, isCounter, boundariesMs, dayStartOf }, increases);
  const periods = divided(increases.finish(), spans);
  const total = rounded(periods.reduce((sum, { amount = 0 }) => sum + amount, 0));
  return { device, metric, unit: described.unit, by, timeZone: nameOfZone(timeZone), total, periods };
}

function divided(increases: readonly Increase[], spans: readonly Period[]): readonly ConsumptionPeriod[] {
  const [firstMs, lastMs] = [increases[0]?.fromMs ?? 0, increases.at(-1)?.toMs ?? 0];
  const glitchesMs = increases.flatMap(({ glitchMs }) => glitchMs ?? []);
  let next = 0;
  return spans.map((span) => {
    const { fromMs, toMs } = span;
    if (lastMs <= fromMs || firstMs >= toMs) return span;
    let [amount, doubtful, resets, isIncomplete] = [0, 0, 0, firstMs > fromMs || lastMs < toMs];
    while ((increases[next]?.toMs ?? fromMs) < fromMs) next += 1;
    for (let at = next; (increases[at]?.fromMs ?? toMs) < toMs; at += 1) {
      const one = increases[at] as Increase;
      const lengthMs = one.toMs - one.fromMs;
      const share = lengthMs > 0 ? (Math.min(one.toMs, toMs) - Math.max(one.fromMs, fromMs)) / lengthMs : 1;
      amount += share * one.amount;
      if (share > 0 && share < 1 && lengthMs > GAP_MS) doubtful += Math.abs(one.amount);
      if (share > 0 && one.isUnknown) isIncomplete = true;
      if (one.isReset && one.toMs < toMs) resets += 1;
    }
    const glitches = glitchesMs.filter((timeMs) => timeMs >= fromMs && timeMs < toMs).length;
    return {
      ...span,
      amount: rounded(amount),
      ...(doubtful > ESTIMATED_SHARE * Math.abs(amount) && { isEstimated: true }),
      ...(isIncomplete && { isIncomplete }),
      ...(resets > 0 && { resets }),
      ...(glitches > 0 && { glitches }),
    };
  });
}

function rounded(amount: number): number {
  return Number(amount.toPrecision(DIGITS));
}
