/** What passes between the reconciler and the adapter of a third-party device. */
import type { Value } from "../../../protocols/messages.generated.ts";
import type { DoubtReason } from "../../model/value-doubts.ts";

export interface Observation {
  /** The states are the device's latest, but by its clock they are from more than a minute ago. */
  readonly isOld?: boolean;
  readonly states: Readonly<Record<string, Value>>;
  /** These states are the newest that are known, but the device has sent them some time ago. */
  readonly late?: Readonly<Record<string, Value>> | undefined;
  /** These of `states` answer a question or a write, so the device itself has just sent them. */
  readonly answers?: readonly string[] | undefined;
  /** These values are newer than the known ones, but no live message has brought them. */
  readonly doubtful?: Doubtful | undefined;
  /** The device has no other states. */
  readonly isWhole?: boolean;
  /** How long ago the device started, if the message says so. */
  readonly uptimeMs?: number | undefined;
  /** The device has missed a poll or closed its connection just before, so it may have restarted. */
  readonly followsGap?: boolean;
  /** Asks a polled device again. A change at such a device may be as old as the answer before. */
  readonly pollNow?: () => void;
}

export interface Doubtful {
  readonly reason: DoubtReason;
  readonly states?: Readonly<Record<string, Value>>;
  readonly readings?: Readonly<Record<string, number>>;
  /** A bridge vouches that it has heard nothing newer since it last heard the device. */
  readonly isUpToDate?: boolean;
  /** The device has just reported, and its bridge has added the cache that it has reloaded. */
  readonly isReport?: boolean;
}

/** One attempt at setting a state. Only the reconciler (features/outputs) repeats it. */
export interface Write {
  readonly state: string;
  readonly value: Value;
  /** What the device's own timer should do, if it has one. A write without this cancels that timer. */
  readonly next?: { readonly value: Value; readonly inMs: number } | undefined;
  /** An earlier write, perhaps by another node, may have left a timer running. */
  readonly mayHaveTimer: boolean;
  /** It is a desired value. A broker may keep it for a sleeping device, and it must not press a button. */
  readonly isDesired: boolean;
  /** Returns false once a newer decision has replaced it. An adapter that had to wait asks again. */
  isWanted(): boolean;
}

/** "timed" means that the device's timer was set too, and "unreported" that no report will ever follow. */
export type WriteOutcome = "sent" | "timed" | "unreported";
