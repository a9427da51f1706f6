/**
 * Explains each fall of a counter. Its last accepted reading is its *mark*.
 *
 *   a dip      The counter jumps back to the mark, or only jitters. The low readings are left out.
 *   a spike    It continues from where it was before a jump. The high readings are left out.
 *   a restart  It was reset or replaced, or has wrapped. It counts from 0 or from its new value.
 *
 * The true readings between two spikes look like a dip, and those between two dips like a spike. So where
 * both fit, the shorter one is taken. If that was wrong, the next fall leaves out the whole stretch.
 */

import { STEP_ITEMS, type Steps } from "../../../core/steps.ts";
import { firstIndex } from "../../../io/first-index.ts";
import {
  DAY_MS,
  FAR_OFF,
  HOUR_MS,
  type Increase,
  increaseBetween,
  type Pace,
  type Sample,
  UNLIKELY,
} from "./pace.ts";

/** A counter that has fallen below this share of its mark has fallen far. Home Assistant uses the same. */
const FAR_SHARE = 0.9;
const NEAR_ZERO_SHARE = 0.1;
/** A step that covers this share of a fall is a jump, and not consumption. */
const JUMP_SHARE = 0.8;
/** The end of a fault is searched among this many changes of the value. A longer one is a restart. */
export const FAULT_CHANGES_MAX = 500;
/** So is one with changes in more hours than this. Unlike the changes, the hours stay as readings expire. */
const FAULT_HOURS_MAX = 24;
/** A counter that began at 0 so recently may be one that is reset regularly, such as today's energy. */
const REGULAR_MS = 2 * DAY_MS;

export interface CounterFacts {
  readonly pace: Pace;
  readonly wrapsAt: number | undefined;
  /** Returns the local midnight at or before a time. */
  readonly dayStartOf: (timeMs: number) => number;
}

/** A way to leave readings out. `index` is that of the sample after a dip, or of the mark before a spike. */
interface Fault {
  readonly index: number;
  readonly lengthMs: number;
  readonly isJump: boolean;
  readonly isUncertain: boolean;
}

export function counterIncreases(
  samples: readonly Sample[],
  facts: CounterFacts,
): Steps<readonly Increase[]> {
  return new Counter(samples, facts).run();
}

class Counter {
  readonly #samples: readonly Sample[];
  readonly #facts: CounterFacts;
  readonly #all: Increase[] = [];
  /** The accepted readings since the last restart. Each but the first has one of the last increases. */
  #marks: Sample[];
  /** What has been left out since the mark. */
  #glitch: Sample | undefined;
  #isUncertain = false;
  #uncertainUntilMs = Number.NEGATIVE_INFINITY;

  constructor(samples: readonly Sample[], facts: CounterFacts) {
    this.#samples = samples;
    this.#facts = facts;
    this.#marks = samples.slice(0, 1);
  }

  *run(): Steps<readonly Increase[]> {
    for (let at = 1; at < this.#samples.length;) {
      const sample = this.#samples[at] as Sample;
      if (at % STEP_ITEMS === 0 || sample.value < this.#mark.value) yield;
      if (sample.value < this.#mark.value) at = this.#explainFall(at);
      else {
        this.#accept(increaseBetween(this.#mark, sample));
        at += 1;
      }
    }
    return this.#all;
  }

  get #mark(): Sample {
    return this.#marks.at(-1) as Sample;
  }

  #accept(increase: Increase): void {
    const glitch = this.#glitch;
    const isUncertain = this.#isUncertain || increase.fromMs < this.#uncertainUntilMs;
    this.#all.push(glitch || isUncertain ? { ...increase, glitch, isUncertain } : increase);
    this.#marks.push(increase.end);
    this.#glitch = undefined;
    this.#isUncertain = false;
  }

