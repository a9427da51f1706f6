/** The stored values that expressions and rules read. */
import type { Value } from "../../protocols/messages.generated.ts";

/** An older reading is unknown to expressions. Many battery sensors report about once an hour. */
export const MAX_AGE_SECONDS = 3900;

export type Subject = "metric" | "state" | "event";

/** A reading, a change of a state, or an event. A reading or state without a value is unknown. */
export interface Sample {
  readonly timeMs: number;
  readonly value?: Value | undefined;
  /** The rule's `unless` is true, so the value does not count. */
  readonly isExcused?: boolean;
  /** A full disk has kept it out of the history. */
  readonly isUnstored?: boolean;
}
