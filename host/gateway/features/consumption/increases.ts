/**
 * Turns the readings of a meter into the amounts that it counted between them.
 *
 * A counter's highest accepted reading is its *mark*. Readings below the mark are held back until it is clear
 * what they were:
 *
 *   the counter jumps back to the mark              a glitch or jitter, which is left out
 *   it continues from the reading before the mark   the mark was a glitch, and is undone
 *   it falls far, and then climbs                   a reset or a wrap, after which it counts from 0
 *   it falls a little, and then climbs for an hour  it was set back, and counts from the new value
 */
import type { MetricMeaning } from "../../device-model.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** A counter that has fallen below this share of its mark has fallen far. Home Assistant uses the same. */
export const FAR_SHARE = 0.9;
/** A step that covers this share of a fall is a jump back, and not consumption. */
const JUMP_SHARE = 0.8;
/** A counter that was at 0 so recently is one that is reset regularly, such as that of today's energy. */
export const REGULAR_MS = 2 * DAY_MS;
/** A device may send 0 until it has read its meter. Its first step is then so many times the next. */
const FIRST_STEP_FACTOR = 1000;

export interface Sample {
  readonly timeMs: number;
  readonly value: number;
}

export interface Increase {
  readonly fromMs: number;
  readonly toMs: number;
  readonly amount: number;
  /** The meter may have counted more in this time. */
  readonly isUnknown?: boolean;
  readonly isReset?: boolean;
  /** When a value was sent that is left out. */
  readonly glitchMs?: number;
}

export interface Increases {
  /** Takes the next reading, in the order of time. */
  add(sample: Sample): void;
  /** Whether the meter has fallen far, so that the next readings decide what that was. */
  readonly isInDoubt: boolean;
  /** Returns the increases, oldest first. Together they span the time from the first reading to the last. */
  finish(): readonly Increase[];
}

/** `dayStartOf` returns the local midnight at or before a time. */
export function increasesOf(meaning: MetricMeaning, dayStartOf: (timeMs: number) => number): Increases {
  return meaning.kind === "total" ? new TotalIncreases() : new CounterIncreases(meaning.wrapsAt, dayStartOf);
}

class CounterIncreases implements Increases {
  readonly #wrapsAt: number | undefined;
  readonly #dayStartOf: (timeMs: number) => number;
  readonly #all: Increase[] = [];
  #mark: Sample | undefined;
  /** The mark before the last rise, and the number of increases up to it. */
  #former: { readonly mark: Sample; readonly count: number } | undefined;
  #zeroMs = Number.NEGATIVE_INFINITY;
  #hasBegunAtZero = false;
  /** The readings below the mark. Of equal ones in a row, only the first and the last are kept. */
  #held: Sample[] = [];
  #lowest = 0;
  /** The rises of the held readings since their last fall, and when that was. */
  #climb = { rises: 0, sinceMs: 0 };

  constructor(wrapsAt: number | undefined, dayStartOf: (timeMs: number) => number) {
    this.#wrapsAt = wrapsAt;
    this.#dayStartOf = dayStartOf;
  }

  get isInDoubt(): boolean {
    return this.#held.length > 0 && this.#lowest < FAR_SHARE * (this.#mark?.value ?? 0);
  }

  add(sample: Sample): void {
    const mark = this.#mark;
    // A counter cannot be negative. Some devices send -1 when they cannot read theirs.
    if (sample.value < 0) return;
    if (mark === undefined) {
      this.#hasBegunAtZero = sample.value === 0;
      this.#accept(sample);
    } else if (this.isInDoubt) this.#afterFarFall(mark, sample);
    else if (sample.value >= mark.value) {
      this.#held = [];
      this.#rise(mark, sample);
    } else {
      // What came before a far fall was jitter.
      if (sample.value < FAR_SHARE * mark.value) this.#endJitter(mark);
      this.#hold(sample);
      const { rises, sinceMs } = this.#climb;
      const hasClimbed = rises >= 3 && sample.timeMs - sinceMs >= HOUR_MS;
      const isStuckBelow =
        sample.value > this.#lowest && sample.timeMs - (this.#held[0]?.timeMs ?? 0) > DAY_MS;
      if (hasClimbed || isStuckBelow) this.#acceptFall();
    }
  }

