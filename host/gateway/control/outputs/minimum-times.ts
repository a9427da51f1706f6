/**
 * Minimum on and off times protect a machine, such as a compressor that must rest before it starts again. So they
 * count from the relay's own last change, whether a decision, an interlock, a button or a power cut has made it.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Decision } from "../../../model/arbiter/decisions.ts";

export interface MinimumTimes {
  /** The value with which the machine runs. */
  readonly on: Value;
  readonly onMs: number;
  readonly offMs: number;
}

interface Position {
  readonly isOn: boolean;
  readonly atMs: number;
}

/** All times are site times. */
export class RelayChanges {
  /** The last change that a report has shown. */
  #last: Position | undefined;
  /** What a write or a restart may have done since the last report. */
  #assumed: Position | undefined;

  /** `stored` is the last change in the history. */
  constructor(stored: Position | undefined) {
    this.#last = stored;
  }

  reported(isOn: boolean, nowMs: number): void {
    // Nobody knows since when a device has had the value that it is first found with.
    if (this.#last === undefined) this.#last = { isOn, atMs: Number.NEGATIVE_INFINITY };
    else if (isOn !== this.#last.isOn || isOn === this.#assumed?.isOn) this.#last = { isOn, atMs: nowMs };
    this.#assumed = undefined;
  }

  /** The relay may have moved, although its report of that is lost or still on its way. */
  mayBe(isOn: boolean, nowMs: number): void {
    if (this.#assumed !== undefined || this.#last?.isOn === !isOn) this.#assumed = { isOn, atMs: nowMs };
  }

  /** Returns how much longer the decision must wait. Only a followed condition waits with a stop. */
  waitMs({ on, onMs, offMs }: MinimumTimes, rank: Decision["rank"], value: Value, nowMs: number): number {
    const last = this.#assumed ?? this.#last;
    if (last === undefined || rank === "interlock" || rank === "override") return 0;
    const starts = value === on;
    const minimumMs = last.isOn === starts ? 0 : starts ? offMs : rank === "condition" ? onMs : 0;
    return minimumMs === 0 ? 0 : Math.max(last.atMs + minimumMs - nowMs, 0);
  }
}
