/**
 * Turns the parts of a meter's history into readings, with the device's resets and the operators'
 * corrections. A roll-up's lowest, highest and last values stand in for its readings.
 */

import { STEP_ITEMS, type Steps } from "../../../core/steps.ts";
import { firstIndex } from "../../../io/first-index.ts";
import type { Summary } from "../../../store/history/summaries.ts";
import { firstMsOf, lastOf, type MeterFacts, RESET_SLACK_MS } from "./meter-history.ts";
import { HOUR_MS, type Sample } from "./pace.ts";

/** An hour with fewer than this share of a neighbour's readings has had an outage. */
const SPARSE_SHARE = 0.8;

interface Facts extends MeterFacts {
  readonly wrapsAt: number | undefined;
  readonly dayStartOf: (timeMs: number) => number;
}

export function* samplesOf(parts: readonly Summary[], facts: Facts): Steps<readonly Sample[]> {
  const { isCounter, resetsMs, corrections } = facts;
  const spans = corrections.filter(({ kind }) => kind !== "replaced");
  const excluding = (fromMs: number, toMs: number) =>
    spans.filter((one) => one.fromMs <= toMs && one.toMs >= fromMs);
  const samples: Sample[] = [];
  let nextReset = 0;
  for (const [at, whole] of parts.entries()) {
    if (at % STEP_ITEMS === 0) yield;
    const { fromMs, lastMs, last } = whole;
    const wrong = excluding(fromMs, lastMs).map(({ original }) => original);
    // Without the excluded values, nobody knows whether the lowest and the highest are among them.
    const part = wrong.includes(undefined) ? { ...whole, count: 1, min: last, max: last, sum: last } : whole;
    if (part.count === 1 && excluding(lastMs, lastMs).length > 0) continue;
    const next = parts[at + 1];
    const untilMs = lastMs + Math.min(RESET_SLACK_MS, next ? (firstMsOf(next) - lastMs) / 2 : RESET_SLACK_MS);
    const resets = resetsMs.slice(
      nextReset,
      firstIndex(resetsMs, (ms) => ms > untilMs),
    );
    nextReset += resets.length;
    const own =
      resets.length > 0
        ? standInsAtResets(part, resets, followsOutage(parts, at))
        : standInsFor(part, samples.at(-1), facts);
    // An hour with an outage may have had its first reading at any time.
    const isSparse =
      part.resolution === "hour" &&
      part.count < SPARSE_SHARE * Math.max(parts[at - 1]?.count ?? 0, next?.count ?? 0);
    const isRising =
      resets.length === 0 && own.length === 2 && part.min >= (samples.at(-1)?.value ?? Number.NaN);
    for (const sample of own.slice(isSparse && isRising ? 1 : 0)) {
      const isExcluded = wrong.includes(sample.value) && sample.restart === undefined;
      // A counter cannot be negative. Some devices send -1 when they cannot read theirs.
      if (!isExcluded && !(isCounter && sample.value < 0)) samples.push(sample);
    }
  }
  for (const [at, { timeMs, value }] of spans.entries()) {
    const isOverruled = spans.slice(at + 1).some((one) => one.fromMs <= timeMs && one.toMs >= timeMs);
    if (value !== undefined && !isOverruled) enter(samples, { timeMs, value, isEntered: true }, resetsMs);
  }
  for (const { kind, timeMs } of corrections) if (kind === "replaced") markReplacement(samples, timeMs);
  for (const timeMs of facts.fallsMs ?? []) markImportedFall(samples, timeMs);
  return samples;
}

/** Returns the readings that a roll-up is known to have had, at the times when it most likely had them. */
function standInsFor(
  summary: Summary,
  previous: Sample | undefined,
  { isCounter, wrapsAt, dayStartOf }: Facts,
): readonly Sample[] {
  const { fromMs, lastMs, count, min, max, last } = summary;
  const [newest, before, firstMs] = [lastOf(summary), previous?.value, firstMsOf(summary)];
  if (count === 1) return [newest];
  const at = (timeMs: number, value: number): Sample => ({ timeMs, value });
  if (max === last && (isCounter || min >= (before ?? min))) return [at(firstMs, min), newest];
  if (!isCounter) return min === last && max <= (before ?? max) ? [at(firstMs, max), newest] : [newest];
  const middleMs = (firstMs + lastMs) / 2;
  // If the highest value is a spike, the roll-up may have begun with it.
  const lowestMs = max - last > last - min ? middleMs : firstMs;
  if (last >= (before ?? max)) return [at(lowestMs, min), at(middleMs, max), newest];
  const midnightMs = dayStartOf(lastMs);
  const hasWrapped = wrapsAt !== undefined && Math.abs(wrapsAt - max) <= last - min;
  const mayBeDaily =
    !hasWrapped &&
    midnightMs >= fromMs &&
    min <= last - min &&
    (midnightMs > fromMs || max - (before ?? max) <= (last - min) / 2);
  const fallMs = mayBeDaily ? midnightMs : middleMs;
  return [at(Math.max(fallMs - 1, previous?.timeMs ?? 0), max), at(fallMs, min), newest];
}