  /** Returns the index of the next sample to take. */
  #explainFall(at: number): number {
    const [mark, low] = [this.#mark, this.#samples[at] as Sample];
    const [dip, spike] = [this.#findDip(at), this.#findSpike(low)];
    if (
      spike !== undefined &&
      (dip === undefined || (dip.isJump ? spike.lengthMs < dip.lengthMs : spike.isJump))
    ) {
      this.#dropSpike(spike);
      return at;
    }
    const next =
      dip?.isJump === false ? undefined : this.#dropSpikeAndDip(at, dip?.index ?? this.#samples.length);
    if (next !== undefined) return next;
    if (dip === undefined) {
      for (const increase of this.#restart(mark, low, at)) this.#accept(increase);
      this.#marks = [low];
      return at + 1;
    }
    this.#isUncertain ||= dip.isUncertain;
    if (dip.isJump) this.#glitch ??= low;
    // Jitter at the very end still shows that the meter was there.
    if (dip.index === this.#samples.length)
      this.#accept(
        increaseBetween(mark, { timeMs: (this.#samples.at(-1) as Sample).timeMs, value: mark.value }),
      );
    return dip.index;
  }

  #dropSpike({ index, isUncertain }: Pick<Fault, "index" | "isUncertain">): void {
    const dropped = this.#marks.splice(index + 1);
    const undone = this.#all.splice(-dropped.length);
    this.#glitch = dropped[0];
    this.#isUncertain ||= isUncertain || undone.some((one) => one.isUncertain);
  }

  /** A dip hides where a spike just before it ends. Returns the index of the sample after both. */
  #dropSpikeAndDip(from: number, end: number): number | undefined {
    const [{ pace }, marks, samples] = [this.#facts, this.#marks, this.#samples];
    const { timeMs } = samples[from] as Sample;
    for (let index = marks.length - 2; index >= Math.max(0, marks.length - FAULT_CHANGES_MAX); index -= 1) {
      const [before, first] = [marks[index] as Sample, marks[index + 1] as Sample];
      if (first.isEntered || timeMs - first.timeMs > DAY_MS) break;
      if (pace.factorBetween(before, first) < FAR_OFF) continue;
      for (let at = from + 1; at < Math.min(end, from + FAULT_CHANGES_MAX); at += 1) {
        const [last, back] = [samples[at - 1] as Sample, samples[at] as Sample];
        if (last.isEntered || back.timeMs - timeMs > DAY_MS) break;
        const isJumpBack =
          back.value >= before.value &&
          last.value < before.value &&
          pace.factorBetween(last, back) >= UNLIKELY;
        if (!isJumpBack || pace.factorBetween(before, back) >= UNLIKELY) continue;
        this.#dropSpike({ index, isUncertain: pace.factorOf(before.value - last.value, 0) < 4 * UNLIKELY });
        return at;
      }
    }
    return undefined;
  }

  #findDip(from: number): Fault | undefined {
    const { pace } = this.#facts;
    const [mark, low] = [this.#mark, this.#samples[from] as Sample];
    const depth = mark.value - low.value;
    const { index, highest, last, rises } = this.#searchReturn(from);
    const back = this.#samples[index];
    const lengthMs = (back ?? last).timeMs - low.timeMs;
    if (index < 0) return undefined;
    if (low.value >= FAR_SHARE * mark.value && pace.factorOf(depth, 0) < 1) {
      const hasClimbed = rises >= 3 && lengthMs >= HOUR_MS;
      return hasClimbed
        ? undefined
        : { index, lengthMs, isJump: false, isUncertain: lengthMs > DAY_MS && rises > 0 };
    }
    if (back === undefined) return undefined;
    const step = Math.min(back.value, mark.value) - highest;
    const factor = pace.factorOf(step, back.timeMs - last.timeMs);
    if (step < JUMP_SHARE * depth && factor < UNLIKELY) return undefined;
    // A new meter may pass the old value in a busy hour. One that returns is ahead by what it has counted.
    const hasCaughtUp =
      rises >= 3 && step < JUMP_SHARE * depth && back.value - mark.value < (highest - low.value) * JUMP_SHARE;
    const mayBeNew = rises > 0 && pace.factorOf(low.value, 0) < UNLIKELY && factor < FAR_OFF;
    if (hasCaughtUp && mayBeNew) return undefined;
    // A counter that is often reset can reach its old value in one step, such as that of a rain gauge.
    const mayBeReset =
      factor < FAR_OFF && (lengthMs > HOUR_MS || this.#isAtMidnight(low)) && this.#beganAtZero();
    if (!mayBeReset || (factor >= UNLIKELY && !mayBeNew))
      return { index, lengthMs, isJump: true, isUncertain: mayBeReset || (rises > 0 && lengthMs > DAY_MS) };
    if (factor >= UNLIKELY || !this.#isAtMidnight(low)) this.#uncertainUntilMs = back.timeMs;
    return undefined;
  }

  /** `index` is that of the first sample near the mark again. It is -1 if the search was given up. */
  #searchReturn(from: number) {
    const [mark, low] = [this.#mark, this.#samples[from] as Sample];
    const near = low.value + FAR_SHARE * (mark.value - low.value);
    const isFromZero = this.#facts.pace.factorOf(low.value, 0) < UNLIKELY;
    const found = { index: from, highest: low.value, last: low, rises: 0 };
    const hours = new Set<number>();
    for (let changes = 0; found.index < this.#samples.length; found.index += 1) {
      const sample = this.#samples[found.index] as Sample;
      // A value near the mark may be a true return, so it must be much briefer than the climb before it.
      const briefMs = (found.last.timeMs - low.timeMs) / (sample.value > 2 * mark.value ? 1 : 4);
      const isSpike =
        (sample.value > mark.value && this.#facts.pace.factorBetween(mark, sample) >= FAR_OFF) ||
        (found.rises >= 3 && isFromZero && this.#isExcursion(found.last, found.index, briefMs));
      if (sample.value >= near && found.index > from && !isSpike) break;
      if (sample.value !== found.last.value) {
        changes += 1;
        hours.add(hourOf(sample));
      }
      if (sample.isEntered || changes > FAULT_CHANGES_MAX || hours.size > FAULT_HOURS_MAX)
        return { ...found, index: -1 };
      if (isSpike) continue;
      if (sample.value > found.highest) found.rises += 1;
      found.highest = Math.max(found.highest, sample.value);
      found.last = sample;
    }
    return found;
  }

  /** Returns whether a sample jumps away from a climbing counter, which continues within `withinMs`. */
  #isExcursion(before: Sample, index: number, withinMs: number): boolean {
    const [{ pace }, high] = [this.#facts, this.#samples[index] as Sample];
    if (high.value < before.value || pace.factorBetween(before, high) < FAR_OFF) return false;
    const next = this.#samples
      .slice(index, index + FAULT_CHANGES_MAX)
      .find(({ value }) => value < (before.value + high.value) / 2);
    return (
      next !== undefined &&
      next.timeMs - high.timeMs < withinMs &&
      next.value >= before.value &&
      pace.factorBetween(before, next) < UNLIKELY
    );
  }

  #findSpike(low: Sample): Fault | undefined {
    const [{ pace }, marks] = [this.#facts, this.#marks];
    const fall = this.#mark.value - low.value;
    // The low reading may also jitter, and so lie a little below the one before the spike.
    const limit = low.value + Math.min(fall / FAR_OFF, pace.usualIn(HOUR_MS));
    const index = firstIndex(marks, ({ value }) => value > limit) - 1;
    const [before, first] = [marks[index], marks[index + 1]];
    if (before === undefined || first === undefined || marks.length - index > FAULT_CHANGES_MAX)
      return undefined;
    const changed = marks.slice(index + 1).filter(({ value }, at) => value !== marks[index + at]?.value);
    if (new Set(changed.map(hourOf)).size > FAULT_HOURS_MAX) return undefined;
    const [factor, lengthMs] = [pace.factorBetween(before, first), low.timeMs - first.timeMs];
    const isWholeFall = first.value - before.value >= JUMP_SHARE * fall;
    if (!isWholeFall && factor < FAR_OFF) return undefined;
    if (marks.slice(index + 1).some(({ isEntered }) => isEntered)) return undefined;
    const mayBeReset = low.value < FAR_SHARE * this.#mark.value && pace.factorOf(low.value, 0) < UNLIKELY;
    if (mayBeReset && factor < FAR_OFF) return undefined;
    const isUncertain = mayBeReset || lengthMs > DAY_MS || pace.factorBetween(before, low) >= UNLIKELY;
    const isReset = mayBeReset && (lengthMs > 3 * HOUR_MS || this.#isAtMidnight(low));
    return isReset
      ? undefined
      : { index, lengthMs, isJump: factor >= UNLIKELY && 2 * fall > first.value - before.value, isUncertain };
  }

  #restart(mark: Sample, low: Sample, at: number): readonly Increase[] {
    const { wrapsAt = 0, pace, dayStartOf } = this.#facts;
    const span = { ...increaseBetween(mark, low), isReset: true };
    const gapMs = low.timeMs - mark.timeMs;
    let end = at;
    while (this.#samples[end]?.value === 0) end += 1;
    const wrapped = wrapsAt - mark.value + low.value;
    if (mark.value <= wrapsAt && wrapped <= wrapsAt / 4) {
      this.#isUncertain ||= pace.factorOf(wrapped, gapMs) >= UNLIKELY;
      // A counter that stays at exactly 0 may have failed, and wrapped only later.
      if (end > at + 1) this.#uncertainUntilMs = this.#samples[end]?.timeMs ?? Number.POSITIVE_INFINITY;
      return [{ ...span, amount: wrapped }];
    }
    const first = this.#marks.findLast(({ value }) => value === 0) ?? (this.#marks[0] as Sample);
    const isRegular = this.#beganAtZero() && mark.timeMs - first.timeMs <= REGULAR_MS;
    const isFromZero = isRegular
      ? low.value < FAR_SHARE * mark.value
      : low.value < NEAR_ZERO_SHARE * mark.value && pace.factorOf(low.value, gapMs) < UNLIKELY;
    if (!isFromZero) return [{ ...span, amount: 0, isUnknown: true }];
    // One that leaps from a long 0 may have been counting all the time.
    const leap = end > at + 1 && !isRegular ? this.#samples[end] : undefined;
    if (leap && pace.factorOf(leap.value, 0) > 1) this.#uncertainUntilMs = leap.timeMs;
    // Nobody knows what the counter counted between its last reading and the reset.
    const hasGap = gapMs > HOUR_MS / 4;
    // A new meter may not have begun at 0.
    const isUnknown = hasGap || low.value > 3 * pace.usualIn(gapMs);
    if (!this.#isAtMidnight(low)) return [{ ...span, amount: low.value, isUnknown }];
    // A reset in a span that has a midnight was most likely at that midnight.
    const midnightMs = dayStartOf(low.timeMs);
    return [
      { ...span, toMs: midnightMs, amount: 0, isUnknown: hasGap, isReset: false },
      { ...span, fromMs: midnightMs, amount: low.value, isUnknown: isUnknown && !isRegular },
    ];
  }

  #beganAtZero(): boolean {
    const { value } = this.#marks[0] as Sample;
    return value <= this.#mark.value / 2 && this.#facts.pace.factorOf(value, 0) < UNLIKELY;
  }

  #isAtMidnight(low: Sample): boolean {
    return this.#facts.dayStartOf(low.timeMs) > this.#mark.timeMs;
  }
}

function hourOf({ timeMs }: Sample): number {
  return Math.floor(timeMs / HOUR_MS);
}
