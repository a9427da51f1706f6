/**
 * Reads a meter's whole history, only as finely as is needed. An hour's roll-up is enough while the meter
 * runs smoothly. Otherwise the hour's minutes are read, and in the same way a minute's readings. No query has
 * a say in that, so every query sees the same readings. Where those have expired, the key readings stand in.
 */

import { listInSteps, STEP_ITEMS, type Steps, waitFor } from "../../../core/steps.ts";
import { firstIndex } from "../../../io/first-index.ts";
import type { Correction } from "../../../model/service/consumption.ts";
import type { Parts, Summaries, Summary } from "../../../store/history/summaries.ts";
import { medianOf, type Sample } from "./pace.ts";

/** The roll-ups that are opened for jitter, and for larger faults. The newest come first. */
const OPENED_MAX = { jitter: 600, fault: 2000 };
/** Key readings are few, so this many times as many roll-ups are opened for them. */
const KEYS_FACTOR = 10;
/** A roll-up in which the meter has moved this many times as far as in a usual hour may hide a jump. */
const WIDE_FACTOR = 50;
/** A counter that grows this many times within a roll-up, as after a reset, seems to jump back from a dip. */
const GROWTH_FACTOR = 4;
/** The state with a total's last reset is stored within this time of the reading that came with it. */
export const RESET_SLACK_MS = 2000;

export interface MeterFacts {
  readonly isCounter: boolean;
  /** When the device has reported a new last reset, oldest first. */
  readonly resetsMs: readonly number[];
  readonly corrections: readonly Correction[];
  /** When the sum of an import falls to the meter's own readings. */
  readonly fallsMs?: readonly number[];
}

export class MeterHistory {
  /** Hours, minutes and readings that together have each reading once, oldest first. */
  readonly parts: Summary[] = [];
  readonly #reader: Summaries;
  readonly #facts: MeterFacts;
  #usualWidth = 0;
  readonly #opened = { jitter: 0, fault: 0 };

  constructor(reader: Summaries, facts: MeterFacts) {
    this.#reader = reader;
    this.#facts = facts;
  }

  /** Fills `parts`. */
  *read(): Steps<void> {
    const hours = yield* listInSteps(this.#reader.hoursFrom(0));
    this.#usualWidth = medianOf(hours.map((hour, at) => widthOf(hour, hours[at - 1])).filter(Boolean));
    yield* this.#read(hours, undefined);
    this.parts.reverse();
  }

  /**
   * Returns the two readings around a time, and the last readings of their part and of the one before.
   * Returns undefined unless the meter ran smoothly there, and something finer than the part is kept.
   */
  *readingsAround(timeMs: number): Steps<Record<"start" | "before" | "after" | "end", Sample> | undefined> {
    const at = firstIndex(this.parts, ({ lastMs }) => lastMs >= timeMs);
    const [previous, whole] = [this.parts[at - 1], this.parts[at]];
    if (previous === undefined || whole === undefined || this.#troubleIn(whole, previous)) return undefined;
    let [before, part] = [previous, whole];
    for (let finer = yield* this.#partsOf(part); finer !== undefined; finer = yield* this.#partsOf(part)) {
      const index = Math.min(
        firstIndex(finer, ({ lastMs }) => lastMs >= timeMs),
        finer.length - 1,
      );
      [before, part] = [finer[index - 1] ?? before, finer[index] as Summary];
    }
    if (part === whole) return undefined;
    const first = { timeMs: firstMsOf(part), value: part.last >= before.last ? part.min : part.max };
    const after = first.timeMs >= timeMs ? first : lastOf(part);
    return { start: lastOf(previous), before: lastOf(before), after, end: lastOf(whole) };
  }

  *#read(summaries: readonly Summary[], before: Summary | undefined): Steps<void> {
    for (let at = summaries.length - 1; at >= 0; at -= 1) {
      const [summary, previous = before] = [summaries[at] as Summary, summaries[at - 1]];
      const trouble = summary.count > 1 && this.#troubleIn(summary, previous);
      const share = trouble ? this.#opened[trouble]++ / OPENED_MAX[trouble] : KEYS_FACTOR;
      const finer = share < 1 ? yield* this.#partsOf(summary) : share < KEYS_FACTOR && this.#keysOf(summary);
      if (finer) yield* this.#read(finer, previous);
      else this.parts.push(summary);
      if (at % STEP_ITEMS === 0) yield;
    }
  }

  *#partsOf(summary: Summary): Steps<Parts> {
    if (summary.count <= 1) return undefined;
    return (yield* waitFor(this.#reader.partsOf(summary))) ?? this.#keysOf(summary);
  }

  #keysOf(summary: Summary): Parts {
    const { resetsMs } = this.#facts;
    const keys = this.#reader.keyReadingsOf?.(summary);
    const resetsUntil = (timeMs: number): number => firstIndex(resetsMs, (ms) => ms > timeMs);
    const resets = resetsUntil(summary.lastMs + RESET_SLACK_MS) - resetsUntil(summary.fromMs);
    // Of a meter that begins again with every reading, only the roll-up's sum has the whole amount.
    return keys && (keys.length === summary.count || 2 * resets <= keys.length) ? keys : undefined;
  }

  #troubleIn(summary: Summary, previous: Summary | undefined): keyof typeof OPENED_MAX | undefined {
    const { isCounter, resetsMs, corrections, fallsMs = [] } = this.#facts;
    const { fromMs, lastMs, min, max, last } = summary;
    const resetMs = resetsMs[firstIndex(resetsMs, (ms) => ms >= fromMs - RESET_SLACK_MS)];
    if (previous === undefined || (resetMs !== undefined && resetMs <= lastMs + RESET_SLACK_MS))
      return "fault";
    if (corrections.some((one) => one.fromMs <= lastMs && one.toMs >= fromMs)) return "fault";
    if (fallsMs.some((ms) => ms >= fromMs && ms <= lastMs)) return "fault";
    if (widthOf(summary, previous) > WIDE_FACTOR * this.#usualWidth || (min === 0) !== (max === 0))
      return "fault";
    const fall = isCounter ? Math.max(previous.last - min, max - last) : 0;
    if (fall > this.#usualWidth) return "fault";
    return fall > 0 || (isCounter && max > GROWTH_FACTOR * min) ? "jitter" : undefined;
  }
}

export function lastOf({ lastMs, last }: Summary): Sample {
  return { timeMs: lastMs, value: last };
}

/** Estimates the time of a roll-up's first reading. It is exact for a meter that reports regularly. */
export function firstMsOf({ fromMs, toMs, lastMs, count }: Summary): number {
  return Math.max(fromMs, lastMs - ((count - 1) * (toMs - fromMs)) / count);
}

function widthOf({ min, max }: Summary, previous: Summary | undefined): number {
  return Math.max(max, previous?.last ?? max) - Math.min(min, previous?.last ?? min);
}
