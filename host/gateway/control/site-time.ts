/**
 * The time on which control measures every duration. The wall clock is unfit for that, because NTP, a person or
 * the other nodes can set it at any moment. The site time never steps, and goes on while the machine sleeps.
 *
 * A duration must also outlast a restart or a failover, and only the wall clock can measure those. So a moment is
 * stored as the wall time that belongs to it, and is stored again whenever the clock has been set. After a start:
 *
 *   The clock is ahead of a stored moment.      The difference has passed.
 *   The clock is later set further ahead.       That has passed too, as when NTP corrects a clock without a battery.
 *   The clock is behind a stored moment.        The length of the outage is unknown. A timed "on" then ends, a timed
 *                                               "off" stays for the rest of its time, and a person is told.
 */
import { amend, deadlineOf, finish, isOff, isRunning, withDoubt } from "../../model/arbiter/arbiter.ts";
import type { Decision, Output } from "../../model/arbiter/decisions.ts";
import { CLOCK_TOLERANCE_MS, isSetTime, passedMs, STEP_MS_MIN } from "../../model/wall-clock.ts";
import type { TakeStep } from "../data/time/gateway-time.ts";
import type { GatewayHost } from "../feature-api/feature.ts";

/** The nodes of a site correct a wrong clock within this time. */
export const SETTLE_MS = 5000;
/** A clock that is further behind a stored moment than this cannot measure the outage. */
const BEHIND_MS = 60_000;
const NEVER = Number.POSITIVE_INFINITY;

type Host = Pick<GatewayHost, "clock" | "time">;

export class SiteTime {
  readonly clock: Host["clock"];
  readonly #takeStep: TakeStep;
  readonly #startMs: number;
  #offsetMs: number;
  #edition = 0;
  #setMs = -NEVER;

  constructor({ clock, time }: Host) {
    this.clock = clock;
    this.#takeStep = time.follow();
    this.#startMs = this.nowMs();
    this.#offsetMs = Math.round(clock.wallMs() - this.nowMs());
  }