/** Nobody knows what a total has counted between the start of an outage and a reset during it. */
function followsOutage(parts: readonly Summary[], at: number): boolean {
  const [earlier, previous, part] = [parts[at - 2], parts[at - 1], parts[at] as Summary];
  if (earlier === undefined || previous === undefined) return false;
  const usualMs = (previous.lastMs - earlier.lastMs) / previous.count;
  return part.lastMs - previous.lastMs - part.count * usualMs > Math.max(HOUR_MS / 4, usualMs);
}

function standInsAtResets(
  summary: Summary,
  resetsMs: readonly number[],
  isAfterOutage: boolean,
): readonly Sample[] {
  const { lastMs, count, min, max, sum, last } = summary;
  // Some meters begin again with every reading.
  if (resetsMs.length >= count)
    return [
      { ...lastOf(summary), restart: { amount: sum, isUnknown: isAfterOutage || resetsMs.length > count } },
    ];
  const firstMs = firstMsOf(summary);
  const timeMs = Math.min(Math.max(resetsMs[0] as number, firstMs), lastMs);
  const hasEarlier = timeMs - firstMs > (lastMs - firstMs) / count / 2;
  const isUnknown = isAfterOutage || resetsMs.length > 1 || (hasEarlier && (max === last || min < 0));
  // Unless the total has only risen, its first value after the reset is unknown.
  if (!hasEarlier && max > last) return [{ ...lastOf(summary), restart: { amount: last, isUnknown } }];
  const earlier = hasEarlier && max > last ? [{ timeMs: timeMs - 1, value: max }] : [];
  return [...earlier, { timeMs, value: min, restart: { amount: min, isUnknown } }, lastOf(summary)];
}

/** Inserts an operator's reading. It takes over the resets before it from the next reading. */
function enter(samples: Sample[], entered: Sample, resetsMs: readonly number[]): void {
  const at = firstIndex(samples, ({ timeMs }) => timeMs > entered.timeMs);
  const [previous, next] = [samples[at - 1], samples[at]];
  const hasReset = (from: Sample | undefined, to: Sample): boolean =>
    resetsMs.some((ms) => ms - RESET_SLACK_MS > (from?.timeMs ?? ms) && ms - RESET_SLACK_MS <= to.timeMs);
  if (next?.restart !== undefined && !hasReset(entered, next))
    samples[at] = { timeMs: next.timeMs, value: next.value };
  samples.splice(
    at,
    0,
    hasReset(previous, entered) ? { ...entered, restart: { amount: entered.value } } : entered,
  );
}

/** Nobody notes the exact time of a replacement, so it is the largest step within an hour of it. */
function markReplacement(samples: Sample[], timeMs: number): void {
  const stepTo = (at: number): number => Math.abs((samples[at]?.value ?? 0) - (samples[at - 1]?.value ?? 0));
  let largest = Math.max(
    1,
    firstIndex(samples, (one) => one.timeMs >= timeMs - HOUR_MS),
  );
  for (
    let at = largest;
    at < samples.length && (samples[at - 1] as Sample).timeMs <= timeMs + HOUR_MS;
    at += 1
  )
    if (stepTo(at) > stepTo(largest)) largest = at;
  const first = samples[largest];
  if (first !== undefined) samples[largest] = { ...first, restart: { amount: 0, isUnknown: true } };
}

/** Where only roll-ups are left, the times are not exact, so it is the nearest fall within an hour. */
function markImportedFall(samples: Sample[], timeMs: number): void {
  const from = firstIndex(samples, (one) => one.timeMs >= timeMs - HOUR_MS);
  const end = firstIndex(samples, (one) => one.timeMs > timeMs + HOUR_MS);
  const [nearest] = samples
    .slice(from, end)
    .filter(({ value }, at) => value < (samples[from + at - 1]?.value ?? value))
    .sort((a, b) => Math.abs(a.timeMs - timeMs) - Math.abs(b.timeMs - timeMs));
  if (nearest !== undefined) samples[samples.indexOf(nearest, from)] = { ...nearest, restart: { amount: 0 } };
}
