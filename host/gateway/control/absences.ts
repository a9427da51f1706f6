/**
 * Stores when a device was absent, so that the history shows a gap (model/gaps.ts), and so that an integral leaves
 * that time out on every node, after a restart, and when it is computed again.
 *
 * An absence begins when the device is lost, but counts only once DEVICE_SILENT reports it. A time without a gateway or
 * a broker is an absence too. Each absence lasts until its device is heard again.
 */

import type { Absence } from "../../model/absence.ts";
import { SITE_GAP } from "../../model/alerts/records.ts";
import { ABSENCE_EDGE_MS, type Gap } from "../../model/gaps.ts";
import { unlessFull } from "../../model/ports.ts";
import type { DeviceRow } from "../data/state/device-row.ts";
import type { AlertParts } from "./alert-parts.ts";
import { needsBroker, VIRTUAL_APP } from "./expressions/sources.ts";

/** A row keeps this many. If results from before the oldest are computed again, they hold the last value instead. */
const ABSENCES_MAX = 16;
/** A gateway may run this long after the last time that it has noted (alerts/watches/absence.ts). */
const NOTE_MS = 60_000;
/** A restart takes less than this. */
const GAP_MS_MIN = 60_000;
/** The devices are given the site's gap within this time of its end. Each has found its node by then. */
const RECENT_MS = 30 * 60_000;

export class Absences {
  readonly #parts: AlertParts;
  /** When each device that is not online was lost, by the monotonic clock. */
  readonly #lostMs = new Map<string, number>();
  /** When each device with an open absence has returned, by the monotonic clock. */
  readonly #returnedMs = new Map<string, number>();
  /** When each device first came online since this node's start, by the monotonic clock. */
  readonly #arrivedMs = new Map<string, number>();
  /** The time before its start of which this node knows by itself that no gateway has stored anything. */
  #ownGap: Gap | undefined;
  /** The offset of the last record. The rows must have it before they are compared again. */
  #offset = -1;

  constructor(parts: AlertParts) {
    const { host, lastAliveMs } = parts;
    this.#parts = parts;
    // A gateway that runs alone knows its gap better than the site's record, which has only long ones.
    if (lastAliveMs === undefined || host.ownership.isShared) return;
    const fromMs = host.projection.rows
      .values()
      .reduce((ms, row) => Math.max(ms, row.lastSeenMs + 1), lastAliveMs + NOTE_MS);
    this.#ownGap = { fromMs: Math.ceil(fromMs), toMs: this.#wallMsOf() };
  }

  /** An idle device is meant to be silent. Only the owner can tell, so every node asks the findings. */
  isGone(device: string): boolean {
    const silence = this.#parts.findings.conditions.get(`silent ${device}`);
    return silence !== undefined && !silence.isOutOfService;
  }

