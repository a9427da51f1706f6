/** What a gateway answers about a board that has replaced another. */
import type { Value } from "../../../protocols/messages.generated.ts";

export const INHERITED_KINDS = ["setting", "calibration", "total"] as const;

/** A value of the old board that the new one does not have yet. */
export interface InheritedView {
  readonly name: string;
  readonly kind: (typeof INHERITED_KINDS)[number];
  /** A table has the text that names it. */
  readonly value?: Value;
  readonly unit?: string;
  /** It waits for a person, who takes it over or keeps the new board's. */
  readonly isAsked?: boolean;
  /** Says in a sentence why it cannot be restored now. */
  readonly problem?: string;
}

export interface ReplacementService {
  /**
   * Takes over the old board's values that are asked about, or keeps the new board's. Without `names` that applies to
   * all. Resolves with their names. Rejects with DEVICE_UNKNOWN or REQUEST_INVALID.
   */
  settleReplacement(id: string, choice: "old" | "new", names?: readonly string[]): Promise<readonly string[]>;
}