  finish(): readonly Increase[] {
    while (this.isInDoubt) this.#acceptFall();
    if (this.#mark !== undefined) this.#endJitter(this.#mark);
    const [first, second] = this.#all.filter(({ amount }) => amount > 0);
    if (this.#hasBegunAtZero && first && second && first.amount > FIRST_STEP_FACTOR * second.amount)
      this.#all[this.#all.indexOf(first)] = { ...first, amount: 0, isUnknown: true, glitchMs: first.fromMs };
    return this.#all;
  }

  #afterFarFall(mark: Sample, sample: Sample): void {
    const [first, last] = [this.#held[0] as Sample, this.#held.at(-1) as Sample];
    const isLate = sample.timeMs - first.timeMs > HOUR_MS;
    const isNear = sample.value >= FAR_SHARE * mark.value;
    const isJump = isNear && sample.value - last.value >= JUMP_SHARE * (mark.value - this.#lowest);
    // A daily counter can reach yesterday's value in one step, such as that of a rain gauge.
    if (isJump && !(isLate && this.#isRegular(mark))) {
      this.#held = [];
      this.#all.push({ fromMs: mark.timeMs, toMs: mark.timeMs, amount: 0, glitchMs: first.timeMs });
      return this.add(sample);
    }
    this.#hold(sample);
    if (isNear || (isLate && sample.value > this.#lowest)) this.#acceptFall();
  }

  #hold(sample: Sample): void {
    const [beforeLast, last] = [this.#held.at(-2), this.#held.at(-1)];
    this.#lowest = last === undefined ? sample.value : Math.min(this.#lowest, sample.value);
    if (last === undefined || sample.value < last.value) this.#climb = { rises: 0, sinceMs: sample.timeMs };
    else if (sample.value > last.value) this.#climb.rises += 1;
    if (last?.value === sample.value && beforeLast?.value === sample.value) this.#held.pop();
    this.#held.push(sample);
  }

  /** The counter has stood still while the held readings came. */
  #endJitter(mark: Sample): void {
    const last = this.#held.splice(0).at(-1);
    if (last !== undefined) this.#rise(mark, { timeMs: last.timeMs, value: mark.value });
  }

  /** The held readings were true. */
  #acceptFall(): void {
    const [mark, former, held] = [this.#mark as Sample, this.#former, this.#held.splice(0)];
    const low = held[0] as Sample;
    const continuesFormer = former !== undefined && former.mark.value > 0 && low.value >= former.mark.value;
    this.#former = undefined;
    if (continuesFormer && (!this.#isRegular(mark) || mark.value > 10 * low.value)) {
      const { timeMs } = former.mark;
      this.#all.length = former.count;
      this.#all.push({ fromMs: timeMs, toMs: timeMs, amount: 0, glitchMs: mark.timeMs });
      this.#mark = former.mark;
    } else {
      this.#all.push(...this.#fall(mark, low));
      this.#accept(low);
      held.shift();
    }
    for (const sample of held) this.add(sample);
  }

  #fall(mark: Sample, low: Sample): readonly Increase[] {
    const span = { fromMs: mark.timeMs, toMs: low.timeMs, isReset: true };
    const wrapsAt = this.#wrapsAt ?? 0;
    const wrapped = wrapsAt - mark.value + low.value;
    if (mark.value <= wrapsAt && wrapped <= wrapsAt / 4) return [{ ...span, amount: wrapped }];
    const isRegular = this.#isRegular(mark);
    if (low.value >= (isRegular ? FAR_SHARE : 0.1) * mark.value)
      return [{ ...span, amount: 0, isUnknown: true }];
    this.#zeroMs = low.timeMs;
    // Nobody knows what the counter counted between its last reading and the reset.
    const isUnknown = low.timeMs - mark.timeMs > HOUR_MS / 4;
    const midnightMs = this.#dayStartOf(low.timeMs);
    if (midnightMs <= mark.timeMs) return [{ ...span, amount: low.value, isUnknown }];
    // A reset in a span that has a midnight was most likely at that midnight.
    return [
      { fromMs: mark.timeMs, toMs: midnightMs, amount: 0, isUnknown },
      { ...span, fromMs: midnightMs, amount: low.value, isUnknown: isUnknown && !isRegular },
    ];
  }

  #rise(mark: Sample, sample: Sample): void {
    if (sample.value > mark.value) this.#former = { mark, count: this.#all.length };
    this.#all.push({ fromMs: mark.timeMs, toMs: sample.timeMs, amount: sample.value - mark.value });
    this.#accept(sample);
  }

  #accept(sample: Sample): void {
    this.#mark = sample;
    if (sample.value === 0) this.#zeroMs = sample.timeMs;
  }

  #isRegular(mark: Sample): boolean {
    return mark.timeMs - this.#zeroMs <= REGULAR_MS;
  }
}

/** A total may fall, so every difference counts. Only a 0 between two values close to each other does not. */
class TotalIncreases implements Increases {
  readonly #all: Increase[] = [];
  #last: Sample | undefined;
  /** The first and the last of the zeros since then. */
  #zeros: Sample[] = [];

  get isInDoubt(): boolean {
    return this.#zeros.length > 0;
  }

  add(sample: Sample): void {
    const [last, [firstZero = sample]] = [this.#last, this.#zeros];
    if (last !== undefined && last.value !== 0 && sample.value === 0) {
      this.#zeros = [firstZero, sample];
      return;
    }
    if (last !== undefined && this.isInDoubt && Math.abs(sample.value / last.value - 1) <= 1 - FAR_SHARE) {
      this.#zeros = [];
      this.#all.push({ fromMs: last.timeMs, toMs: last.timeMs, amount: 0, glitchMs: firstZero.timeMs });
    }
    for (const one of [...this.#zeros.splice(0), sample]) this.#accept(one);
  }

  finish(): readonly Increase[] {
    for (const zero of this.#zeros.splice(0)) this.#accept(zero);
    return this.#all;
  }

  #accept(sample: Sample): void {
    const last = this.#last;
    if (last !== undefined)
      this.#all.push({ fromMs: last.timeMs, toMs: sample.timeMs, amount: sample.value - last.value });
    this.#last = sample;
  }
}
