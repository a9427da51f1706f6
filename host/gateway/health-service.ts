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

/** `state` is the gateway's own, so that no supervisor restarts it for a dead board. */
export interface HealthView extends Health {
  /** For people: "ok" only while the cluster is well too, and no alert is open. */
  readonly summary?: string;
  readonly openAlerts?: number;
  readonly resources?: MachineResources;
  /** Where several gateways share the site, as this one sees them. */
  readonly cluster?: Health;
}

export interface HealthChange {
  readonly timeMs: number;
  readonly state: Health["state"] | "stopped";
  /** The checks that failed, each as "name: detail". */
  readonly reasons: readonly string[];
}

/** Each the newest first. */
export interface HealthHistory {
  readonly gateway: readonly HealthChange[];
  readonly cluster: readonly HealthChange[];
}

export interface DeviceHealth extends Omit<Health, "state"> {
  readonly device: string;
  /** unknown: not heard since the gateway started, or served by another. */
  readonly state: Health["state"] | "unknown";
  readonly openAlerts: number;
  /** What this gateway saw, the newest first. */
  readonly history: readonly HealthChange[];
}

/** What a board last told of itself. A figure that it cannot measure is absent. */
export interface DeviceResources {
  readonly timeMs: number;
  /** The most since its boot. */
  readonly stackUsedBytes?: number;
  readonly stackBytes?: number;
  /** The fullest that it was since the report before; 0 to 1. */
  readonly outboxShare?: number;
  /** Over the same time; 0 to 1. */
  readonly processorShare?: number;
  /** Since its boot. */
  readonly flashWrites?: number;
  /** The chip's own. */
  readonly temperatureC?: number;
  readonly supplyV?: number;
}

export interface HealthService {
  health(): HealthView;
  healthHistory(): HealthHistory;
  /** Throws DEVICE_UNKNOWN. */
  deviceHealth(id: string): DeviceHealth;
}
