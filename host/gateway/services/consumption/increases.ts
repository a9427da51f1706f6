/** Turns all readings of a meter into the amounts that it counted between them. */
import { mapInSteps, STEP_ITEMS, type Steps } from "../../../core/steps.ts";
import type { MetricMeaning } from "../../../model/device-model.ts";
import { counterIncreases, FAULT_CHANGES_MAX } from "./counter.ts";
import {
  DAY_MS,
  FAR_OFF,
  HOUR_MS,
  type Increase,
  increaseBetween,
  Pace,
  type Sample,
  UNLIKELY,
} from "./pace.ts";

/** A step is a jump if it is this many times the meter's ordinary peak. One from 0 is suspect sooner. */
const JUMP_FACTOR = 10;
const FROM_ZERO_FACTOR = 2;
/** A lone step of this many times that peak is no consumption. */
const IMPOSSIBLE = 1000;
/** A step of this many times the usual amount is never ordinary. */
const ORDINARY_MAX = 10_000;
/** Fewer steps than this say little about what is ordinary. */
const FEW_STEPS = 10;

/**
 * Returns the increases, oldest first. Together they span the time from the first reading to the last.
 * `dayStartOf` returns the local midnight at or before a time.
 */
export function* increasesOf(
  samples: readonly Sample[],
  { kind, wrapsAt }: MetricMeaning,
  dayStartOf: (timeMs: number) => number,
): Steps<readonly Increase[]> {
  const pace = yield* Pace.of(samples, kind === "total");
  const parts: (readonly Increase[])[] = [];
  for (let [from, at] = [0, 1]; at <= samples.length; at += 1) {
    const next = samples[at];
    if (next !== undefined && next.restart === undefined) continue;
    const cycle = samples.slice(from, at);
    parts.push(
      kind === "total"
        ? yield* totalIncreases(cycle, pace)
        : yield* counterIncreases(cycle, { pace, wrapsAt, dayStartOf }),
    );
    if (next !== undefined)
      parts.push([{ ...increaseBetween(cycle.at(-1) as Sample, next), ...next.restart, isReset: true }]);
    from = at;
    yield;
  }
  const increases = parts.flat();
  yield* markJumps(increases, pace);
  markZerosAfterDoubt(increases);
  markLastZeros(increases, pace);
  return increases;
}

/** A total may fall, so every difference counts, unless the total leaves its course and returns to it. */
function* totalIncreases(samples: readonly Sample[], pace: Pace): Steps<readonly Increase[]> {
  const all: Increase[] = [];
  for (let at = 1; at < samples.length; at += 1) {
    if (at % STEP_ITEMS === 0) yield;
    const [last, sample] = [samples[at - 1] as Sample, samples[at] as Sample];
    const back = returnOf(samples, at, pace);
    at = back ?? at;
    const increase = increaseBetween(last, samples[at] as Sample);
    // If it counted on while it was off its course, the return must agree with that count.
    const before = samples[at - 1] as Sample;
    const hasCounted = before.value !== sample.value && pace.factorBetween(sample, before) < UNLIKELY;
    const isUncertain =
      (hasCounted && pace.factorOf(increase.amount - (before.value - sample.value), 0) >= UNLIKELY) ||
      (sample.value !== 0 && increase.toMs - sample.timeMs > DAY_MS) ||
      pace.factorBetween(last, increase.end) >= UNLIKELY;
    all.push(back === undefined ? increase : { ...increase, glitch: sample, isUncertain });
  }
  return all;
}

/** Returns the index of the sample with which a total is back, if the one at `from` is off its course. */
function returnOf(samples: readonly Sample[], from: number, pace: Pace): number | undefined {
  const [last, off] = [samples[from - 1] as Sample, samples[from] as Sample];
  const isFarOff = pace.factorBetween(last, off) >= FAR_OFF;
  if (last.value === 0 || !(isFarOff || off.value === 0)) return undefined;
  for (let [at, changes] = [from + 1, 0]; at < samples.length && changes < FAULT_CHANGES_MAX; at += 1) {
    const [before, sample] = [samples[at - 1] as Sample, samples[at] as Sample];
    if (before.isEntered) break;
    if (sample.value === before.value) continue;
    const step = Math.min(Math.abs(off.value - last.value), Math.abs(sample.value - before.value));
    if (Math.abs(sample.value - last.value) <= step / 10 && pace.factorBetween(last, sample) < FAR_OFF)
      return at;
    if (!isFarOff) break;
    changes += 1;
  }
  return undefined;
}

/**
 * Marks lasting increases that are far larger than the meter's usual ones. The cause may be a burst pipe or a
 * replaced meter, so such an increase is counted unless it is impossible.
 */
