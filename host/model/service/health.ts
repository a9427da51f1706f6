/** How a gateway, its cluster and its devices are, and have been. */
import type { MachineResources } from "./machine.ts";

/** Something that it depends on. */
export interface HealthCheck {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
}

export interface Health {
  /** Its start is over. */
  readonly started?: boolean;
  /** It runs. */
  readonly live: boolean;
  /** It does its work. */
  readonly ready: boolean;
  /** degraded: it runs, and a check fails. */
  readonly state: "ok" | "degraded" | "failed";
  readonly checks: readonly HealthCheck[];
}

/**
 * `state` covers only the gateway itself, so that a supervisor does not restart it because of a dead board.
 */
export interface HealthView extends Health {
  /** The overall status for display. It is "ok" only if the site is healthy too, and no alert is open. */
  readonly summary?: string;
  readonly openAlerts?: number;
  readonly resources?: MachineResources;
  /** The health of the site as this gateway sees it, if several gateways share the site. */
  readonly cluster?: Health;
}

export interface HealthChange {
  readonly timeMs: number;
  readonly state: Health["state"] | "stopped";
  /** The checks that failed, each as "name: detail". */
  readonly reasons: readonly string[];
}

/** The changes in health. Each list has the newest first. */
export interface HealthHistory {
  readonly gateway: readonly HealthChange[];
  readonly cluster: readonly HealthChange[];
}

export interface DeviceHealth extends Omit<Health, "state"> {
  readonly device: string;
  /**
   * "unknown" means that the device has sent nothing since the gateway started, or that another gateway owns
   * it.
   */
  readonly state: Health["state"] | "unknown";
  readonly openAlerts: number;
  /** What this gateway saw, the newest first. */
  readonly history: readonly HealthChange[];
}

/** The resource use that a board last reported. A value that the board cannot measure is absent. */
export interface DeviceResources {
  readonly timeMs: number;
  /** The highest stack use since the board booted. */
  readonly stackUsedBytes?: number;
  readonly stackBytes?: number;
  /** The highest outbox usage since the previous report, from 0 to 1. */
  readonly outboxShare?: number;
  /** The CPU load since the previous report, from 0 to 1. */
  readonly processorShare?: number;
  /** The number of flash writes since the board booted. */
  readonly flashWrites?: number;
  /** The temperature of the chip. */
  readonly temperatureC?: number;
  readonly supplyV?: number;
  /** The signal strength that the board's radio receives. A board without a radio has none. */
  readonly signalDbm?: number;
  /** The calls of periodic timers that were skipped since the app started. It is absent if none was. */
  readonly missedTimerCalls?: number;
  /** The app's live data at its last garbage collection. An app without a heap has none. */
  readonly heapUsedBytes?: number;
  readonly heapBytes?: number;
}

export interface HealthService {
  health(): HealthView;
  healthHistory(): HealthHistory;
  /** Throws DEVICE_UNKNOWN. */
  deviceHealth(id: string): DeviceHealth;
}
