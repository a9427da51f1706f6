/** What is wrong, the worst first, and the site's state in one line. */
import type { AlertState, AlertView } from "../model/service/alerts.ts";
import type { DeviceSummary } from "../model/service/devices.ts";
import { LEVELS } from "../model/service/log-search.ts";
import { isAsleep } from "../model/sleep.ts";
import { nowMs } from "./clock.ts";
import { counted } from "./format.ts";
import type { Model } from "./model.ts";
import type { Words } from "./site-words.ts";

export function stateOf({ state = "raised", clearedMs }: AlertView): AlertState {
  return clearedMs === undefined ? state : "resolved";
}

export const keyOf = ({ id, raisedMs }: AlertView): string => `${id} ${raisedMs}`;
export const titleOf = ({ summary, message }: AlertView): string => summary ?? message;
export const isUnanswered = (alert: AlertView): boolean => stateOf(alert) === "raised" && !alert.isEffect;

export function moodOf(level: string): Words["mood"] {
  if (level === "warning") return "warned";
  return ["error", "critical", "fatal"].includes(level) ? "bad" : "plain";
}

/**
 * An effect is left out, because the alert about its cause lists it. An answer does not change the order: a second
 * click must not hit another alert.
 */
export function openAlerts(alerts: readonly AlertView[]): AlertView[] {
  return alerts
    .filter((alert) => stateOf(alert) !== "resolved" && !alert.isEffect)
    .sort((a, b) => LEVELS.indexOf(b.severity) - LEVELS.indexOf(a.severity) || b.raisedMs - a.raisedMs);
}

/** Where not all have room, those that nobody answered get it. */
export function mostUrgent(open: readonly AlertView[], most: number): AlertView[] {
  const chosen = open.toSorted((a, b) => Number(isUnanswered(b)) - Number(isUnanswered(a))).slice(0, most);
  return open.filter((alert) => chosen.includes(alert));
}

/** The worst open alert of each device. */
export function alertsByDevice(alerts: readonly AlertView[]): ReadonlyMap<string, AlertView> {
  const worstLast = openAlerts(alerts).reverse();
  return new Map(worstLast.flatMap((alert) => (alert.devices ?? []).map((id) => [id, alert] as const)));
}

/** Another node owns the device, and has not said whether it is online. */
export function isUnreported({ state, servedBy }: DeviceSummary): boolean {
  return state === "unknown" && servedBy !== undefined;
}

export function isAway(device: DeviceSummary): boolean {
  return device.state !== "online" && !isUnreported(device) && !isAsleep(device, nowMs());
}

/** Never "all is well" beside a device that is away or a failed check, even before an alert says so. */
export function verdictOf({ alerts, devices, health }: Pick<Model, "alerts" | "devices" | "health">): Words {
  const open = openAlerts(alerts);
  const waiting = open.filter(isUnanswered);
  const away = [...devices.values()].filter(isAway).length;
  const stopped = [...devices.values()].filter((one) => one.stopped && !isAway(one)).length;
  const parts = [
    waiting.length > 0 && `${counted(waiting.length, "alert needs", "alerts need")} attention`,
    waiting.length === 0 &&
      open.length > 0 &&
      `${counted(open.length, "alert is", "alerts are")} being handled`,
    away > 0 && `${counted(away, "device is", "devices are")} not online`,
    stopped > 0 && `${counted(stopped, "app is", "apps are")} stopped`,
    health !== undefined && health.state !== "ok" && `Gateway ${health.state}`,
    health?.cluster !== undefined && health.cluster.state !== "ok" && `Cluster ${health.cluster.state}`,
  ].filter(Boolean);
  if (parts.length === 0 && devices.size === 0)
    return { mood: "plain", text: "Waiting for the first device" };
  if (parts.length === 0) return { mood: "good", text: "All is well" };
  const isBad = health?.state === "failed" || waiting.some(({ severity }) => moodOf(severity) === "bad");
  return { mood: isBad ? "bad" : "warned", text: parts.join(" · ") };
}