function* markJumps(increases: Increase[], pace: Pace): Steps<void> {
  const sizes = yield* mapInSteps(increases, ({ amount, fromMs, toMs }) =>
    pace.factorOf(amount, toMs - fromMs),
  );
  const steps = sizes.filter((size) => size > 0).length;
  const [peak, firstAt] = [yield* ordinaryPeakOf(sizes), sizes.findIndex((size) => size > 0)];
  let [lastAt, markedTo] = [-1, -1];
  for (const [at, size] of sizes.entries()) {
    if (at % STEP_ITEMS === 0) yield;
    const jump = increases[at] as Increase;
    const isFromZero = jump.amount === jump.end.value;
    const least =
      steps < FEW_STEPS ? FAR_OFF : Math.max(UNLIKELY, (isFromZero ? FROM_ZERO_FACTOR : JUMP_FACTOR) * peak);
    const followsJump = jump.fromMs - (increases[lastAt]?.toMs ?? Number.NEGATIVE_INFINITY) < DAY_MS;
    if (size < least || jump.end.isEntered) {
      // A reset hides whether the meter would have come back from the jump, and may itself be that return.
      if (jump.isReset && followsJump && markedTo === lastAt) {
        markUncertain(increases, lastAt + 1, at + 1);
        markedTo = at;
      }
      continue;
    }
    // A device may send 0 until it has read its meter.
    const isFirst = isFromZero && at === firstAt;
    const isLone = size >= FAR_OFF * Math.max(sizes[at - 1] ?? 0, sizes[at + 1] ?? 0);
    const isLeftOut =
      (isLone || size >= ORDINARY_MAX * peak) && size >= (isFirst ? FAR_OFF : IMPOSSIBLE) * peak;
    increases[at] =
      isLeftOut && isFirst
        ? { ...jump, amount: 0, isUnknown: true, glitch: { timeMs: jump.fromMs, value: 0 } }
        : {
            ...jump,
            amount: isLeftOut ? 0 : jump.amount,
            isUncertain: true,
            jump: isLeftOut ? "jump left out" : "jump counted",
          };
    if (isFromZero) markZerosBefore(increases, at);
    // The readings between two jumps may be as wrong as they are.
    if (followsJump) markUncertain(increases, markedTo + 1, at);
    [lastAt, markedTo] = [at, at];
  }
}

function markUncertain(increases: Increase[], from: number, end: number): void {
  for (let at = from; at < end; at += 1)
    increases[at] = { ...(increases[at] as Increase), isUncertain: true };
}

/**
 * Returns the size that a meter's steps reach in ordinary use, such as a washing machine's beside its
 * standby. Such steps have come several times with a like one just after them, or very often.
 */
function* ordinaryPeakOf(sizes: readonly number[]): Steps<number> {
  const possible = yield* mapInSteps(sizes, (size) => (size < ORDINARY_MAX ? size : 0));
  const lasting = possible.map((size, at) =>
    Math.min(size, Math.max(possible[at + 1] ?? 0, possible[at + 2] ?? 0)),
  );
  const largest = (all: readonly number[], skipped: number): number =>
    Float64Array.from(all)
      .sort()
      .at(-1 - skipped) ?? 0;
  const rare = Math.floor(sizes.length / 2000);
  yield;
  const lastingPeak = largest(lasting, 3 + rare);
  yield;
  return Math.max(1, lastingPeak, largest(possible, 2 * FEW_STEPS + 10 * rare));
}

/** If a fall to 0 is in doubt, so are the zeros after it, and the step that leaves them. */
function markZerosAfterDoubt(increases: Increase[]): void {
  let isInDoubt = false;
  for (const [at, { isReset, isUncertain, end }] of increases.entries()) {
    if (isInDoubt) markUncertain(increases, at, at + 1);
    isInDoubt = end.value === 0 && (isInDoubt || (isReset === true && isUncertain === true));
  }
}

/** A meter that has fallen to 0 from far above, and has not counted since, may only be asleep. */
function markLastZeros(increases: Increase[], pace: Pace): void {
  const at = increases.findLastIndex(({ end }) => end.value !== 0);
  const isDeclared = increases[at + 1]?.end.restart !== undefined;
  if (!isDeclared && pace.factorOf(increases[at]?.end.value ?? 0, HOUR_MS) >= FAR_OFF)
    markZerosBefore(increases, increases.length);
}

function markZerosBefore(increases: Increase[], end: number): void {
  for (let at = end - 1; increases[at]?.end.value === 0; at -= 1)
    increases[at] = { ...(increases[at] as Increase), isUnknown: true };
}
