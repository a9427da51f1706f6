/**
 * Minimum on and off times protect a machine, such as a compressor that must rest before it starts again. So they
 * count from the relay's own last change, whether a decision, an interlock, a button or a power cut has made it.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { isOff } from "../../../model/arbiter/arbiter.ts";
import type { Decision } from "../../../model/arbiter/decisions.ts";

export interface MinimumTimes {
  /** The value with which the machine runs. */
  readonly on: Value;
  readonly onMs: number;
  readonly offMs: number;
}

/** All times are by passedMs(), so setting the clock changes nothing. */
export class RelayChanges {
  /** The value is undefined after a restart of the device, until it reports. */
  #last: { readonly value: Value | undefined; readonly atMs: number } | undefined;
  #reported: Value | undefined;

  /** `stored` is the last change in the history. */
  constructor(stored: { readonly value: Value; readonly atMs: number } | undefined) {
    this.#last = stored;
    this.#reported = stored?.value;
  }

  reported(value: Value | undefined, nowMs: number): void {
    // Nobody knows since when a device has had the value that it is first found with.
    if (value !== this.#reported && this.#last !== undefined) this.#last = { value, atMs: nowMs };
    this.#last ??= { value, atMs: Number.NEGATIVE_INFINITY };
    this.#reported = value;
  }

  /** The relay may have stopped, although its report of that is lost or still on its way. */
  mayHaveStopped(nowMs: number): void {
    if (this.#last === undefined || isOff(this.#reported)) return;
    this.#last = { value: undefined, atMs: nowMs };
    this.#reported = undefined;
  }

  /** Returns how much longer the decision must wait. Only a followed condition waits with a stop. */
  waitMs({ on, onMs, offMs }: MinimumTimes, rank: Decision["rank"], value: Value, nowMs: number): number {
    if (this.#last === undefined || rank === "interlock" || rank === "override") return 0;
    const [isOn, starts] = [this.#last.value === on, value === on];
    const minimumMs = isOn === starts ? 0 : starts ? offMs : rank === "condition" ? onMs : 0;
    return minimumMs === 0 ? 0 : Math.max(this.#last.atMs + minimumMs - nowMs, 0);
  }
}