  /** The wall time less the site time. It ignores the jitter of the two clocks, so conversions are exact. */
  get offsetMs(): number {
    const offsetMs = Math.round(this.clock.wallMs() - this.nowMs());
    if (Math.abs(offsetMs - this.#offsetMs) < STEP_MS_MIN) return this.#offsetMs;
    this.#offsetMs = offsetMs;
    this.#setMs = this.nowMs();
    this.#edition += 1;
    return offsetMs;
  }

  /** It changes whenever the wall times that somebody has kept, cached or stored are out of date. */
  get edition(): number {
    void this.offsetMs;
    if (this.#takeStep().hasMoved) this.#edition += 1;
    return this.#edition;
  }

  /** The wall clock has been left alone for SETTLE_MS. */
  get isSettled(): boolean {
    return this.edition === 0 || this.nowMs() - this.#setMs >= SETTLE_MS;
  }

  /** A calendar can rely on the wall clock. */
  get hasDate(): boolean {
    return isSetTime(this.clock.wallMs()) && this.isSettled;
  }

  nowMs(): number {
    return passedMs(this.clock);
  }

  /** Returns the age of a stored wall time. One in the future is as doubtful as one equally long ago. */
  ageOf(wallMs: number): number {
    return Math.abs(this.clock.wallMs() - wallMs);
  }

  /** Works like ageOf(), but is never longer than this node has run, because the clock may just have been set. */
  leastAgeOf(wallMs: number): number {
    return Math.min(this.ageOf(wallMs), this.nowMs() - this.#startMs);
  }

  /** Returns the moment that has this time by the present wall clock. */
  at(wallMs = this.clock.wallMs()): Moment {
    return new Moment(this, wallMs - this.offsetMs, NEVER);
  }

  /** Returns a moment that was stored before a start or a failover. It never lies in the future. */
  recall(storedMs: number): Moment {
    return new Moment(this, Math.min(storedMs, this.clock.wallMs()) - this.offsetMs, storedMs);
  }
}

/** A point in site time. */
export class Moment {
  /** An outage of unknown length has followed it, and its age leaves that out. */
  readonly isUnknown: boolean;
  readonly #time: SiteTime;
  readonly #storedMs: number;
  #siteMs: number;

  constructor(time: SiteTime, siteMs: number, storedMs: number) {
    this.#time = time;
    this.#siteMs = siteMs;
    this.#storedMs = storedMs;
    this.isUnknown = storedMs !== NEVER && storedMs > this.wallMs() + BEHIND_MS;
  }

  ageMs(): number {
    return this.#time.clock.wallMs() - this.wallMs();
  }

  /** Returns the form in which it is stored. */
  wallMs(): number {
    const { offsetMs } = this.#time;
    this.#siteMs = Math.min(this.#siteMs, this.#storedMs - offsetMs);
    return this.#siteMs + offsetMs;
  }
}

/** The timer for "true for so long". */
export class HeldFor {
  /** The site time at which the condition has held for long enough, or undefined while it is not true. */
  #dueMs: number | undefined;
  readonly #time: SiteTime;
  readonly #forMs: () => number;

  /** `forMs` is called when the condition begins, so a later change does not move the end. */
  constructor(time: SiteTime, forMs: () => number) {
    this.#time = time;
    this.#forMs = forMs;
  }

  /** Returns how much longer the condition must hold. That is negative afterwards, and infinity while it is false. */
  leftMs(isTrue: boolean): number {
    const nowMs = this.#time.nowMs();
    this.#dueMs = isTrue ? (this.#dueMs ?? nowMs + this.#forMs()) : undefined;
    return (this.#dueMs ?? NEVER) - nowMs;
  }

  /** Takes the history's word that the condition has been true for so long. */
  assume(heldMs: number): void {
    this.#dueMs = this.#time.nowMs() - heldMs + this.#forMs();
  }
}

type Edit = (output: Output, isWitnessed: (decision: Decision) => boolean, nowMs: number) => Output;

/**
 * All nodes read the deadlines of decisions, so those exist only in their stored form. Returns a function that
 * gives the edit which keeps them right, whenever one is needed. An override to off is never shortened, because
 * somebody may be working on the machine.
 */
export function followDeadlines({ time }: Host): () => Edit | undefined {
  const takeStep = time.follow();
  return () => {
    const { stepMs, gainedMs } = takeStep();
    if (stepMs === 0) return undefined;
    return (output, isWitnessed, nowMs) =>
      output.decisions.reduce((before, one) => {
        const lostMs = isWitnessed(one) || (one.rank === "override" && isOff(one.value)) ? 0 : gainedMs;
        const next = shifted(before, one, stepMs - lostMs, nowMs);
        const isNews = lostMs > CLOCK_TOLERANCE_MS && isRunning(one) && next.doubt?.reason === undefined;
        return isNews ? withDoubt(next, "shortened", nowMs) : next;
      }, output);
  };
}

/** Applies the policy for an outage of unknown length to the decisions that have a deadline. */
export function afterUnknownOutage(output: Output, nowMs: number): Output {
  return output.decisions
    .filter((one) => deadlineOf(one) !== NEVER && one.atMs > nowMs + BEHIND_MS)
    .reduce(
      (next, one) =>
        isOff(one.value) ? shifted(next, one, nowMs - one.atMs, nowMs) : cutShort(next, one, nowMs),
      output,
    );
}

export function cutShort(output: Output, decision: Decision, nowMs: number): Output {
  return withDoubt(finish(output, decision, nowMs, nowMs), "cut-short", nowMs);
}

function shifted(output: Output, decision: Decision, byMs: number, nowMs: number): Output {
  if (byMs === 0 || deadlineOf(decision) === NEVER) return output;
  const [untilMs, giveUpMs] = [decision.untilMs, decision.giveUpMs].map((ms) => ms && ms + byMs);
  return amend(output, decision, { atMs: decision.atMs + byMs, untilMs, giveUpMs }, nowMs);
}
