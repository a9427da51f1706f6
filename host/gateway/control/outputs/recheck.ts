/**
 * A third-party device may be changed without a report ever arriving. This says when it gets a held decision
 * again, although it has confirmed that decision.
 */
import { isHeld } from "../../../model/arbiter/arbiter.ts";
import type { Decision } from "../../../model/arbiter/decisions.ts";

/** When reports may have been missed, the device gets this long to report by itself. */
const UNWATCHED_MS = 15_000;
/** A held "on" or "off" is repeated when the device has not reported it for this long. */
const SILENT_MS = 180_000;
/** A device that reports this soon after a write does not sleep. */
const AWAKE_MS = 5000;
const NEVER = Number.POSITIVE_INFINITY;

export interface Traits {
  /** The device answers each write at once, and so is not asleep. */
  readonly isPrompt: boolean;
  readonly isLock: boolean;
}

/** All times are monotonic. */
export class Recheck {
  readonly #isLock: boolean;
  /** It is undefined until a write has shown it. */
  #isAwake: boolean | undefined;
  #last: { readonly event: "sent" | "reported" | "lost sight"; readonly atMs: number };

  constructor({ isPrompt, isLock }: Traits, nowMs: number) {
    this.#isLock = isLock;
    this.#isAwake = isPrompt || undefined;
    this.#last = { event: "lost sight", atMs: nowMs };
  }

  get isAwake(): boolean {
    return this.#isAwake === true;
  }

  lostSight(atMs: number): void {
    this.#last = { event: "lost sight", atMs };
  }

  sent(atMs: number): void {
    this.#isAwake ??= false;
    this.#last = { event: "sent", atMs };
  }

  reported(atMs: number): void {
    if (this.#last.event === "sent" && atMs - this.#last.atMs < AWAKE_MS) this.#isAwake = true;
    this.#last = { event: "reported", atMs };
  }

  /**
   * Writing a level can switch a lamp on, and wears out an EEPROM. Writing to a lock can run its motor, and a
   * device that sleeps takes only a few messages a day. So none of those is repeated regularly.
   */
  dueMs(winner: Decision): number {
    const { event, atMs } = this.#last;
    const isSwitch = typeof winner.value === "boolean";
    if (!isHeld(winner)) return NEVER;
    if (event === "lost sight") return isSwitch || winner.rank === "interlock" ? atMs + UNWATCHED_MS : NEVER;
    return isSwitch && !this.#isLock && this.#isAwake !== false ? atMs + SILENT_MS : NEVER;
  }
}
