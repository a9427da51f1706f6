/**
 * The terms of the rule engine. A track follows one rule on one series. It has no clock, and does not change
 * when it is asked, so the same samples always give the same breaches.
 */
import type { Sample } from "../../../model/sample.ts";

export type Limit = "above" | "below" | "risesPerMinute" | "fallsPerMinute";

/** A span of time in which a rule was broken. All its times come from the samples. */
export interface Breach {
  readonly sinceMs: number;
  /** When it had lasted long enough for an alert. */
  readonly firedMs: number;
  /** When the value became good again. A relapse takes this back, until the breach is closed. */
  readonly endedMs?: number | undefined;
  /** Nothing that happens later belongs to it. */
  readonly isClosed?: boolean;
  readonly last: Sample;
  /** The sample that was furthest beyond a limit. */
  readonly worst?: Violation & Sample;
  /** The limit that the newest bad sample was beyond. */
  readonly limit?: Limit | undefined;
  /** The longest time for which one bad value was taken to hold. */
  readonly heldMs?: number;
  /** The number of its events. */
  readonly count?: number;
}

export interface Violation {
  readonly limit?: Limit;
  /** How far the value is beyond the limit. */
  readonly excess: number;
}

export interface Track {
  /** Takes the next sample in the order of time. Returns the breach that had closed by then, if any. */
  add(sample: Sample): Breach | undefined;
  /** Returns the present breach as it will be at a time, if no further sample comes. */
  at(timeMs: number): Breach | undefined;
  /** Returns whether nothing from before its first sample can still matter at a time. */
  restsAt(timeMs: number): boolean;
  /** Continues a breach that began before the samples that are at hand. */
  resume(breach: Breach): void;
  /** A new track would judge the next samples in the same way. */
  readonly isBlank: boolean;
}
