/** Why the present value of a metric or a state is in doubt. Such a value may stop a machine, but starts none. */
import type { Value } from "../../protocols/messages.generated.ts";

/** Each of these sentences follows the name of a value. */
export const DOUBT_REASONS = {
  repeated: "comes from a retained message or a bridge's cache",
  late: "has arrived late",
  reloaded: "changed when its bridge started, so it may come from an outdated cache",
  restored: "comes from a backup",
  overdue: "has not been reported since the device was missing",
} as const;

export type DoubtReason = keyof typeof DOUBT_REASONS;

export interface ValueDoubt {
  readonly reason: DoubtReason;
  /** The value that has caused the doubt. */
  readonly value: Value;
  /** The last live value. It is absent if that no longer says anything about the present. */
  readonly former?: Value;
  /** When `former` was measured, if it is a reading. */
  readonly formerMs?: number;
}

/** By the name of the metric or state. */
export type ValueDoubts = Readonly<Record<string, ValueDoubt>>;
