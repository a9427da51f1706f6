/** Estimates how long a board without a backlog can hold an app's readings while its link is down. */
import { encodeMessage } from "../../../protocols/message.ts";
import { LIMITS } from "../../../protocols/table.ts";

/** What setup() has declared. */
export interface Sampling {
  readonly metrics: number;
  readonly periodsMs: readonly number[];
}

/** A round is one reading of each metric. */
export interface OutboxRoom {
  readonly rounds: number;
  readonly metrics: number;
  /** The period of the timer that probably records. */
  readonly periodMs: number;
}

/** As in firmware/system/outbox.ts and sizes.ts: the retained bytes before the ring, and the readings of a message. */
const USUAL = { headBytes: 2796, readingsMax: LIMITS.READINGS_MAX };
const COMPACT = { headBytes: 1420, readingsMax: 16 };
const RECORD_HEAD_BYTES = 12;
/** A faster timer usually controls something, and records nothing. */
const PERIOD_MS = { least: 1000, assumed: 10_000 };
/** The numbers in a message after a day, which take more bytes than those after a start. */
const HEAD = { kind: "telemetry", boot: 100, seq: 100_000, uptimeUs: 86_400e6, hlc: 1n << 56n } as const;

/** Returns undefined for an app without metrics. It assumes unrounded values, which take the most room. */
export function outboxRoomOf(
  sampling: Sampling | undefined,
  board: { readonly retainedBytes: number; readonly isCompact?: boolean },
): OutboxRoom | undefined {
  if (!sampling?.metrics) return undefined;
  const { metrics, periodsMs } = sampling;
  const { headBytes, readingsMax } = board.isCompact ? COMPACT : USUAL;
  let roundBytes = 0;
  for (let left = metrics; left > 0; left -= readingsMax) {
    const length = Math.min(left, readingsMax);
    const readings = Array.from({ length }, (_, metric) => ({ metric, offsetUs: 0, value: 0.1 }));
    roundBytes += RECORD_HEAD_BYTES + 4 * Math.ceil(encodeMessage({ ...HEAD, readings }).length / 4);
  }
  const slow = periodsMs.filter((ms) => ms >= PERIOD_MS.least);
  const periodMs =
    slow.length > 0 ? Math.min(...slow) : periodsMs.length > 0 ? Math.max(...periodsMs) : PERIOD_MS.assumed;
  // The ring leaves room for one message unused where it wraps around.
  return {
    rounds: Math.max(1, Math.floor((board.retainedBytes - headBytes) / roundBytes) - 1),
    metrics,
    periodMs,
  };
}
