/**
 * Finds out whether a client sends at its own pace, or waits for its acknowledgements. Messages of the first
 * kind of client may wait for a sync that many messages share. The second kind must not be slowed down.
 *
 * MQTT does not say which kind a client is, so the broker tries it, and measures the time that the client has
 * lost by it. A client earns such a trial with 2 % of the time that it has been connected. Each trial
 * that holds it up costs twice as much as the last, so a client that waits is tried ever more rarely. The
 * first trial is free for a client that spends most of its first seconds with nothing in flight.
 * A client that plainly keeps sending needs no trial (stream-watch.ts).
 */
import { StreamWatch } from "./stream-watch.ts";

/** The longest that the gateway delays a sync (store.syncDelayMs). */
const DELAY_MS_MAX = 1000;
const CREDIT_SHARE = 0.02;
/** The spare credit absorbs jitter. */
const CREDIT_MS_MAX = 1.5 * DELAY_MS_MAX;
/** A sleeper has left by then. */
const FIRST_TRIAL_MS = 2000;
/** A loss below this is jitter. */
const JITTER_MS = 50;
/** A client that sends this often, and yet never has two messages in flight, waits for each. */
const QUICK_MS = 50;
/** Messages that come at random seldom have a gap of this many times their mean interval. */
const RANDOM_GAP = 8;
/**
 * A client was waiting if it was silent for this long, and went on within this share of that time after its
 * acknowledgement. The mean interval does not show that for a client that sends in bursts.
 */
const SILENT_MS = 200;
const PROMPT_SHARE = 1 / 4;
/** A pause of a client that had room may be a pause of this process, so it counts for no more than this. */
const DOUBTFUL_MS_MAX = 100;
/** A harmless trial makes the next loss cheaper by this factor. */
const FORGIVEN = 0.9;
/** The weight of the newest interval in their mean. */
const WEIGHT = 1 / 16;

export class SenderPace {
  readonly #stream = new StreamWatch();
  #arrivedMs: number | undefined;
  /** The mean time between its messages, without the time that it has lost. */
  #intervalMs: number | undefined;
  #creditMs = 0;
  #penalty = 1;
  /** Its last message was allowed to wait. */
  #mayWait = false;
  /** How long that message has waited. */
  #waitedMs = 0;
  #inFlight = 0;
  /** The time since its first message, and how much of that it had nothing in flight. */
  #ageMs = 0;
  #idleMs = 0;
  #acknowledgedMs = 0;
  #inFlightMax = 0;

  /** Returns whether a message may wait. `inFlight` counts the unacknowledged messages, with this one. */
  arrived(nowMs: number, inFlight: number): boolean {
    const gapMs = nowMs - (this.#arrivedMs ?? nowMs);
    if (this.#waitedMs > 0) this.#stream.waited(inFlight === 1 && this.#wasWaiting(gapMs));
    if (this.#arrivedMs !== undefined) {
      this.#account(gapMs);
      if (this.#ageMs < FIRST_TRIAL_MS) this.#watchStart(nowMs, this.#arrivedMs, inFlight);
    }
    this.#arrivedMs = nowMs;
    this.#waitedMs = 0;
    this.#inFlight = inFlight;
    this.#inFlightMax = Math.max(this.#inFlightMax, inFlight);
    const waitsForEach = this.#inFlightMax === 1 && (this.#intervalMs ?? 0) < QUICK_MS;
    const isStream = this.#stream.arrived(gapMs, inFlight, this.#inFlightMax);
    this.#mayWait = isStream || (this.#creditMs >= DELAY_MS_MAX && !waitsForEach);
    return this.#mayWait;
  }

  acknowledged(nowMs: number): void {
    this.#acknowledgedMs = nowMs;
    if (this.#mayWait) this.#waitedMs = nowMs - (this.#arrivedMs ?? nowMs);
  }

  #watchStart(nowMs: number, lastMs: number, inFlight: number): void {
    this.#ageMs += nowMs - lastMs;
    if (inFlight === 1) this.#idleMs += nowMs - Math.max(lastMs, this.#acknowledgedMs);
    if (this.#ageMs >= FIRST_TRIAL_MS && this.#idleMs > this.#ageMs / 2) this.#creditMs = CREDIT_MS_MAX;
  }

  #account(gapMs: number): void {
    const wasTrial = this.#creditMs >= DELAY_MS_MAX;
    const usualMs = this.#intervalMs ?? gapMs;
    const lostMs = this.#lostMs(gapMs, usualMs);
    this.#intervalMs = usualMs + WEIGHT * (gapMs - lostMs - usualMs);
    this.#creditMs = Math.min(CREDIT_MS_MAX, this.#creditMs + CREDIT_SHARE * gapMs) - lostMs * this.#penalty;
    if (lostMs > JITTER_MS) this.#penalty *= 2;
    else if (wasTrial && lostMs < this.#waitedMs / 2) this.#penalty = Math.max(1, this.#penalty * FORGIVEN);
  }

  #wasWaiting(gapMs: number): boolean {
    return this.#waitedMs > SILENT_MS && gapMs - this.#waitedMs < PROMPT_SHARE * this.#waitedMs;
  }

  /** Returns how much sooner a message would have come if the one before it had not waited. */
  #lostMs(gapMs: number, usualMs: number): number {
    const waitedMs = this.#waitedMs;
    // A client that has had more in flight before was not stopped by its window.
    const hadRoom = this.#inFlight < this.#inFlightMax;
    if (!hadRoom && this.#wasWaiting(gapMs)) return waitedMs;
    const lostMs = Math.min(waitedMs, Math.max(0, gapMs - (hadRoom ? RANDOM_GAP : 1) * usualMs));
    return hadRoom ? Math.min(lostMs, DOUBTFUL_MS_MAX) : lostMs;
  }
}