  left(device: string): void {
    if (!this.#lostMs.has(device)) this.#lostMs.set(device, this.#parts.host.clock.monotonicMs());
  }

  returned(device: string): void {
    const { host } = this.#parts;
    const nowMs = host.clock.monotonicMs();
    this.#lostMs.delete(device);
    this.#arrivedMs.getOrInsert(device, nowMs);
    if (isOpen(host.row(device)?.absences?.at(-1))) this.#returnedMs.set(device, nowMs);
  }

  /** Returns when the broker was lost, if a device that is silent for so long would be reported. */
  brokerLostMs(): number | undefined {
    const { host, findings, settings } = this.#parts;
    const sinceMs = findings.conditions.get(findings.own("broker"))?.sinceMs;
    if (sinceMs === undefined) return undefined;
    return host.clock.wallMs() - sinceMs < settings().silentSeconds * 1000 ? undefined : sinceMs;
  }

  /** Takes each row of a restored backup, before any device is heard. */
  restored({ lastSeenMs }: DeviceRow): void {
    const { ranUntilMs, clock } = this.#parts.host;
    const fromMs = Math.max(this.#ownGap?.fromMs ?? 0, Math.ceil(lastSeenMs) + 1, ranUntilMs);
    this.#ownGap = { fromMs, toMs: Math.ceil(clock.wallMs()) };
  }

  /** An absence is open, or a time without a gateway or a broker may begin one. */
  get isBusy(): boolean {
    if ((this.#stoppedMs() ?? this.brokerLostMs()) !== undefined) return true;
    return this.#parts.host.projection.rows.values().some(({ absences }) => isOpen(absences?.at(-1)));
  }

  /** What a full disk refuses is written at a later tick. */
  tick(): void {
    const { host, findings } = this.#parts;
    if (this.#offset > host.projection.applied) return;
    const [stoppedMs, brokerLostMs] = [this.#stoppedMs(), this.brokerLostMs()];
    const isAnyUnheard = stoppedMs !== undefined || brokerLostMs !== undefined;
    const troubled = new Set(Array.from(findings.conditions.all().values(), ({ device }) => device));
    for (const row of host.projection.rows.values()) {
      const last = row.absences?.at(-1);
      if (!isAnyUnheard && !isOpen(last) && !troubled.has(row.id)) continue;
      if (row.isRemoved || !host.ownership.serves(row.id)) continue;
      const absences = isOpen(last) ? this.#continued(row, last) : this.#begun(row, stoppedMs, brokerLostMs);
      if (absences === undefined) continue;
      const write = (): number =>
        host.appender.append({ type: "edit", edit: { absences } }, { device: row.id });
      this.#offset = unlessFull(write) ?? this.#offset;
    }
  }

  /** Returns when the last time without any gateway began, if that time has just ended. */
  #stoppedMs(): number | undefined {
    const { host, alerting } = this.#parts;
    const noted = alerting.site.records.all("gaps").get(SITE_GAP);
    const gap = this.#ownGap ?? (noted && { ...noted, fromMs: noted.fromMs + NOTE_MS });
    if (gap === undefined) return undefined;
    const ageMs = host.clock.wallMs() - gap.toMs;
    if (gap.toMs - gap.fromMs >= GAP_MS_MIN && ageMs >= 0 && ageMs < RECENT_MS) return gap.fromMs;
    this.#ownGap = undefined;
    return undefined;
  }

  /** Returns the row's absences with a new one, or undefined if none has begun. */
  #begun(row: DeviceRow, stoppedMs?: number, brokerLostMs?: number): readonly Absence[] | undefined {
    const { host, findings } = this.#parts;
    const { id, app, lastSeenMs } = row;
    const lastEndMs = row.absences?.at(-1)?.toMs ?? 0;
    this.#returnedMs.delete(id);
    if (stoppedMs !== undefined && stoppedMs > lastEndMs && app !== VIRTUAL_APP) {
      const arrivedMs = this.#arrivedMs.get(id);
      if (arrivedMs !== undefined && this.#wallMsOf(arrivedMs) > stoppedMs)
        this.#returnedMs.set(id, arrivedMs);
      return withAdded(row, { fromMs: stoppedMs, isExcused: true });
    }
    // Another node may still hear the device.
    if (
      brokerLostMs !== undefined &&
      brokerLostMs >= Math.max(lastEndMs, lastSeenMs) &&
      needsBroker(host, row)
    )
      return withAdded(row, { fromMs: brokerLostMs, isExcused: true });
    if (!findings.has(`silent ${id}`)) return undefined;
    const fromMs = this.#wallMsOf(this.#lostMs.get(id));
    return withAdded(row, this.isGone(id) ? { fromMs } : { fromMs, isExcused: true });
  }

  /** Returns the row's absences with their last one changed, or undefined if that is right. */
  #continued(row: DeviceRow, last: Absence): readonly Absence[] | undefined {
    const { id, absences = [] } = row;
    const returnedMs = this.#returnedMs.get(id) ?? this.#heardSince(id, last.fromMs);
    if (returnedMs !== undefined) return absences.with(-1, ended(row, last, this.#wallMsOf(returnedMs)));
    return last.isExcused && this.isGone(id) ? absences.with(-1, { fromMs: last.fromMs }) : undefined;
  }

  /** A device that reports seldom stays online through a short outage, so only its next message shows its return. */
  #heardSince(device: string, sinceMs: number): number | undefined {
    const { host } = this.#parts;
    const heard = host.presence(device) === "online" ? host.heard(device) : undefined;
    const heardMs = heard?.aliveMs ?? heard?.atMs;
    return heardMs !== undefined && this.#wallMsOf(heardMs) > sinceMs + ABSENCE_EDGE_MS ? heardMs : undefined;
  }

  #wallMsOf(monotonicMs?: number): number {
    const { clock } = this.#parts.host;
    return Math.ceil(clock.wallMs() - (monotonicMs === undefined ? 0 : clock.monotonicMs() - monotonicMs));
  }
}

/** The history has all absences. The row keeps the earlier ones only for the rules, which ignore the excused. */
function withAdded({ absences = [] }: DeviceRow, absence: Absence): readonly Absence[] {
  return [...absences.filter(({ isExcused }) => !isExcused), absence].slice(-ABSENCES_MAX);
}

/** A third-party device does not say whether it has kept running, so only its own reports end its gap. */
function ended({ model, boots }: DeviceRow, absence: Absence, toMs: number): Absence {
  const { fromMs } = absence;
  const startsMs = model === undefined ? boots.map(({ originMs }) => Math.floor(originMs)) : [fromMs + 1];
  const breaksMs = startsMs.filter((ms) => ms > fromMs).map((ms) => Math.min(ms, toMs - 1));
  return { ...absence, toMs, ...(breaksMs.length > 0 && { breaksMs }) };
}

function isOpen(absence: Absence | undefined): absence is Absence & { readonly toMs?: undefined } {
  return absence !== undefined && absence.toMs === undefined;
}
