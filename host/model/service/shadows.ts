/** What a gateway answers about shadows. */
import type { Table } from "../../../protocols/app-data.ts";
import type { Value } from "../../../protocols/messages.generated.ts";

export interface ShadowView {
  readonly device: string;
  readonly desired: Readonly<Record<string, Value>>;
  readonly reported: Readonly<Record<string, Value>>;
  /** Desired entries that the device has not reported with the same value, except those that an update has left behind. */
  readonly delta: Readonly<Record<string, Value>>;
  /** Version of desired; rises by one at each change. */
  readonly version: number;
  readonly reportedVersion: number;
  /** Reported entries that nobody can change, such as a door's contact; absent when there are none. */
  readonly readOnly?: readonly string[];
  /** Who keeps each desired value from applying, such as "interlock leak". It is absent if nobody does. */
  readonly overruled?: Readonly<Record<string, string>>;
  /** Absent when there are none. */
  readonly conflicts?: readonly ShadowConflict[];
  /** The contents of the settings that are lists or records. `desired` and `reported` only name them. */
  readonly tables?: Readonly<Record<string, { readonly desired?: Table; readonly reported?: Table }>>;
  /** The values that the app has refused, each until its key is set again or the gateway restarts. */
  readonly refused?: Readonly<Record<string, { readonly value: Value; readonly reason: string }>>;
}

/** A change of desired values, where null removes a key. A list or a record may also be given as JSON. */
export type DesiredPatch = Readonly<Record<string, Value | Table | null>>;

/** A key that gateways changed concurrently. Writing the key again resolves the conflict. */
export interface ShadowConflict {
  readonly key: string;
  /** The conflicting writes. The first is the current desired value. */
  readonly writes: readonly {
    /** Absent for a write of the whole shadow, and for a removal because the merged shadow was full. */
    readonly gateway?: string;
    /** Absent for a removal. */
    readonly value?: Value;
  }[];
}

export interface DesiredOptions {
  readonly ifVersion?: number;
  /** Changes at the device are undone, until a person or an automation sets another value. */
  readonly enforce?: boolean;
  /** The values do not replace an automation's. A fleet server's desired state writes in this way. */
  readonly yieldToAutomations?: boolean;
  /** Who decides. */
  readonly by?: string | undefined;
}

export interface ShadowService {
  shadow(id: string): ShadowView;
  /**
   * Changes desired values, where null removes a key. Resolves when the change is on disk. Rejects with
   * SHADOW_INVALID, SHADOW_VERSION or DEVICE_UNKNOWN.
   */
  setDesired(id: string, patch: DesiredPatch, options?: DesiredOptions): Promise<ShadowView>;
}
