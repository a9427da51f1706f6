/**
 * Keeps one unit's late answer from being taken for the answer to its next request.
 *
 * An RTU answer has neither a transaction number nor an address, so two reads of the same length have answers
 * that look alike. A TCP-to-RTU converter has the same problem, and hides it behind a fresh number. A unit
 * does answer in order, however. After a request has gone unanswered, the unit is therefore sent only a
 * *fence*: a read whose answer has a length that no other request has. Once the fence is answered, the
 * earlier request has been answered or forgotten.
 *
 *   read A ──timeout──► fence ──answer to A: skipped, wrong length──► answer to the fence ──► read B
 */

import type { ModbusAnswer, ModbusRequest } from "../../../io/devices/modbus-driver.ts";
import type { Clock } from "../../../io/seams.ts";
import type { Span } from "./register-map.ts";

/** Some devices ignore a read that they dislike. After so long, an unanswered request counts as forgotten. */
export const LATE_MS_MAX = 30_000;
/** A unit is assumed to hold back at most so many answers. */
const HELD_MAX = 8;
/** With these exceptions, a device or a converter says that the real answer is still to come, or may be. */
const PENDING_EXCEPTIONS: ReadonlySet<number> = new Set([5, 11]);

/** Calls `onSent` when the request goes out. */
export type Send = (request: ModbusRequest, onSent: () => void) => Promise<ModbusAnswer>;

export class LateAnswers {
  readonly #clock: Clock;
  #fence: Span;
  /** Fences whose answers may still arrive. Those answers would prove nothing about a later request. */
  #owed = 0;
  /** Answers to fences that must arrive before the next request. */
  #needed = 0;
  #doubtedMs = 0;

  constructor(clock: Clock, fence: Span) {
    this.#clock = clock;
    this.#fence = fence;
  }

  /** The previous fence may have the length of a request from now on. */
  useFence(fence: Span): void {
    const isSame = fence.table === this.#fence.table && fence.count === this.#fence.count;
    this.#fence = fence;
    if (!isSame && this.#owed > 0) this.#doubt();
  }

  /** Sends a request, after as many fences as are needed. Calls must not overlap. */
  async ask(request: ModbusRequest, send: Send): Promise<ModbusAnswer> {
    if (this.#clock.monotonicMs() - this.#doubtedMs >= LATE_MS_MAX) this.#needed = 0;
    for (; this.#needed > 0; this.#needed -= 1) {
      const answer = await send(this.#fence, () => {
        this.#owed = Math.min(this.#owed + 1, HELD_MAX);
      });
      // An exception has no length to tell whose it is, so the fence's own answer may still follow.
      if ("words" in answer) this.#owed -= 1;
      else if (PENDING_EXCEPTIONS.has(answer.exception)) return answer;
    }
    const answer = await send(request, () => this.#doubt());
    if ("words" in answer) this.#owed = 0;
    const isPending = "exception" in answer && PENDING_EXCEPTIONS.has(answer.exception);
    if (this.#owed === 0 && !isPending) this.#needed = 0;
    return answer;
  }

  #doubt(): void {
    this.#needed = this.#owed + 1;
    this.#doubtedMs = this.#clock.monotonicMs();
  }
}
