/** The forwarder's alerts: what holds it up, what it is about to lose, and what it has lost. */
import type { Clock, Meter } from "../../../io/seams.ts";
import { HOUR_MS } from "../../../store/history/streams.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import type { ErrorMonitor } from "../../data/errors/error-monitor.ts";
import type { MessageParts } from "./forwarder-message.ts";
import { NO_READINGS, sumOf, type Tally, UnsentTally } from "./unsent-tally.ts";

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
  lostUpstream: "forward lost upstream",
  notResent: "forward not resent",
  unrepaired: "forward unrepaired",
  uncompared: "forward uncompared",
} as const;
/** These report messages that were missed or sent twice, so they stay long enough to be seen. */
const NOTICES = [
  ALERT.missed,
  ALERT.damaged,
  ALERT.uncopied,
  ALERT.forgotten,
  ALERT.lostUpstream,
  ALERT.notResent,
  ALERT.unrepaired,
] as const;
export const NOTICE_MS = 3_600_000;
/** The warning comes when the backlog takes this share of the log. */
const ENDANGERED_SHARE = 0.75;
/**
 * Each new text of an alert is written to the site's store, so a growing figure is updated only this often.
 */
const UPDATE_MS = 60_000;
const IN_HISTORY = "The readings are still in the history, from which `tardi export` writes them to a file.";
const FROM_HISTORY = "The fleet server gets the readings from the history, but not the events and states.";
const DEVICES_NAMED = 3;

export interface AlertParts extends Pick<MessageParts, "interpreter" | "takesCorrections"> {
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
  /** Counts the times that stored messages could not be forwarded. */
  losses = 0;
  readonly #unsent: UnsentTally;
  readonly #options: AlertParts;
  readonly #updatedMs = new Map<string, number>();
  /** When this forwarder began, or last lost something. */
  #noticeMs: number;
  /** What the open alerts have reported. The bytes are those whose readings were not counted in time. */
  #missed = { tally: NO_READINGS, bytes: 0 };
  #unrepaired = { tally: NO_READINGS, hours: new Set<number>(), devices: new Set<string>() };

  constructor(options: AlertParts) {
    this.#options = options;
    this.#unsent = new UnsentTally(options);
    this.#noticeMs = options.clock.monotonicMs();
  }

  /** Raises or updates an alert, or ends it if there is no message. */
  set(id: string, message: string | undefined): void {
    const { monitor, clock } = this.#options;
    if (message === undefined) return monitor.clear(id);
    const ageMs = clock.monotonicMs() - (this.#updatedMs.get(id) ?? 0);
    if (monitor.isRaised(id) && ageMs < UPDATE_MS) return;
    monitor.raise(id, { code: "FORWARD_BLOCKED", message });
    this.#updatedMs.set(id, clock.monotonicMs());
  }

  /** Reports that retention has deleted a part of the log that the forwarder had not read. */
  missed(from: number, to: number): void {
    const { target, meter, monitor } = this.#options;
    const counted = this.#unsent.between(from, to);
    const before = monitor.isRaised(ALERT.missed) ? this.#missed : { tally: NO_READINGS, bytes: 0 };
    const [tally, bytes] = [
      sumOf(before.tally, counted ?? NO_READINGS),
      before.bytes + (counted ? 0 : to - from),
    ];
    this.#missed = { tally, bytes };
    meter.count("tardigrade_forward_missed_bytes_total", undefined, to - from);
    const hours = ((tally.toMs - tally.fromMs) / HOUR_MS).toFixed(1);
    const parts = [
      tally.fromMs <= tally.toMs && `${tally.readings} readings of ${hours} hours (${spanText(tally)})`,
      bytes > 0 && `${bytes} bytes of the log`,
    ].filter(Boolean);
    if (parts.length === 0) return;
    this.#lost(
      ALERT.missed,
      `Up to ${parts.join(" and ")} were deleted by retention before they could be forwarded to ${target}.`,
      "Raise store.retentionMb to cover longer outages.",
    );
  }

