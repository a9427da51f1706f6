/**
 * Stores when a device was absent, so that an integral leaves that time out on every node, after a restart, and when
 * it is computed again, and so that the history shows a gap (model/gaps.ts). An absence begins when the device is lost, but counts only once DEVICE_SILENT reports it.
 */

import type { Absence } from "../../model/absence.ts";
import { unlessFull } from "../../model/ports.ts";
import type { DeviceRow } from "../data/state/device-row.ts";
import type { AlertParts } from "./alert-parts.ts";

/** A row keeps this many. If results from before the oldest are computed again, they hold the last value instead. */
const ABSENCES_MAX = 16;

export class Absences {
  readonly #parts: AlertParts;
  /** When each device that is not online was lost, by the monotonic clock. */
  readonly #lostMs = new Map<string, number>();
  /** When each device with an open absence has returned, by the monotonic clock. */
  readonly #returnedMs = new Map<string, number>();
  /** The offset of the last record. The rows must have it before they are compared again. */
  #offset = -1;

  constructor(parts: AlertParts) {
    this.#parts = parts;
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
    this.#lostMs.delete(device);
    if (isOpen(host.row(device)?.absences?.at(-1))) this.#returnedMs.set(device, host.clock.monotonicMs());
  }

  /** What a full disk refuses is written at a later tick. */
  tick(): void {
    const { host, findings } = this.#parts;
    if (this.#offset > host.projection.applied) return;
    const troubled = Array.from(findings.conditions.all().values(), ({ device }) => device);
    for (const device of new Set([...this.#returnedMs.keys(), ...troubled])) {
      const row = device === undefined ? undefined : host.row(device);
      if (row === undefined || row.isRemoved || !host.ownership.serves(row.id)) continue;
      const absences = this.#changed(row);
      if (absences === undefined) continue;
      const write = (): number =>
        host.appender.append({ type: "edit", edit: { absences } }, { device: row.id });
      this.#offset = unlessFull(write) ?? this.#offset;
    }
  }

  /** Returns undefined if the stored absences are right. */
  #changed(row: DeviceRow): readonly Absence[] | undefined {
    const { id: device, absences: stored = [] } = row;
    const { clock } = this.#parts.host;
    const wallMsOf = (monotonicMs = clock.monotonicMs()): number =>
      Math.ceil(clock.wallMs() - (clock.monotonicMs() - monotonicMs));
    const last = stored.at(-1);
    const returnedMs = this.#returnedMs.get(device);
    if (isOpen(last))
      return returnedMs === undefined ? undefined : stored.with(-1, ended(row, last, wallMsOf(returnedMs)));
    this.#returnedMs.delete(device);
    if (!this.isGone(device)) return undefined;
    return [...stored, { fromMs: wallMsOf(this.#lostMs.get(device)) }].slice(-ABSENCES_MAX);
  }
}

/** A third-party device does not say whether it has kept running, so only its own reports end its gap. */
function ended({ model, boots }: DeviceRow, { fromMs }: Absence, toMs: number): Absence {
  const startsMs = model === undefined ? boots.map(({ originMs }) => Math.floor(originMs)) : [fromMs + 1];
  const breaksMs = startsMs.filter((ms) => ms > fromMs).map((ms) => Math.min(ms, toMs - 1));
  return { fromMs, toMs, ...(breaksMs.length > 0 && { breaksMs }) };
}

function isOpen(absence: Absence | undefined): absence is Absence {
  return absence !== undefined && absence.toMs === undefined;
}
