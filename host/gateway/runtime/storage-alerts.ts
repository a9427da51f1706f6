/** What the gateway's disk gives cause to tell: no room, and what was found damaged at the start. */
import type { SegmentLog } from "../../store/segment-log.ts";
import type { ErrorMonitor } from "./error-monitor.ts";

/** Places named in one alert. */
const PLACES_MAX = 3;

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
      message: "The disk is full, so no readings are stored or acknowledged. Free some disk space.",
    });
  }

  damage({ openReport }: SegmentLog): void {
    const { damage } = openReport;
    if (damage.length === 0) return;
    const places = damage.map(
      ({ segment, position, bytes }) => `${bytes} bytes of ${segment} at ${position}`,
    );
    const more = places.length > PLACES_MAX ? ` and ${places.length - PLACES_MAX} more` : "";
    this.#monitor.raise("log-damaged", {
      code: "LOG_DAMAGED",
      message:
        `The log is damaged: ${places.slice(0, PLACES_MAX).join(", ")}${more}. The rest of the log is ` +
        "intact and in use. Check the disk, and run `tardi repair` for details.",
    });
  }
}
