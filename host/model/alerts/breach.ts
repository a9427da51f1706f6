/** A breach is a span of time in which a rule was broken. */
import type { Sample } from "../sample.ts";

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
  /** When the last event came that followed a pause of five minutes. */
  readonly resumedMs?: number;
}

export interface Violation {
  readonly limit?: Limit;
  /** How far the value is beyond the limit. */
  readonly excess: number;
}
