/**
 * The closed breaker's path without a call into the core: a breaker is closed nearly always, and then to
 * acquire is a comparison and a counter, to report a success another one. A call from JavaScript into
 * WebAssembly costs several times that, and so do the checks around each word of the core's memory.
 *
 * So a run of successes is counted in fields here, and flush() writes it to the breaker's struct
 * (assembly/resilience/breaker.ts draws it) before the core is asked anything. The core decides everything
 * else on the same state, and knows nothing of this. A run begins with a success that changes counters alone,
 * and lasts for one slot of a window at most. Until the core is open, all that happens is one run.
 *
 * Every use of the struct first asks whether it is where it was: the pool may have moved (its `items`
 * differ), the handle may have been freed, and memory that grew detaches its views, which then read as
 * undefined.
 */
import type { Core } from "../core.ts";
import type { PolicyClock } from "./policy.ts";

/** Words from the struct's begin; the item's header lies before it. */
const HANDLE = -4;
const GENERATION = 5;
/** State u8, hasWindow u8, callsMin u16. */
const STATE = 6;
/** consecutiveMax u16, consecutive u16. */
const CONSECUTIVE = 9;
const GRANTED = 12;
const RETURNED = 13;
const STATE_MASK = 0xff;
/** State and hasWindow of a closed breaker with a window. */
const WINDOWED = 0x0100;
const WINDOWED_MASK = 0xffff;
const SLOW_US = 4;
/** The window by time, as assembly/resilience/outcomes.ts draws it: kind u16, size u16. */
const KIND = 16;
const KIND_MASK = 0xffff;
const BY_TIME = 2;
const CALLS = 17;
const SLOT = 20;
const SLOT_US = 21;
const SLOT_START_US = 22;
const SLOTS = 24;
const SLOT_WORDS = 3;
const US_PER_MS = 1000;
const WORD = 2 ** 32;

const FIRST_PERMIT = 1;
const NONE = new Uint32Array(0);

export class ClosedBreaker {
  #core: Core | undefined;
  #handle = 0;
  #pool = 0;
  #words: Uint32Array = NONE;
  #items = 0;
  #at = 0;
  /** The permit of the run; 0 while there is no run. */
  #permit = 0;
  /** Both wrap around at 32 bits, as the struct's counters do. */
  #inFlight = 0;
  #successes = 0;
  /** 0 without a window. */
  #slotEndUs = 0;

  /** Without a core, until enter(). */
  beginAlone(): void {
    this.#permit = FIRST_PERMIT;
  }

  /** Goes on in the core, on the struct of a breaker that was just made. */
  enter(core: Core, handle: number): void {
    this.#core = core;
    this.#handle = handle;
    this.#pool = core.raw.breakersPool() >>> 2;
    this.#locate(core);
    this.flush();
  }

  /** A permit, or 0 when the core has to decide. */
  acquire(): number {
    if (this.#permit === 0) return this.#acquireInStruct();
    this.#inFlight = (this.#inFlight + 1) | 0;
    return this.#permit;
  }

  /** Whether a run is under way with this permit, which is then granted once more. */
  acquireAgain(permit: number): boolean {
    if (permit !== this.#permit) return false;
    this.#inFlight = (this.#inFlight + 1) | 0;
    return true;
  }

  /** Whether a success was taken in; else the core has to. */
  succeeded(permit: number, clock: Pick<PolicyClock, "monotonicMs">): boolean {
    if (this.#permit === 0 && !this.#beginRun()) return false;
    if (this.#slotEndUs !== 0) {
      const nowMs = clock.monotonicMs();
      // Rounded as the core does, which also refuses what is no time.
      if (!(nowMs >= 0 && nowMs * US_PER_MS + 0.5 < this.#slotEndUs)) return false;
    }
    if (permit !== this.#permit || this.#inFlight === 0) return false;
    this.#inFlight = (this.#inFlight - 1) | 0;
    this.#successes = (this.#successes + 1) | 0;
    return true;
  }

  /** Ends the run, so that the struct says all. Due before the core reads, changes or frees it. */
  flush(): void {
    if (this.#permit !== 0 && this.#isThere()) this.#endRun();
  }

  #acquireInStruct(): number {
    if (!this.#isThere() || (this.#word(STATE) & STATE_MASK) !== 0) return 0;
    this.#add(GRANTED, 1);
    return this.#word(GENERATION) + 1;
  }

  /** Needs it closed, no failure to forget, and no window but one by time without slow calls. */
  #beginRun(): boolean {
    if (!this.#isThere() || this.#word(CONSECUTIVE) >>> 16 !== 0) return false;
    const state = this.#word(STATE);
    if (state !== 0) {
      if ((state & WINDOWED_MASK) !== WINDOWED || (this.#word(KIND) & KIND_MASK) !== BY_TIME) return false;
      if (this.#word(SLOW_US) !== 0) return false;
      const startUs = this.#word(SLOT_START_US) + this.#word(SLOT_START_US + 1) * WORD;
      this.#slotEndUs = startUs + this.#word(SLOT_US);
    }
    this.#inFlight = (this.#word(GRANTED) - this.#word(RETURNED)) | 0;
    this.#permit = this.#word(GENERATION) + 1;
    return true;
  }

  #endRun(): void {
    this.#add(RETURNED, this.#successes);
    this.#words[this.#at + GRANTED] = this.#word(RETURNED) + this.#inFlight;
    if (this.#slotEndUs !== 0) {
      this.#add(SLOTS + this.#word(SLOT) * SLOT_WORDS, this.#successes);
      this.#add(CALLS, this.#successes);
    }
    this.#permit = 0;
    this.#successes = 0;
  }

  #word(index: number): number {
    return this.#words[this.#at + index] as number;
  }

  #add(index: number, count: number): void {
    this.#words[this.#at + index] = this.#word(index) + count;
  }

  #locate(core: Core): void {
    this.#words = core.words();
    this.#items = this.#words[this.#pool] ?? 0;
    this.#at = core.raw.breakerAt(this.#handle) >>> 2;
  }

  #isThere(): boolean {
    if (this.#words[this.#pool] === this.#items) return this.#words[this.#at + HANDLE] === this.#handle;
    if (this.#core !== undefined) this.#locate(this.#core);
    return this.#at !== 0;
  }
}
