/**
 * The settings that all nodes of a site have, as one list of versions in its store. The nodes take a version
 * up one after the other, so that a bad one stops a single gateway; the first that does not run well with it
 * refuses it for all, and those that had it go back.
 *
 *     nothing --its turn--> trial --ran well--> confirmed
 *                             `---taken back--> the version is refused
 *
 * A node tries a version by way of its own settings (versions.ts), of which the site's are one layer.
 */

import { requestError } from "../../../../protocols/error.ts";
import { FEATURE_SECTIONS } from "../../../config/feature-sections.ts";
import { leavesOf, type Overrides, pathOfKey } from "../../../config/overrides.ts";
import {
  type Author,
  type Change,
  latest,
  type SiteLayer,
  type Version,
  type Versions,
} from "../../../config/versions.ts";

/** A node that fell silent in its trial holds the others up for so long. */
const TURN_MS = 120_000;

export interface SiteVersion extends Author {
  readonly number: number;
  readonly overrides: Overrides;
  readonly changes: readonly Change[];
  readonly backTo?: number;
  /** How far each node is with it. */
  readonly boxes: Readonly<
    Record<string, { readonly state: "trial" | "confirmed"; readonly sinceMs: number }>
  >;
  readonly refused?: { readonly box: string; readonly message: string };
}

export interface SiteVersions {
  readonly format: 1;
  /** Oldest first. */
  readonly versions: readonly SiteVersion[];
}

export const NO_SITE_VERSIONS: SiteVersions = { format: 1, versions: [] };
const NOTHING_SET: SiteLayer = { number: 0, overrides: {} };

/** What all nodes should have. */
export function siteInForce({ versions }: SiteVersions): SiteVersion | undefined {
  return versions.findLast(({ refused }) => refused === undefined);
}

/** Keys that each node has of its own, and all that stands below them. */
const OWN = [
  ...["site", "data", "cluster", "serial", "wifi", "store.segmentMb", "store.state"],
  ...["mqtt.mode", "mqtt.host", "mqtt.port", "mqtt.tls", "mqtt.allow", "mqtt.listeners"],
  ...["http.host", "http.port", "http.token", "http.tokenFile", "http.tokenEnv", "http.tls"],
  ...["http.publicUrl", "http.trustedProxies", "http.corsOrigins"],
  ...Object.values(FEATURE_SECTIONS).flatMap(({ nodeKeys = [] }) => nodeKeys),
].map(pathOfKey);

export function isShared(path: readonly string[]): boolean {
  return path[0] !== "virtualAddress" && !OWN.some((one) => meets(one, path));
}

function meets(one: readonly unknown[], other: readonly unknown[]): boolean {
  return one.every((part, at) => at >= other.length || part === other[at]);
}

/** Throws REQUEST_INVALID. */
export function requireShared(key: string, value?: unknown): void {
  const path = pathOfKey(key);
  const leaves =
    value === undefined || value === null ? [path] : [...leavesOf(value, path).keys()].map(pathOfKey);
  const own = OWN.find((one) => leaves.some((leaf) => meets(one, leaf)));
  if (own === undefined) return;
  const name = own.join(".");
  throw requestError(
    own.length > path.length
      ? `${key} contains ${name}, which is specific to one node: set the other keys of ${key} one by one.`
      : `${key} is specific to one node, like all ports, files, folders and names: set it on that node, without --site.`,
  );
}

/** What a node does next: write to the site's versions, or take a layer into its own settings. */
export type Step =
  | { readonly what: "wait" }
  | { readonly what: "tell"; readonly site: SiteVersions }
  | { readonly what: "take"; readonly layer: SiteLayer; readonly from: SiteVersion | undefined };

const WAIT: Step = { what: "wait" };

export function nextStep(
  site: SiteVersions,
  local: Versions,
  { node, nowMs, isFirst }: { readonly node: string; readonly nowMs: number; readonly isFirst?: boolean },
): Step {
  const target = siteInForce(site);
  const { site: layer = NOTHING_SET } = latest(local);
  const has = layer.number;
  // A backup has no store. So a site that is founded again gets its settings from its first node.
  if (isFirst && has > 0 && site.versions.length === 0) {
    const nodes = { [node]: { state: "confirmed", sinceMs: nowMs } } as const;
    return {
      what: "tell",
      site: {
        ...site,
        versions: [{ ...layer, who: "a backup", via: "cli", timeMs: nowMs, changes: [], boxes: nodes }],
      },
    };
  }
  if (target === undefined) return has === 0 ? WAIT : take(local, undefined);
  const state = target.boxes[node]?.state;
  const tell = (change: (one: SiteVersion) => SiteVersion): Step => ({
    what: "tell",
    site: { ...site, versions: site.versions.map((one) => (one === target ? change(one) : one)) },
  });
  const mark = (next: "trial" | "confirmed"): Step =>
    tell((one) => ({ ...one, boxes: { ...one.boxes, [node]: { state: next, sinceMs: nowMs } } }));
  if (state === "confirmed") return has === target.number ? WAIT : take(local, target);
  if (state === "trial") {
    const tried = triedLast(local, target.number);
    if (tried === undefined) return take(local, target);
    if (tried.state === "taken back") {
      const message = tried.reason?.message ?? "";
      return tell((one) => ({ ...one, refused: { box: node, message } }));
    }
    return tried.state === "confirmed" ? mark("confirmed") : WAIT;
  }
  const isOthersTurn = Object.values(target.boxes).some(
    (one) => one.state === "trial" && nowMs - one.sinceMs < TURN_MS,
  );
  return isOthersTurn ? WAIT : mark("trial");
}

function triedLast({ versions }: Versions, number: number): Version | undefined {
  return versions.findLast((one) => one.site?.number === number);
}

/** Not again what this node has just taken back: its alert says why. */
function take(local: Versions, target: SiteVersion | undefined): Step {
  const last = local.versions.at(-1);
  const number = target?.number ?? 0;
  if (last?.state === "taken back" && (last.site?.number ?? 0) === number) return WAIT;
  const layer = target === undefined ? NOTHING_SET : { number, overrides: target.overrides };
  return { what: "take", layer, from: target };
}
