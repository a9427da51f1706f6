/** Hands the alert manager the alerts that ended before the fleet's receivers could hear of them. */
import { isIgnored } from "../../model/alerts/match.ts";
import { type ClosedBreach, isNotice } from "../../model/alerts/records.ts";
import type { AlertSettings } from "../../model/alerts/settings.ts";
import type { Query } from "../storage/database.ts";
import { conditionsOf, GROUP, type OpenAlert, readAlerts } from "./conditions.ts";
import type { LeasedRecords } from "./records.ts";

/** Further ones wait for the next step. */
const AT_ONCE = 100;

/** Returns the ended notices that the manager has yet to store. They are sent as if they were open. */
export async function takePastAlerts(
  query: Query,
  records: LeasedRecords,
  settings: AlertSettings,
): Promise<OpenAlert[]> {
  const owed = await readAlerts(query, `is_owed order by raised limit ${AT_ONCE}`);
  if (owed.length === 0) return [];
  const stored = new Set([...records.all("alerts").values()].map(({ group }) => group));
  const notices = owed
    .filter(({ alert, group }) => isNotice(alert) && !stored.has(group))
    .filter((one) => conditionsOf(one, []).some(([, condition]) => !isIgnored(settings, condition)));
  const ended = owed.filter((one) => !notices.includes(one));
  const sent = new Set(
    [...records.all("alerts").values()]
      .filter(({ history }) => history.some(({ to }) => to))
      .map(({ group }) => group),
  );
  const closed = new Map<string, ClosedBreach>();
  for (const one of ended) {
    const { raisedMs, clearedMs = raisedMs, endedMs = clearedMs, severity, blindRules } = one.alert;
    // As at a gateway, a brief fault notifies nobody, unless it is critical by itself or a rule's breach.
    const briefMs = (settings.waitSeconds + (blindRules ? settings.silentSeconds : 0)) * 1000;
    const isBrief =
      one.alert.endedMs === undefined &&
      (severity !== "critical" || blindRules !== undefined) &&
      Math.abs(endedMs - raisedMs) < briefMs;
    if (isBrief || isNotice(one.alert) || sent.has(one.group)) continue;
    for (const [key, { breach, ...condition }] of conditionsOf(one, []))
      if (breach) closed.set(key, { ...condition, breach: { ...breach, endedMs }, outcome: "report" });
  }
  if (closed.size > 0) await records.replace("closed", closed);
  await query(`update fleet.alerts set is_owed = false where is_owed and ${GROUP} = any($1)`, [
    ended.map(({ group }) => group),
  ]);
  return notices;
}
