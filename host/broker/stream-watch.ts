/**
 * Recognises a client that keeps sending while its messages are unacknowledged, such as a bridge. Its
 * messages may wait for a shared sync while its window has room. Unlike the trials of sender-pace.ts, this
 * measures no rate, so the pauses of a busy machine do not mislead it.
 */

/** Messages that are closer together may be one batch, after which the client waits. */
const APART_MS = 2;
/** Each message that overlaps with earlier ones scores 1. */
const SCORE = { needed: 16, max: 256, stopped: 32 };
/** The sync must be over before the rest of the window is used up. */
const WINDOW_SHARE = 3 / 4;
/** A wait that has stopped the client makes the next one cost twice as much. A harmless one forgives. */
const FORGIVEN = 0.9;

export class StreamWatch {
  #score = 0;
  #penalty = 1;

  /** Returns whether a message may wait. `inFlightMax` is the most that the client has had in flight. */
  arrived(gapMs: number, inFlight: number, inFlightMax: number): boolean {
    if (inFlight > 1 && gapMs >= APART_MS) this.#score = Math.min(SCORE.max, this.#score + 1);
    return this.#score >= SCORE.needed && inFlight <= WINDOW_SHARE * inFlightMax;
  }

  /** Notes whether the client seems to have stopped for a delayed acknowledgement. */
  waited(hasStopped: boolean): void {
    if (hasStopped) this.#score -= SCORE.stopped * this.#penalty;
    this.#penalty = hasStopped ? 2 * this.#penalty : Math.max(1, this.#penalty * FORGIVEN);
  }
}
