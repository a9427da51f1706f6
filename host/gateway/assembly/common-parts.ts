/** What all parts of a gateway share: its limits, its reports of errors, the devices that it owns, and its features. */
import { codeOf, reportError } from "../../model/ports.ts";
import { DEFAULT_THRESHOLDS, ErrorMonitor } from "../data/errors/error-monitor.ts";
import { RecoveryLog } from "../data/errors/recovery-log.ts";
import { StorageAlerts } from "../data/errors/storage-alerts.ts";
import { OwnershipGate } from "../data/storing/ownership-gate.ts";
import { OpenFeatures } from "./open-features.ts";
import { DEFAULT_LIMITS, type GatewayLimits, type GatewayOptions } from "./options.ts";

export type CommonParts = ReturnType<typeof commonParts>;

export function commonParts(options: GatewayOptions) {
  const { clock, meter, logger, thresholds = DEFAULT_THRESHOLDS } = options;
  const limits: GatewayLimits = { ...DEFAULT_LIMITS, ...options.limits };
  const monitor = new ErrorMonitor({ clock, meter, logger, thresholds });
  const storageAlerts = new StorageAlerts(monitor);
  const ownership = new OwnershipGate();
  /** Errors are no longer reported once the gateway has closed. */
  const life = { isOver: false, isStarted: false };
  const failed = (component: string, error: unknown): void => {
    if (!life.isOver) reportError(monitor, component, error);
  };
  /** The log or the state cannot go on: a restart finds what is on the disk. */
  const ended = (error: unknown): void => {
    if (life.isOver) return;
    const message = error instanceof Error ? error.message : String(error);
    monitor.report(codeOf(error), { component: "store", message });
    // Later errors are effects of the first one.
    if (!monitor.isRaised("failed"))
      monitor.raise("failed", { code: codeOf(error), message: `The store failed: ${message}` });
    options.onFatal?.(error instanceof Error ? error : new Error(message));
  };

  const supervisor = new RecoveryLog(options);
  const features = new OpenFeatures(failed);
  return { limits, monitor, storageAlerts, ownership, life, failed, ended, supervisor, features };
}
