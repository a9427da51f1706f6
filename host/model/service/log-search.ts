/** Search in the events, log lines and errors of a site's devices, and in the lines of its gateways. */
import type { Value } from "../../../protocols/messages.generated.ts";

/** Levels of log lines and severities of events on one scale, the lowest first. */
export const LEVELS = ["trace", "debug", "info", "warning", "error", "critical", "fatal"] as const;
export type Level = (typeof LEVELS)[number];
export const ENTRY_TYPES = ["event", "log", "error", "gateway"] as const;

export interface LogEntry {
  /** Unique at one gateway; ids sort by time. */
  readonly id: string;
  readonly timeMs: number;
  /** Empty for a gateway's line that is about none. */
  readonly device: string;
  readonly type: (typeof ENTRY_TYPES)[number];
  readonly level: Level;
  /** The event's name, the error's code, "log", or the gateway's name. */
  readonly name: string;
  readonly text?: string;
  readonly value?: Value;
  /** Id of the message's trace, where tracing is on. */
  readonly trace?: string;
}

export type GatewayLine = Omit<LogEntry, "id" | "type" | "value">;

/** All that is given must fit. */
export interface LogQuery {
  /** Words in the device's id, the name, the text, the value or the trace, in any order and case. */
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
