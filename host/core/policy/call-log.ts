/**
 * The core's grouped sliding log (assembly/resilience/sliding-log.ts) in JavaScript, because the call into
 * WebAssembly would be most of the cost of a rate check. A property test holds the two together.
 */
import { ERRORS } from "../../../protocols/table.ts";
import { exactMs, type PolicyClock } from "./policy.ts";

const LIMITED = -ERRORS.RATE_LIMITED.number;
const ARGUMENT = -ERRORS.ARGUMENT.number;
const US_PER_MS = 1000;
/** As in assembly/exports/time.ts. */
const MS_MAX = 9.0e12;
export const GROUPS_MAX = 32;

/** The number of tokens that count. */
const COUNT = 0;
/** The number of tokens that the newest group lacks, or 0 if it is complete. */
const LACKING = 1;
/** The time of the newest group. It goes into the ring only when the group is complete. */
const NEWEST_US = 2;
/** No token expires before this time. */
const EXPIRY_US = 3;
/** The times of the complete groups begin here. */
const RING = 4;

export class CallLog {
  readonly #clock: PolicyClock;
  readonly #limit: number;
  readonly #periodUs: number;
  /** The number of tokens in a complete group. */
  readonly #grain: number;
  /** These are doubles in an array, because a field would be a new heap object at each change. */
  readonly #state: Float64Array<ArrayBuffer> = new Float64Array(RING + GROUPS_MAX);
  /** The place of the oldest group in the ring. */
  #first = 0;

  constructor(
    clock: PolicyClock,
    { limit, periodUs }: { readonly limit: number; readonly periodUs: number },
  ) {
    this.#clock = clock;
    this.#limit = limit;
    this.#periodUs = periodUs;
    this.#grain = Math.ceil(limit / GROUPS_MAX);
  }

  /** Returns 0, or the negative of a code's number. Most calls only add to the newest group. */
  take(tokens: number): number {
    const nowMs = this.#clock.monotonicMs();
    if (!(nowMs >= 0 && nowMs <= MS_MAX)) return ARGUMENT;
    const state = this.#state;
    const wanted = tokens >>> 0;
    const nowUs = Math.floor(nowMs * US_PER_MS + 0.5);
    if (nowUs >= (state[EXPIRY_US] as number)) this.#expire();
    const count = (state[COUNT] as number) + wanted;
    if (count > this.#limit) return wanted > this.#limit ? ARGUMENT : LIMITED;
    if (wanted === 0) return 0;
    if (nowUs > (state[NEWEST_US] as number)) state[NEWEST_US] = nowUs;
    const lacking = (state[LACKING] as number) - wanted;
    if (lacking > 0) state[LACKING] = lacking;
    else this.#group(wanted);
    state[COUNT] = count;
    return 0;
  }

  remaining(nowMs: number): number {
    this.#expireAt(microseconds(nowMs));
    return this.#limit - (this.#state[COUNT] as number);
  }

  /** Returns Infinity for more than the limit. */
  waitMs(tokens: number, nowMs: number): number {
    if (tokens >>> 0 > this.#limit) return Number.POSITIVE_INFINITY;
    const missing = (tokens >>> 0) - this.remaining(nowMs);
    if (missing <= 0) return 0;
    return (
      (this.#timeUs(Math.ceil(missing / this.#grain) - 1) + this.#periodUs - microseconds(nowMs)) / US_PER_MS
    );
  }

  resetMs(nowMs: number): number {
    return this.waitMs(this.#limit, nowMs);
  }

  /** Adds tokens that begin or complete a group. */
  #group(tokens: number): void {
    const state = this.#state;
    const before = state[COUNT] as number;
    // A cached clock can be behind by a long turn of the event loop, and the group would expire too early.
    state[NEWEST_US] = Math.max(state[NEWEST_US] as number, microseconds(exactMs(this.#clock)));
    const complete = Math.floor((before + tokens) / this.#grain);
    for (let group = Math.floor(before / this.#grain); group < complete; group += 1)
      state[RING + ((this.#first + group) % GROUPS_MAX)] = state[NEWEST_US];
    state[LACKING] = (this.#grain - ((before + tokens) % this.#grain)) % this.#grain;
    if (before === 0) state[EXPIRY_US] = state[NEWEST_US] + this.#periodUs;
  }

  /** Reads the clock again, because a time that take() hands over may be a heap number. */
  #expire(): void {
    this.#expireAt(microseconds(this.#clock.monotonicMs()));
  }

  #expireAt(nowUs: number): void {
    const state = this.#state;
    while ((state[COUNT] as number) > 0) {
      state[EXPIRY_US] = this.#timeUs(0) + this.#periodUs;
      if (state[EXPIRY_US] > nowUs) return;
      state[COUNT] = Math.max(0, (state[COUNT] as number) - this.#grain);
      this.#first = (this.#first + 1) % GROUPS_MAX;
    }
    state[LACKING] = 0;
    state[NEWEST_US] = 0;
  }

  /** Returns the time of the n-th group from the oldest. */
  #timeUs(group: number): number {
    const isComplete = (group + 1) * this.#grain <= (this.#state[COUNT] as number);
    return this.#state[isComplete ? RING + ((this.#first + group) % GROUPS_MAX) : NEWEST_US] as number;
  }
}

function microseconds(ms: number): number {
  return Math.floor(ms * US_PER_MS + 0.5);
}
