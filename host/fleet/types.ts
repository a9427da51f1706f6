/** What the fleet server's API returns. The dashboard imports these too. */

import type { AlertView, Rule } from "../model/service/alerts.ts";
import type { DeviceSummary } from "../model/service/devices.ts";

/** The codes of the alerts that the fleet server raises itself. */
export const FLEET_CODES = [
  "SITE_SILENT",
  "DOWNLINK_DEAD",
  "BACKLOG_GROWING",
  "DESIRED_STATE_FAILED",
  "DESIRED_STATE_DIFFERS",
  "JOB_INCOMPLETE",
  "SERVER_BEHIND",
  "BROKER_UNREACHABLE",
  "INGEST_FAILING",
  "SITES_SILENT",
  "SITE_DUPLICATE",
  "SITE_NAME_REUSED",
  "SITE_OUTDATED",
  "LOGINS_SUSPENDED",
] as const;

export interface FleetSite {
  /** Its id, which is the name under which it joined. */
  readonly site: string;
  readonly name: string;
  /** After a rename, this is the old name until the site has reported under the new one. */
  readonly sendsAs: string;
  /** The id of a silent site whose data folder this one seems to have. */
  readonly twinOf: string | null;
  /** "expected" before its first message, "silent", or the state that the site last reported. */
  readonly state: string;
  readonly lastSeenMs: number;
  readonly devices: number;
  readonly online: number;
  readonly backlogBytes: number;
  readonly openAlerts: number;
  /** The severity and the summary of its worst open alert. */
  readonly severity: string | null;
  readonly worstAlert: string | null;
  /** The number of messages that were set aside. */
  readonly rejected: number;
}

export interface FleetDevice
  extends Pick<
    DeviceSummary,
    | "id"
    | "state"
    | "app"
    | "version"
    | "label"
    | "place"
    | "tags"
    | "commands"
    | "metrics"
    | "states"
    | "reported"
    | "board"
    | "stopped"
    | "takesLargeTables"
    | "programCalls"
    | "revision"
  > {
  readonly checksSavedValues?: boolean;
  /** The pins have no values. */
  readonly pins?: readonly { readonly pin: number; readonly mode: number }[];
  readonly desired?: DeviceSummary["reported"];
  /** Who at the site keeps each desired value from applying. */
  readonly overruled?: Readonly<Record<string, string>>;
  /** It is null if the device takes no updates. */
  readonly firmware?: DeviceSummary["firmware"] | null;
  readonly site: string;
}

export interface FleetAlert extends AlertView {
  /** It is empty if the alert concerns all sites. */
  readonly site: string;
}

export interface JobStep {
  readonly site: string;
  readonly state: "waiting" | "running" | "done" | "failed";
  readonly detail: string;
  /** It is present while other sites wait for the end of this site's watch. */
  readonly watchedUntilMs?: number;
}

export interface FleetJob {
  readonly id: number;
  readonly title: string;
  readonly by: string;
  readonly createdMs: number;
  readonly state: "running" | "done" | "failed" | "stopped";
  readonly sites: readonly JobStep[];
}

/** One way in which a device, or a whole site, is not as its tag should be. */
export interface Difference {
  readonly device?: string | undefined;
  readonly what: string;
  /** Why the server cannot correct it at present. */
  readonly why?: string | undefined;
}

export interface Pace {
  /** How long each wave of sites is watched. */
  readonly watchMs: number;
  /** How long a site may take to confirm settings or rules. */
  readonly patienceMs: number;
}

export interface SiteDifferences {
  readonly site: string;
  readonly total: number;
  /** The first twenty. */
  readonly differences: readonly Difference[];
}

/** What a desired state or a job would change. */
export interface Preview extends Pace {
  readonly devices: number;
  readonly conforming: number;
  /** How many sites have begun after each wave. */
  readonly waves: readonly number[];
  readonly rules: readonly { readonly name: string; readonly change: "added" | "changed" | "removed" }[];
  readonly rulesWatchMs?: number;
  readonly sites: readonly SiteDifferences[];
}

/** Why the server changes nothing, and what it would change. */
export interface BehindView {
  readonly cause: "restored" | "recovered" | "site";
  readonly sinceMs: number;
  /** It identifies this difference in the choice. */
  readonly seen: string;
  readonly sites: readonly (SiteDifferences & {
    /** The site has taken a change that the database does not know. */
    readonly isAhead: boolean;
    /** Without this, the differences come from what the database had stored. */
    readonly isHeard: boolean;
  })[];
}

export interface DesiredView {
  readonly tag: string;
  readonly job: number;
  readonly by: string;
  readonly createdMs: number;
  readonly isStopped: boolean;
  /** The name and the version of the wanted release. */
  readonly firmware: string | null;
  /** As it was posted. */
  readonly wanted: Partial<Pace> & {
    readonly rollout?: { readonly release: string; readonly watchMs?: number };
    readonly settings?: DeviceSummary["reported"];
    readonly rules?: readonly Rule[];
  };
  readonly sites: readonly (JobStep & {
    readonly devices: number;
    readonly conforming: number;
    /** The first twenty. */
    readonly differences: readonly Difference[];
  })[];
}
