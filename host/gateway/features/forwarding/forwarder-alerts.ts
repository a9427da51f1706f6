/** The forwarder's alerts: what holds it up, what it is about to lose, and what it has lost. */
import type { Clock, Meter } from "../../../io/seams.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import type { ErrorMonitor } from "../../runtime/error-monitor.ts";

/** The ids of the alerts. */
export const ALERT = {
  blocked: "forward",
  refused: "forward refused",
  unsteady: "forward connection",
  endangered: "forward retention",
  missed: "forward missed",
  damaged: "forward damaged",
  uncopied: "forward uncopied",
  forgotten: "forward forgotten",
} as const;
/** These report messages that were missed or sent twice, so they stay long enough to be seen. */
const NOTICES = [ALERT.missed, ALERT.damaged, ALERT.uncopied, ALERT.forgotten] as const;
export const NOTICE_MS = 3_600_000;
/** The warning comes when the backlog takes this share of the log. */
const ENDANGERED_SHARE = 0.75;
/**
 * Each new text of an alert is written to the site's store, so a growing figure is updated only this often.
 */
const UPDATE_MS = 60_000;
const IN_HISTORY = "The readings are still in the history, from which `tardi export` writes them to a file.";

export interface AlertParts {
  /** The upstream broker as people see it, without credentials. */
  readonly target: string;
  readonly log: SegmentLog;
  /** Retention keeps this much of the log. */
  readonly logBytesMax?: number;
  readonly clock: Clock;
  readonly monitor: ErrorMonitor;
  readonly meter: Meter;
}

export class ForwarderAlerts {
  readonly #options: AlertParts;
  readonly #updatedMs = new Map<string, number>();
  /** When this forwarder began, or last lost something. */
  #noticeMs: number;
  #missedBytes = 0;

  constructor(options: AlertParts) {
    this.#options = options;
    this.#noticeMs = options.clock.monotonicMs();
  }

  /** Raises or updates an alert, or ends it if there is no message. */
  set(id: string, message: string | undefined): void {
    const { monitor, clock } = this.#options;
    if (message === undefined) return monitor.clear(id);
    if (!monitor.isRaised(id)) monitor.raise(id, { code: "FORWARD_BLOCKED", message });
    else if (clock.monotonicMs() - (this.#updatedMs.get(id) ?? 0) >= UPDATE_MS) monitor.update(id, message);
    else return;
    this.#updatedMs.set(id, clock.monotonicMs());
  }

  /** Reports that retention has deleted a part of the log that the forwarder had not read. */
  missed(bytes: number): void {
    const { target, meter, monitor } = this.#options;
    this.#missedBytes = bytes + (monitor.isRaised(ALERT.missed) ? this.#missedBytes : 0);
    meter.count("tardigrade_forward_missed_bytes_total", undefined, bytes);
    this.#notice(
      ALERT.missed,
      `Up to ${this.#missedBytes} bytes of the log were deleted by retention before they could be forwarded to ` +
        `${target}. ${IN_HISTORY} Raise store.retentionMb to cover longer outages.`,
    );
  }

  damaged(bytes: number): void {
    this.#notice(
      ALERT.damaged,
      `${bytes} bytes of the log are damaged, so their messages cannot be forwarded to ` +
        `${this.#options.target}. Check the disk. ${IN_HISTORY}`,
    );
  }

  /** Reports records of another node that never reached this node's log. */
  uncopied(node: string): void {
    this.#notice(
      ALERT.uncopied,
      `Messages of node ${node} were deleted by retention before this node could copy them, so they are not ` +
        `forwarded to ${this.#options.target}. ${IN_HISTORY} Raise store.retentionMb to cover longer partitions.`,
    );
  }

  /** Call it every few seconds, with the offset from which the log is still needed. */
  look(cursor: number): void {
    const { log, logBytesMax, target, clock, monitor } = this.#options;
    const isEndangered =
      logBytesMax !== undefined && cursor < log.startOfNewest(logBytesMax * ENDANGERED_SHARE);
    const warning =
      `The messages that wait for ${target} fill more than ${ENDANGERED_SHARE * 100} % of the log. When it is ` +
      "full, retention deletes the oldest of them. Restore the uplink, or raise store.retentionMb.";
    this.set(ALERT.endangered, isEndangered ? warning : undefined);
    if (clock.monotonicMs() - this.#noticeMs >= NOTICE_MS && !monitor.isRaised(ALERT.blocked))
      for (const id of NOTICES) monitor.clear(id);
  }

  /** The next forwarder, which may be on another node, raises what is still true. */
  close(): void {
    const { monitor, clock } = this.#options;
    for (const id of [ALERT.blocked, ALERT.refused, ALERT.unsteady, ALERT.endangered]) monitor.clear(id);
    for (const id of NOTICES)
      if (monitor.isRaised(id)) clock.alarm(NOTICE_MS, () => monitor.clear(id), { background: true });
  }

  #notice(id: string, message: string): void {
    this.#noticeMs = this.#options.clock.monotonicMs();
    this.set(id, message);
    this.#options.monitor.update(id, message);
  }
}
