/** The alerts for a full disk, and for damage that a start finds in the log. */

import type { Clock, Dispose } from "../../../io/seams.ts";
import { reportError } from "../../../model/ports.ts";
import type { LogDamage } from "../../../store/recovery.ts";
import { baseOfName } from "../../../store/segment.ts";
import type { SegmentLog } from "../../../store/segment-log.ts";
import { decodeRecord } from "../ingest/record.ts";
import type { ErrorMonitor } from "./error-monitor.ts";

/** Places named in one alert. */
const PLACES_MAX = 3;
const LOOK_BACK_BYTES = 64 * 1024;
/** By then the devices have connected, and the disk has time for the older segments. */
const REST_AFTER_MS = 30_000;
export const LOG_DAMAGE_ALERT = "log-damaged";

export class StorageAlerts {
  readonly #monitor: ErrorMonitor;
  /** What the disk has no room for. */
  readonly #full = new Set<"log" | "state">();

  constructor(monitor: ErrorMonitor) {
    this.#monitor = monitor;
  }

  full(which: "log" | "state", isFull: boolean): void {
    if (isFull) this.#full.add(which);
    else this.#full.delete(which);
    if (this.#full.size === 0) return this.#monitor.clear("disk-full");
    this.#monitor.raise("disk-full", {
      code: "DISK_FULL",
      message:
        "The disk is full, so no readings are stored. Free some disk space before you restart the gateway, " +
        "because some may be only in its memory.",
    });
  }

  /** Checks the older segments, which the start has left out. Returns the function that cancels this. */
  checkRest(log: SegmentLog, savedEnd: number, clock: Clock): Dispose {
    const { checkRest, damage } = log.openReport;
    if (checkRest === undefined) return () => undefined;
    let isCancelled = false;
    const check = async (): Promise<void> => {
      const older = await checkRest();
      if (older.length > 0 && !isCancelled) await this.damage(log, savedEnd, [...older, ...damage]);
    };
    const failed = (error: unknown): void => void (isCancelled || reportError(this.#monitor, "log", error));
    const stop = clock.alarm(REST_AFTER_MS, () => check().catch(failed), { background: true });
    return () => {
      isCancelled = true;
      stop();
    };
  }

  /** `savedEnd` is the offset below which the state had applied the log when the gateway started. */
  async damage(log: SegmentLog, savedEnd: number, damage = log.openReport.damage): Promise<void> {
    if (damage.length === 0) return;
    const places = await Promise.all(damage.slice(0, PLACES_MAX).map((one) => placeOf(log, one)));
    const more = damage.length > PLACES_MAX ? ` and ${damage.length - PLACES_MAX} more` : "";
    const effect = damage.some((one) => offsetOf(one) + one.bytes > savedEnd)
      ? "Readings in that part that the history had not yet saved are lost, unless another node has them."
      : "The history has lost nothing at this start.";
    this.#monitor.raise(LOG_DAMAGE_ALERT, {
      code: "LOG_DAMAGED",
      message:
        `The log is damaged: ${places.join(", ")}${more}. ${effect} The rest of the log is ` +
        "intact and in use. Check the disk, and run `tardi repair` for details.",
    });
  }
}

function offsetOf({ segment, position }: LogDamage): number {
  return (baseOfName(segment) ?? 0) + position;
}

/** The records on both sides of the damage tell when its own were written. */
async function placeOf(log: SegmentLog, damage: LogDamage): Promise<string> {
  const offset = offsetOf(damage);
  const times = new Map<"after" | "before", string>();
  for (let at = offset - LOOK_BACK_BYTES; !times.has("before");) {
    const { records, next } = await log.read(Math.max(at, 0), LOOK_BACK_BYTES, () => undefined);
    if (records.length === 0) break;
    const [earlier, later] = [
      records.findLast((one) => one.offset < offset),
      records.find((one) => one.offset >= offset),
    ];
    if (earlier !== undefined) times.set("after", new Date(decodeRecord(earlier.payload).wallMs).toJSON());
    if (later !== undefined) times.set("before", new Date(decodeRecord(later.payload).wallMs).toJSON());
    at = next;
  }
  const written =
    times.size === 0 ? "" : ` (written ${[...times].map((pair) => pair.join(" ")).join(" and ")})`;
  return `${damage.bytes} bytes of ${damage.segment} at ${damage.position}${written}`;
}
