/** What the fleet server's API returns. The dashboard imports these too. */
import type { AlertView } from "../gateway/features/alerts/types.ts";
import type { DeviceSummary } from "../gateway/features/devices/types.ts";

export interface FleetSite {
  readonly site: string;
  /** "silent", or the state that the site last reported. */
  readonly state: string;
  readonly lastSeenMs: number;
  readonly devices: number;
  readonly online: number;
  readonly backlogBytes: number;
  readonly openAlerts: number;
  /** The number of messages that were set aside. */
  readonly rejected: number;
}

export interface FleetDevice
  extends Pick<
    DeviceSummary,
    "id" | "state" | "app" | "version" | "label" | "place" | "tags" | "commands" | "metrics"
  > {
  readonly site: string;
}

export interface FleetAlert extends AlertView {
  readonly site: string;
}

export interface JobStep {
  readonly site: string;
  readonly state: "waiting" | "running" | "done" | "failed";
  readonly detail: string;
}

export interface FleetJob {
  readonly id: number;
  readonly title: string;
  readonly by: string;
  readonly createdMs: number;
  readonly state: "running" | "done" | "failed" | "stopped";
  readonly sites: readonly JobStep[];
}
