/** Search in the events, log lines and errors of a site's devices. */
import type { Value } from "../../protocols/messages.generated.ts";

/** Levels of log lines and severities of events on one scale, the lowest first. */
export const LEVELS = ["trace", "debug", "info", "warning", "error", "critical", "fatal"] as const;
export type Level = (typeof LEVELS)[number];
export const ENTRY_TYPES = ["event", "log", "error"] as const;

export interface LogEntry {
  /** Unique at one gateway; ids sort by time. */
  readonly id: string;
  readonly timeMs: number;
  readonly device: string;
  readonly type: (typeof ENTRY_TYPES)[number];
  readonly level: Level;
  /** The event's name, the error's code, or "log". */
  readonly name: string;
  readonly text?: string;
  readonly value?: Value;
}

/** All that is given must fit. */
export interface LogQuery {
  /** Words in the device's id, the name, the text or the value, in any order and case. */
  readonly text?: string;
  /** This one or higher. */
  readonly level?: Level;
  readonly type?: LogEntry["type"];
  readonly device?: string;
  readonly fromMs?: number;
  readonly toMs?: number;
  /** `next` of the page before. */
  readonly before?: string;
  readonly limit: number;
}

export interface LogResults {
  /** Newest first. */
  readonly entries: readonly LogEntry[];
  /** Absent at the end. One call does bounded work, so even an empty page may have a next one. */
  readonly next?: string;
}
