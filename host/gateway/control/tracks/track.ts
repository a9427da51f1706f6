/**
 * The terms of the rule engine. A track follows one rule on one series. It has no clock, and does not change
 * when it is asked, so the same samples always give the same breaches.
 */

import type { Breach } from "../../../model/alerts/breach.ts";
import type { Sample } from "../../../model/sample.ts";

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
