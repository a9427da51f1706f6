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
/** Up to this count, tokens join the newest group without completing it. */
const CEILING = 1;
/** The time of the newest group. It goes into the ring only when the group is complete. */
const NEWEST_MS = 2;
/** No token expires before this time. */
const EXPIRY_MS = 3;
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
    const state = this.#state;
    const wanted = tokens >>> 0;
    const count = (state[COUNT] as number) + wanted;
    if (nowMs >= 0 && nowMs < (state[EXPIRY_MS] as number) && wanted > 0) {
      if (count <= (state[CEILING] as number)) {
        if (nowMs > (state[NEWEST_MS] as number)) state[NEWEST_MS] = nowMs;
        state[COUNT] = count;
        return 0;
      }
      if (count > this.#limit && wanted <= this.#limit) return LIMITED;
    }
    return this.#takeIntoGroups(wanted);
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

  #takeIntoGroups(tokens: number): number {
    // A cached clock can be behind by a long turn of the event loop, and a group would then expire too early.
    const nowMs = exactMs(this.#clock);
    if (!(nowMs >= 0 && nowMs <= MS_MAX) || tokens > this.#limit) return ARGUMENT;
    if (tokens > this.remaining(nowMs)) return LIMITED;
    if (tokens === 0) return 0;
    const state = this.#state;
    const before = state[COUNT] as number;
    const complete = Math.floor((before + tokens) / this.#grain);
    state[COUNT] = before + tokens;
    state[CEILING] = Math.min(this.#limit, (complete + 1) * this.#grain - 1);
    state[NEWEST_MS] = Math.max(state[NEWEST_MS] as number, nowMs);
    for (let group = Math.floor(before / this.#grain); group < complete; group += 1)
      state[RING + ((this.#first + group) % GROUPS_MAX)] = state[NEWEST_MS];
    return 0;
  }

  #expireAt(nowUs: number): void {
    const state = this.#state;
    while ((state[COUNT] as number) > 0) {
      const expiryUs = this.#timeUs(0) + this.#periodUs;
      // Times are rounded to microseconds, so take() must look again a little earlier.
      state[EXPIRY_MS] = (expiryUs - 1) / US_PER_MS;
      if (expiryUs > nowUs) return;
      state[COUNT] = Math.max(0, (state[COUNT] as number) - this.#grain);
      state[CEILING] = 0;
      this.#first = (this.#first + 1) % GROUPS_MAX;
    }
    state[NEWEST_MS] = 0;
    state[EXPIRY_MS] = 0;
  }

  /** Returns the time of the n-th group from the oldest. */
  #timeUs(group: number): number {
    const isComplete = (group + 1) * this.#grain <= (this.#state[COUNT] as number);
    const place = isComplete ? RING + ((this.#first + group) % GROUPS_MAX) : NEWEST_MS;
    return microseconds(this.#state[place] as number);
  }
}

function microseconds(ms: number): number {
  return Math.floor(ms * US_PER_MS + 0.5);
}
