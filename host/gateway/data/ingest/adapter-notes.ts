/** What the adapter of a third-party device passes to ingest beside its messages. */
import type { Shadow } from "../../../../protocols/messages.generated.ts";
import type { Session } from "./session.ts";

/** A report that is further ahead than this was made before the clock was set back. */
const AHEAD_MS = 1000;
/** A device whose time is within this of the gateway's may have the same clock. */
const SAME_CLOCK_MS = 120_000;

export interface AdapterTime {
  readonly uptimeUs: number;
  /** The time that the device itself has given. */
  readonly statedMs: number | undefined;
}

export interface AdapterNotes extends Pick<AdapterTime, "statedMs"> {
  /** The sender does not wait for the message to be stored. */
  readonly isPatient: boolean;
  /** How long it has waited for a shared sync before it was decoded. */
  readonly waitedMs?: number;
  /** It comes from the same payload as the message before it. */
  readonly continues: boolean;
  /** It has waited for an unknown time, so the time of its arrival is only an estimate. */
  readonly isEstimated?: boolean;
}

/** The states of a third-party device, which may be more than a message of the protocol can hold. */
export interface AdapterReport extends AdapterTime, Pick<AdapterNotes, "continues"> {
  readonly shadow: Shadow;
  /** The changes come from a backlog. */
  readonly isOld: boolean;
}

/** Returns the time of a report's readings, unless that would put it before the device's last report. */
export function timeOfReport(session: Session, { uptimeUs, statedMs }: AdapterTime, nowMs: number): number {
  // Readings are rounded in the same two steps.
  const originUs = Math.round(
    (statedMs === undefined ? session.originMs : statedMs - uptimeUs / 1000) * 1000,
  );
  const timeMs = Math.round(originUs / 1000 + uptimeUs / 1000);
  const { reportedMs = 0 } = session;
  if (reportedMs > nowMs + AHEAD_MS || timeMs > nowMs + AHEAD_MS) return Math.min(timeMs, nowMs);
  return timeMs >= reportedMs ? timeMs : Math.max(reportedMs, Math.min(reportedMs + 1, nowMs));
}

/**
 * Returns whether a report's time is the device's own, which a correction of the gateway's clock must not
 * move. A time near the gateway's may come from the same wrong clock. It moves, because a state that was left
 * in the future would hide all changes before then.
 */
export function hasOwnTime({ statedMs }: AdapterTime, timeMs: number, nowMs: number): boolean {
  return statedMs !== undefined && Math.abs(timeMs - statedMs) <= 1 && nowMs - timeMs > SAME_CLOCK_MS;
}
