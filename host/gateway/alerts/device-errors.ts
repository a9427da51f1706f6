/**
 * Errors of devices in the gateway's monitor. A device tells of a flood by powers of two and says the count,
 * so one record may stand for many.
 */

import type { ErrorMonitor } from "../data/errors/error-monitor.ts";
import type { Applied } from "../data/state/apply-message.ts";
import type { DeviceError } from "../data/state/device-error.ts";

/** Devices, components and codes whose count is remembered; the one that was quiet for longest makes room. */
export const COUNTS_MAX = 10_000;
/** Most that one record adds, whatever a device says. */
export const TIMES_MAX = 100_000;

export class DeviceErrors {
  readonly #monitor: ErrorMonitor;
  /** The highest count told, in the order of their last record. */
  readonly #counts = new Map<string, { readonly boot: number; readonly count: number }>();

  constructor(monitor: ErrorMonitor) {
    this.#monitor = monitor;
  }

  /** The component is prefixed, so that it is not taken for one of ours. */
  report(device: string, error: DeviceError): void {
    this.#monitor.report(error.code, {
      component: `device ${error.component}`,
      device,
      severity: error.severity,
      message: error.message,
      context: error.context,
      times: this.#times(device, error),
    });
  }

  applied(applied: readonly Applied[]): void {
    for (const one of applied) {
      const device = one.row.id;
      if (one.type === "error" && one.error !== undefined) this.report(device, one.error);
      else if (one.type === "invalidHistogram")
        this.#monitor.report("HISTOGRAM_INVALID", { component: "ingest", device, message: one.problem });
    }
  }

  /** The errors since the last record of the same; 1 for the first that this gateway hears of. */
  #times(device: string, { code, component, boot, count, context }: DeviceError): number {
    if (code === "RESTARTED") return 1;
    const key = `${device} ${context.number ?? code} ${component}`;
    const known = this.#counts.get(key);
    this.#counts.delete(key);
    this.#counts.set(key, { boot, count });
    for (const [quietest] of this.#counts) {
      if (this.#counts.size <= COUNTS_MAX) break;
      this.#counts.delete(quietest);
    }
    if (known === undefined || boot < known.boot) return 1;
    const more = boot === known.boot ? count - known.count : count;
    return Math.min(Math.max(more, 1), TIMES_MAX);
  }
}