  damaged(bytes: number): void {
    this.#lost(
      ALERT.damaged,
      `${bytes} bytes of the log are damaged, so their messages cannot be forwarded to ${this.#options.target}.`,
      "Check the disk.",
    );
  }

  /** Reports records of another node that never reached this node's log. */
  uncopied(node: string): void {
    this.#lost(
      ALERT.uncopied,
      `Messages of node ${node} were deleted by retention before this node could copy them, so they are not ` +
        `forwarded to ${this.#options.target}.`,
      "Raise store.retentionMb to cover longer partitions.",
    );
  }

  /** They are not sent again, because the subscribers that did get them rely on getting each only once. */
  lostUpstream(lastMs: number | undefined): void {
    const until =
      lastMs === undefined ? "before this forwarder started" : `until ${minuteText(lastMs + 60_000)} UTC`;
    this.#notice(
      ALERT.lostUpstream,
      `${this.#options.target} has lost its recent state, as after a crash. Its subscribers may lack messages that ` +
        `it acknowledged ${until}, if they had not fetched them yet. ${IN_HISTORY} Make that broker save its ` +
        "messages more often.",
    );
  }

  notResent(): void {
    this.#notice(
      ALERT.notResent,
      `The fleet server's database may have lost messages that retention has deleted from the log. ${FROM_HISTORY}`,
    );
  }

  /** Reports readings that the comparison with a fleet server could not repair. */
  unrepaired(device: string, gaps: readonly (readonly [hourMs: number, readings: number])[]): void {
    if (gaps.length === 0) return;
    const { monitor, meter } = this.#options;
    if (!monitor.isRaised(ALERT.unrepaired))
      this.#unrepaired = { tally: NO_READINGS, hours: new Set(), devices: new Set() };
    for (const [fromMs, readings] of gaps) {
      this.#unrepaired.tally = sumOf(this.#unrepaired.tally, { readings, fromMs, toMs: fromMs + HOUR_MS });
      this.#unrepaired.hours.add(fromMs);
      meter.count("tardigrade_forward_unrepaired_total", undefined, readings);
    }
    const { tally, hours, devices } = this.#unrepaired;
    if (devices.size <= DEVICES_NAMED) devices.add(device);
    const names =
      [...devices].slice(0, DEVICES_NAMED).join(", ") + (devices.size > DEVICES_NAMED ? " and others" : "");
    this.#notice(
      ALERT.unrepaired,
      `The fleet server lacks ${tally.readings} readings of ${names} in ${hours.size} hour${hours.size > 1 ? "s" : ""} ` +
        `(${spanText(tally)}), or has them at other times. That cannot be repaired. Its table fleet.gaps lists the ` +
        "hours, and `tardi export` writes what this site has of them to a file.",
    );
  }

  /** Reports why the comparison with a fleet server keeps failing, or that it works again. */
  uncompared(cause: string | undefined): void {
    const message = `The site cannot compare its data with the fleet server's: ${cause}. Check the server's log.`;
    this.set(ALERT.uncompared, cause && message);
  }

  /** Call it every few seconds, with the offset from which the log is still needed. */
  look(cursor: number): void {
    const { log, logBytesMax, target, clock, monitor } = this.#options;
    const safeFrom = logBytesMax === undefined ? 0 : log.startOfNewest(logBytesMax * ENDANGERED_SHARE);
    const isEndangered = cursor < safeFrom;
    this.#unsent.cover(cursor, safeFrom);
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
    for (const id of [ALERT.blocked, ALERT.refused, ALERT.unsteady, ALERT.endangered, ALERT.uncompared])
      monitor.clear(id);
    for (const id of NOTICES)
      if (monitor.isRaised(id)) clock.alarm(NOTICE_MS, () => monitor.clear(id), { background: true });
  }

  #lost(id: string, what: string, advice: string): void {
    this.losses += 1;
    this.#notice(id, `${what} ${this.#options.takesCorrections ? FROM_HISTORY : IN_HISTORY} ${advice}`);
  }

  #notice(id: string, message: string): void {
    this.#noticeMs = this.#options.clock.monotonicMs();
    this.#options.monitor.raise(id, { code: "FORWARD_BLOCKED", message });
  }
}

function spanText({ fromMs, toMs }: Tally): string {
  return `${minuteText(fromMs)} to ${minuteText(toMs)} UTC`;
}

function minuteText(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 16).replace("T", " ");
}
