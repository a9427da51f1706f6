/** What a gateway makes of what it sees. Each node answers by itself, of the whole site as it sees it. */
import type { Forecast, ForecastOptions } from "../../insight/forecast/forecast.ts";
import type { OddOne } from "../../insight/outliers/odd-ones.ts";
import type { Point } from "../../insight/outliers/points.ts";
import type { KnobValue, Trial } from "../../insight/tuner.ts";

export const PART_STATES = ["ok", "unknown", "degraded", "failed"] as const;

export interface Part {
  /** Its kind and its name: "box:barn". */
  readonly id: string;
  readonly state: (typeof PART_STATES)[number];
  /** Ids of what it depends on. */
  readonly needs: readonly string[];
}

export const CHANGES_MAX = 300;
export const CHANGE_KINDS = [
  "offline",
  "online",
  "restart",
  "firmware",
  "setting",
  "command",
  "health",
] as const;

/** The same for several parts within half a minute is one change. */
export interface Change {
  readonly timeMs: number;
  readonly kind: (typeof CHANGE_KINDS)[number];
  /** Follows a name: "went offline". */
  readonly what: string;
  /** Where one number was set. */
  readonly setting?: { readonly key: string; readonly value: number };
  /** The first fifty of `count`. */
  readonly parts: readonly string[];
  readonly count: number;
}

export interface Topology {
  readonly parts: readonly Part[];
  /** The last 300, the newest first. */
  readonly changes: readonly Change[];
}

export interface Cause {
  readonly part: string;
  readonly cause: string;
  /** Its weight among those that were found; they add up to 1. It ranks, and is no probability. */
  readonly share: number;
  readonly evidence: string;
  /** What would show that it is not so. */
  readonly disproof: string;
}

export interface ForecastQuery {
  readonly device: string;
  readonly metric: string;
  /** When it rises to, or falls to this. */
  readonly above?: number;
  readonly below?: number;
}

export interface Outlook {
  readonly part: string;
  readonly metric: string;
  readonly unit: string;
  /** "Disk full in 41 days (36 to 52)." */
  readonly verdict: string;
  /** Which models, and how they did. Absent, as all below, while there are too few values. */
  readonly method?: string;
  readonly limit?: number;
  readonly inMs?: number;
  readonly earliestMs?: number;
  readonly latestMs?: number;
  /** `past` ends at `nowMs`; the others go on from there. Four of five values lie between low and high. */
  readonly chart?: {
    readonly nowMs: number;
    readonly stepMs: number;
    readonly past: readonly number[];
  } & Pick<Forecast, "values" | "low" | "high">;
}

export interface OddGroup {
  /** "tag:barn", or "app:greenhouse" for devices without a tag. */
  readonly group: string;
  readonly devices: number;
  readonly metrics: readonly string[];
  /** Points that it has learnt from; 0 while there are too few. */
  readonly learnt: number;
  readonly odd: readonly { readonly device: string; readonly oddity: number; readonly why: string }[];
}

/** A desired value of a device that the gateway may change, and by what it judges. */
export interface TuningRule {
  readonly device: string;
  readonly setting: string;
  /** Either both bounds, or choices. */
  readonly min?: number;
  readonly max?: number;
  readonly choices?: readonly KnobValue[];
  readonly metric: string;
  readonly better: "less" | "more";
  /** Readings a stretch. */
  readonly readings: number;
}

export interface GatewayTuningRule extends Omit<TuningRule, "device" | "better"> {
  readonly setting: "store.syncDelayMs" | "store.syncPauseMs";
  /** Syncs for each 1,000 messages, or the mean time until a message is on disk. */
  readonly metric: "syncs" | "storeMs";
  /** The limit of that time. The default is 1000. */
  readonly storeMsMax?: number;
}

export interface TuningView extends TuningRule {
  /** True for a setting of the gateway. `device` is then "this gateway", which is no device's id. */
  readonly isOfGateway?: boolean;
  readonly state: string;
  /** The last twenty, the newest first. */
  readonly trials: readonly (Trial & { readonly timeMs: number })[];
}

/** "pauseMs from 100 to 900, for less noise" */
export function tuningText({ setting, min, max, choices, better, metric }: TuningRule): string {
  const values = choices === undefined ? `from ${min} to ${max}` : `among ${choices.join(", ")}`;
  return `${setting} ${values}, for ${better} ${metric}`;
}

/** What takes long, off the gateway's thread. */
export interface Learning {
  forecast(job: { readonly values: readonly number[] } & ForecastOptions): Promise<Forecast>;
  oddOnes(job: {
    readonly learnt: readonly Point[];
    readonly asked: readonly Point[];
  }): Promise<readonly OddOne[]>;
}

export interface InsightService {
  topology(): Topology;
  /** Its changes alone. */
  changes(): readonly Change[];
  /** Of the newest alert with this id, the likeliest first. Throws NOT_FOUND. */
  causes(alert: string): readonly Cause[];
  /** The disk, and the batteries and flash that are nearest their end. */
  outlook(): Promise<readonly Outlook[]>;
  /** Rejects with DEVICE_UNKNOWN, REQUEST_INVALID. */
  forecast(query: ForecastQuery): Promise<Outlook>;
  oddities(): Promise<readonly OddGroup[]>;
  tunings(): readonly TuningView[];
}

export function nameOfPart(id: string): string {
  const [kind, name] = [id.slice(0, id.indexOf(":")), id.slice(id.indexOf(":") + 1)];
  if (kind === "box") return `node ${name}`;
  return kind === "place" ? `${kind} ${name}` : name;
}

export function changeText({ parts, count, what }: Change): string {
  const names = parts.slice(0, 3).map(nameOfPart).join(", ");
  return `${names}${count > 3 ? ` and ${count - 3} more` : ""} ${what}`;
}
