/**
 * What came of changes like this one. Something that people do all day stands before most alerts by chance,
 * so it is a suspect only as far as such an alert has followed it before.
 */

import type { AlertView } from "../../../model/service/alerts.ts";
import type { Change } from "../../../model/service/insight.ts";
import { RESOLVED_MAX } from "../alert-manager.ts";

/** An alert that begins later did not follow. */
const FOLLOWS_MS = 10 * 60_000;
/** An onset is known to a reading's pause. */
export const ONSET_MS = 30_000;

export interface Precedents {
  readonly count: number;
  /** By an alert of the same code, about the same device. */
  readonly followed: number;
}

export interface Past {
  readonly changes: readonly Change[];
  readonly alerts: readonly AlertView[];
  /** A setting means the same on devices of one app. */
  readonly appOf: (part: string) => string | undefined;
}

/** Of a change before an alert with this code, which began at `sinceMs`. */
export function precedentsOf(
  change: Change,
  { code, sinceMs }: { readonly code: string; readonly sinceMs: number },
  { changes, alerts, appOf }: Past,
): Precedents {
  const ended = alerts.filter(({ clearedMs }) => clearedMs !== undefined);
  // What followed older changes is forgotten.
  const knownFromMs = ended.length < RESOLVED_MAX ? 0 : Math.min(...ended.map(({ raisedMs }) => raisedMs));
  const earlier = changes.filter(({ timeMs }) => timeMs < change.timeMs && timeMs >= knownFromMs);
  // Those just before may be this very alert's cause.
  const settled = earlier.filter(({ timeMs }) => timeMs < sinceMs - FOLLOWS_MS);
  const before = alerts.filter((alert) => alert.code === code && onsetOf(alert) < change.timeMs - ONSET_MS);
  const isFollowed = (one: Change): boolean => before.some((alert) => follows(alert, one));
  const repeated = earlier.filter((one) => isRepeated(change, one));
  const apps = change.parts.map(appOf);
  const ofTheApp = settled.filter(({ parts }) => parts.some((part) => apps.includes(appOf(part))));
  // The very same has done harm: what other values did is beside the point.
  const alike = repeated.some(isFollowed)
    ? repeated
    : [...new Set([...repeated, ...sameSetting(change, ofTheApp, isFollowed)])];
  return { count: alike.length, followed: alike.filter(isFollowed).length };
}

function isRepeated(change: Change, earlier: Change): boolean {
  return earlier.what === change.what && earlier.parts.some((part) => change.parts.includes(part));
}

/** Harmless values speak only for a number that lies between them. */
function sameSetting(
  { setting }: Change,
  earlier: readonly Change[],
  isFollowed: (change: Change) => boolean,
): readonly Change[] {
  if (setting === undefined) return [];
  const same = earlier.filter((one) => one.setting?.key === setting.key);
  const harmless = same.filter((one) => !isFollowed(one)).map((one) => one.setting?.value ?? Number.NaN);
  const isBetween = Math.min(...harmless) <= setting.value && setting.value <= Math.max(...harmless);
  return isBetween ? same : same.filter(isFollowed);
}

function follows(alert: AlertView, { timeMs, parts }: Change): boolean {
  const afterMs = onsetOf(alert) - timeMs;
  const isAbout = alert.devices?.some((id) => parts.includes(`device:${id}`)) ?? false;
  return isAbout && afterMs >= -ONSET_MS && afterMs <= FOLLOWS_MS;
}

function onsetOf({ sinceMs, raisedMs }: AlertView): number {
  return sinceMs ?? raisedMs;
}
