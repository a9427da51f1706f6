/** What `tardi what-if` finds. `--json` prints a Report as it is. */
import type { Severity } from "../../../../protocols/table.ts";

/** The failures are tried in this order, so that those which disturb the most come last. */
export const FAILURE_KINDS = [
  "rule",
  "sensor",
  "device",
  "bridge",
  "bus",
  "receiver",
  "broker",
  "disk",
  "node",
  "mains",
] as const;
export type FailureKind = (typeof FAILURE_KINDS)[number];

/**
 * The worst is first.
 *
 * - unattended: no person is told in time, or a rule or an interlock does not protect what it should.
 * - unknown: the failure could not be simulated.
 * - quiet: nobody is told, because the device is idle or ignored on purpose.
 */
export const VERDICTS = ["unattended", "unknown", "quiet", "attended"] as const;
export type Verdict = (typeof VERDICTS)[number];

export interface Blind {
  readonly kind: "alarm" | "rule" | "interlock" | "output" | "automation" | "computed value";
  readonly name: string;
}

export interface Told {
  /** A receiver's name, or "heartbeat" for the outside service that misses the gateway's calls. */
  readonly receiver: string;
  readonly afterSeconds: number;
  readonly message: string;
  readonly severity?: Severity;
  readonly code?: string;
}

/** A change of the settings, or advice where no setting helps. */
export type Fix =
  | { readonly action: "advice"; readonly text: string }
  | {
      /** "add" appends the value to the list at the key. */
      readonly action: "add" | "set" | "remove";
      /** A key such as `interlocks[0].ifUnknown`. */
      readonly key: string;
      readonly value?: unknown;
      /** The file and the line to edit, such as "tardigrade.yaml:12". */
      readonly place?: string;
    };

export interface Outcome {
  readonly verdict: Verdict;
  /** Why the verdict is not "attended", in sentences. */
  readonly reasons: readonly string[];
  readonly blind: readonly Blind[];
  /** What the outputs do, in sentences. */
  readonly outputs: readonly string[];
  readonly told: readonly Told[];
  readonly fixes: readonly Fix[];
}

export interface Row extends Outcome {
  /** The word that selects it, such as `device:fv-1`. */
  readonly id: string;
  readonly site: string;
  readonly kind: FailureKind;
  readonly what: string;
  /** The ids of the failures that were not tried, because they differ from this one only in their device. */
  readonly alike: readonly string[];
}

export interface Report {
  /** They are sorted by their verdicts. */
  readonly rows: readonly Row[];
  /** What was assumed or left out, in sentences. */
  readonly limits: readonly string[];
}

export function untried(verdict: Verdict, reason: string, fixes: readonly Fix[] = []): Outcome {
  return { verdict, reasons: [reason], blind: [], outputs: [], told: [], fixes };
}
