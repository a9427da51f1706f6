/**
 * A budget that retries and hedges draw on; assembly/resilience/retry-budget.ts has the rule. One budget may
 * serve many policies.
 *
 * It is the core's in JavaScript's numbers, which hold it exactly, so that a retry holds nothing but what is
 * collected with it: one that is made in each request costs no place in the core. A property test holds the
 * two together.
 */
import { COMMON, checkOptions, type Kinds } from "./options.ts";
import { milli, type PolicyClock, whole } from "./policy.ts";

export interface RetryBudgetOptions {
  /** The number of retries allowed for each call, from 0 to 10. Default 0.2. */
  readonly share?: number;
  /** Additional retries allowed each second, from 0 to 1,000,000. Default 10. */
  readonly perSecond?: number;
  /** The time over which calls and retries are counted, up to 4,294,967 ms. Default 10,000. */
  readonly spanMs?: number;
}

export interface RetryBudget extends Disposable {
  /** Counts a call. Do not call this for retries. */
  call(): void;
  /** Returns whether a retry is allowed now, and counts it if so. */
  tryRetry(): boolean;
  /** The number of retries that are allowed right now. */
  readonly left: number;
  close(): void;
}

const SLOTS = 10;
const US_PER_MS = 1000;
const US_PER_SECOND = 1e6;
const U32_MAX = 0xffff_ffff;
/** As in assembly/exports/time.ts. */
const MS_MAX = 9.0e12;

export function createRetryBudget(
  { clock }: { readonly clock: PolicyClock },
  options: RetryBudgetOptions = {},
): RetryBudget {
  checkOptions("retry-budget", options, SEAMS);
  return new SlotBudget(clock, options);
}

const OPTIONS: Kinds<RetryBudgetOptions> = { share: "number", perSecond: "number", spanMs: "number" };
/** An entry point's own, which it hands on. */
const SEAMS = { ...OPTIONS, ...COMMON };

class SlotBudget implements RetryBudget {
  readonly #clock: PolicyClock;
  readonly #shareMilli: number;
  /** Retries of a whole span that no call has to earn. */
  readonly #reserve: number;
  readonly #slotUs: number;
  /** Sums of each slot, oldest after the one of now. */
  readonly #calls: number[] = new Array<number>(SLOTS).fill(0);
  readonly #retries: number[] = new Array<number>(SLOTS).fill(0);
  #callsOfAll = 0;
  #retriesOfAll = 0;
  #slot = 0;
  #slotStartUs: number;
  #isOpen = true;

  constructor(clock: PolicyClock, { share = 0.2, perSecond = 10, spanMs = 10_000 }: RetryBudgetOptions) {
    const name = "retry-budget";
    this.#clock = clock;
    this.#shareMilli = milli(name, "share", share, { min: 0, max: 10 });
    whole(name, "perSecond", perSecond, { min: 0, max: 1_000_000 });
    const spanUs = whole(name, "spanMs in microseconds", Math.round(spanMs * US_PER_MS), {
      min: SLOTS,
      max: U32_MAX,
    });
    this.#reserve = Math.min(Math.floor((perSecond * spanUs) / US_PER_SECOND), U32_MAX);
    this.#slotUs = Math.floor(spanUs / SLOTS);
    this.#slotStartUs = Math.floor(clock.monotonicMs() * US_PER_MS + 0.5);
  }

  call(): void {
    if (!this.#roll()) return;
    this.#calls[this.#slot] = (this.#calls[this.#slot] ?? 0) + 1;
    this.#callsOfAll += 1;
  }

  tryRetry(): boolean {
    this.#clock.exactMs?.();
    if (this.left === 0) return false;
    this.#retries[this.#slot] = (this.#retries[this.#slot] ?? 0) + 1;
    this.#retriesOfAll += 1;
    return true;
  }

  get left(): number {
    if (!this.#roll()) return 0;
    const earned = Math.floor((this.#callsOfAll * this.#shareMilli) / 1000) + this.#reserve;
    return Math.min(Math.max(earned - this.#retriesOfAll, 0), U32_MAX);
  }

  /**
   * Drops what is too old now; false when there is no telling. A time before the current slot changes
   * nothing.
   */
  #roll(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (!this.#isOpen || !(nowMs >= 0 && nowMs <= MS_MAX)) return false;
    const nowUs = Math.floor(nowMs * US_PER_MS + 0.5);
    if (nowUs < this.#slotStartUs + this.#slotUs) return true;
    if (nowUs - this.#slotStartUs >= this.#slotUs * SLOTS) {
      this.#calls.fill(0);
      this.#retries.fill(0);
      this.#callsOfAll = 0;
      this.#retriesOfAll = 0;
      this.#slot = 0;
      this.#slotStartUs = nowUs;
      return true;
    }
    while (nowUs >= this.#slotStartUs + this.#slotUs) {
      this.#slotStartUs += this.#slotUs;
      this.#slot = (this.#slot + 1) % SLOTS;
      this.#callsOfAll -= this.#calls[this.#slot] ?? 0;
      this.#retriesOfAll -= this.#retries[this.#slot] ?? 0;
      this.#calls[this.#slot] = 0;
      this.#retries[this.#slot] = 0;
    }
    return true;
  }

  close(): void {
    this.#isOpen = false;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
