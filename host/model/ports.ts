/** What the layers of a gateway know of each other where neither may import the other. */
import { type ErrorContext, isTardigradeError, messageOf } from "../../protocols/error.ts";
import type { Value } from "../../protocols/messages.generated.ts";
import type { ErrorCode, Severity } from "../../protocols/table.ts";
import type { DeviceModel } from "./device-model.ts";

/** Stamps of the hybrid logical clock, each above the one before. */
export interface Stamps {
  /** Throws QUEUE_FULL while the bound of the stamps is not on disk. */
  next(): bigint;
  /** The highest given or taken in. */
  last(): bigint;
  /**
   * Takes in a device's stamp, so that the next is above it. False for one that is too far ahead, of which
   * nothing is taken in.
   */
  receive(stamp: bigint): boolean;
}

/** A clock whose stamps are given up to a bound that is on disk; host/core/hybrid-clock.ts is one. */
export interface StampClock {
  /** Throws CLOCK_DRIFT at the bound. */
  tick(): bigint;
  last(): bigint;
  /** Takes in a stamp of another machine. How far ahead it may be is judged by the caller. */
  receive(stamp: bigint): void;
  boundPersisted(bound: bigint): void;
}

export interface Report {
  readonly component: string;
  readonly device?: string;
  readonly message?: string;
  /** Where it differs from the code's own, as an error record of a device may; those are counted apart. */
  readonly severity?: Severity;
  /** How often it happened, where one report stands for many. Default 1. */
  readonly times?: number;
  readonly context?: ErrorContext;
}

export interface Raised {
  readonly code: ErrorCode;
  /** Its first sentence is the summary. The rest is the next step, or the cause if `advice` is set. */
  readonly message: string;
  /** The next step. */
  readonly advice?: string;
  readonly device?: string;
  /** The further devices that the message names. */
  readonly reads?: readonly string[];
  /** The component whose failure causes this condition. If that has an alert, this one is listed under it. */
  readonly causedBy?: string | undefined;
}

/** Where every layer reports what went wrong. Never throws. */
export interface ErrorReports {
  report(code: ErrorCode, report: Report): void;
  /** Raises a condition that lasts until its id is cleared. Raising it again replaces its code and text. */
  raise(id: string, alert: Raised): void;
  clear(id: string): void;
}

export function codeOf(error: unknown): ErrorCode {
  return isTardigradeError(error) ? error.code : "INTERNAL";
}

/** Whatever was thrown, as a report. */
export function reportError(monitor: ErrorReports, component: string, error: unknown): void {
  const message = messageOf(error);
  monitor.report(codeOf(error), { component, message });
}

/** What links tell of whether a device is there. */
export interface PresenceSink {
  heard(device: string): void;
  /** The device's last will, or its own word. */
  hint(device: string, word: string): void;
  /** The last that is known of one that has not been heard. */
  wasGone(device: string): void;
  isGone(device: string): boolean;
  bridged(device: string, isUp: boolean): void;
  /** Its silence means something only after so long. */
  setSilence(device: string, silenceMs: number): void;
  /** It speaks when it has something to say. */
  setFree(device: string): void;
}

/** The part of links/proxy-port.ts through which a feature speaks for a device of its own. */
export interface VirtualPort {
  describe(
    description: DeviceModel & Record<"board" | "app" | "version", string> & { commands: readonly string[] },
  ): void;
  report(entries: Readonly<Record<string, Value>>, readOnly: readonly string[]): void;
  event(name: string, value: undefined): void;
  heard(): void;
}

/** Which devices this gateway serves, where several share a site. */
export interface Ownership {
  readonly isShared: boolean;
  serves(device: string): boolean;
  /** Only this gateway can reach it. */
  keepLocal(device: string): void;
}

/** A restore leaves this empty file in the data folder, and the next start of the gateway removes it. */
export const RESTORED_MARK = "just-restored";
/** This file in the data folder takes the decisions that a full disk has no room for. */
export const CONTROL_RESERVE = "control-reserve";
/** This one takes the changes of the alerts. */
export const ALERTS_RESERVE = "alerts-reserve";
/** This file counts the readings that wait in memory while the disk is full. */
export const UNSTORED_READINGS = "unstored-readings";
/** The file that says when the gateway has last run. */
export const LAST_ALIVE = "last-alive";
/** The file that names the machine's boot while the gateway runs. */
export const BOOT_MARK = "running-in-boot";

/** Makes a write to the log. Returns undefined if the log refuses it with QUEUE_FULL, and throws any other error. */
export function unlessFull<Written>(write: () => Written): Written | undefined {
  try {
    return write();
  } catch (error) {
    if (codeOf(error) === "QUEUE_FULL") return undefined;
    throw error;
  }
}
