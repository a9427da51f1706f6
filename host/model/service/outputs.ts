/** What a gateway answers about outputs. */
import type { Value } from "../../../protocols/messages.generated.ts";

/** The highest comes first. */
export const RANKS = ["interlock", "override", "condition", "ordinary"] as const;
export const SOURCES = ["person", "automation", "fleet", "device"] as const;
export const STATUSES = ["confirmed", "pending", "different"] as const;
export const OVERRIDE_SECONDS_MAX = 604_800;

export interface DecisionView {
  readonly value: Value;
  /** The writer in words, such as "automation water", "the device" or a user's name. */
  readonly by: string;
  readonly source: (typeof SOURCES)[number];
  readonly rank: (typeof RANKS)[number];
  readonly atMs: number;
  readonly untilMs?: number;
  /** Changes at the device are undone. */
  readonly isEnforced?: boolean;
}

export interface OutputView {
  readonly state: string;
  readonly decision: DecisionView;
  /** The value that the output gets when its timed decisions have ended, if that is another one. */
  readonly next?: { readonly value: Value; readonly atMs: number };
  readonly reported?: Value;
  /** "different" means that the device has answered with another value. */
  readonly status: (typeof STATUSES)[number];
  /** The recent decisions for another value that have lost, the newest first. */
  readonly overruled: readonly DecisionView[];
  /** Says in a sentence what is wrong or uncertain. */
  readonly problem?: string;
}

export interface InputService {
  /**
   * Takes a person's word that a device's present values are right, which ends their doubts. Without `values` it
   * confirms all. Rejects with DEVICE_UNKNOWN, or with REQUEST_INVALID if a value is another by now.
   */
  confirmValues(id: string, values?: Readonly<Record<string, Value>>): Promise<readonly string[]>;
}

export interface OutputService {
  /** Returns the outputs of a device that somebody has decided. Throws DEVICE_UNKNOWN. */
  outputs(id: string): readonly OutputView[];
  /** Sets values above all automations for a time. Rejects with SHADOW_INVALID or DEVICE_UNKNOWN. */
  overrideOutputs(
    id: string,
    values: Readonly<Record<string, Value>>,
    options: { readonly forSeconds: number; readonly by?: string },
  ): Promise<readonly OutputView[]>;
  /** Ends the trips of a board's switches. Rejects with REQUEST_INVALID, COMMAND_TIMEOUT or DEVICE_UNKNOWN. */
  resetOutputs(id: string, states: readonly string[]): Promise<readonly OutputView[]>;
  /** Ends the overrides of these states. */
  releaseOutputs(id: string, states: readonly string[]): Promise<readonly OutputView[]>;
}
