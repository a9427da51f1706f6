/**
 * Holds records back while the clock that timed them is known to be unset. A machine usually learns the time
 * soon after it reaches the network, and most receivers cannot correct a time that they have stored.
 */
import type { Clock } from "../../../io/seams.ts";
import { isSetTime } from "../../../model/wall-clock.ts";
import type { LogRecord } from "../../data/ingest/record.ts";
import type { Interpreter } from "../../data/state/interpreter.ts";

/** After this long, records go out with the times that they have, because the clock may never be set. */
export const UNSET_WAIT_MS = 600_000;
/** A new wait can begin when no record of an unset clock has come for this long. */
const AGAIN_MS = 86_400_000;

export class UnsetClockWait {
  readonly #clock: Clock;
  readonly #interpreter: Interpreter;
  #sinceMs = 0;
  #lastMs = Number.NEGATIVE_INFINITY;
  #isHolding = false;

  constructor(clock: Clock, interpreter: Interpreter) {
    this.#clock = clock;
    this.#interpreter = interpreter;
  }

  get isHolding(): boolean {
    return this.#isHolding;
  }

  /** Returns whether the record, which is the next to be sent, must wait. */
  holds(record: LogRecord): boolean {
    const correction = this.#interpreter.correctionOf(record);
    return this.holdsTime(correction && record.wallMs + correction.correctionMs);
  }

  /** Returns whether something that has this time must wait. Undefined stands for a final time. */
  holdsTime(wallMs: number | undefined): boolean {
    if (wallMs === undefined || isSetTime(wallMs)) {
      // The wait has helped, so the next unset clock gets a whole one.
      if (this.#isHolding) this.#lastMs = Number.NEGATIVE_INFINITY;
      this.#isHolding = false;
      return false;
    }
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#lastMs >= AGAIN_MS) this.#sinceMs = nowMs;
    this.#lastMs = nowMs;
    this.#isHolding = nowMs - this.#sinceMs < UNSET_WAIT_MS;
    return this.#isHolding;
  }
}
