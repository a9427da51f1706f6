/** Turns the sites' open alerts into the conditions from which the gateway's alert manager works. */
import { Compile } from "typebox/compile";
import { SEVERITIES } from "../../../protocols/table.ts";
import { type Condition, isNotice } from "../../model/alerts/records.ts";
import { Alert } from "../../model/schemas/alerts.ts";
import type { Silence } from "../../model/service/alerts.ts";
import { msOf, RANK } from "../queries/queries.ts";
import type { Query } from "../storage/database.ts";
import type { OwnAnswer, SiteAlert } from "./acknowledgements.ts";

/** Beyond it, the sites with the most alerts lose their least severe ones. */
export const NOTIFIED_MAX = 2000;
const TIME_MS_MAX = 1e14;
/** A critical breach as short as this is sent at once although it has ended. A longer one is sent as past. */
const INSTANT_MS = 60_000;
/** A site reports its absence within this time after its return, even if it must first learn the time. */
const ABSENCE_LAG_MINUTES = 20;
const ALERT = Compile(Alert);
/** It ties a row of fleet.alerts to the manager's alert. */
export const GROUP = `site || '/' || id || ' ' || ${msOf("raised")}`;
/** The column `alert`, without the details of one that is far too long. */
export const BOUNDED_ALERT = `case when length(alert::text) < 16384 then alert else jsonb_build_object('id', id,
  'code', left(alert->>'code', 64), 'severity', alert->'severity', 'message', left(alert->>'message', 1000)) end`;

export interface OpenAlert {
  readonly site: string;
  readonly group: string;
  readonly alert: SiteAlert;
  /** A site's clock may be wrong, so waiting and escalation count from the arrival. */
  readonly foundMs: number;
  readonly acknowledged: OwnAnswer | null;
  readonly members: readonly Pick<Condition, "device" | "tags" | "place">[] | null;
  /** The tags of a silent site's devices. */
  readonly siteTags: readonly string[] | null;
  /** It reports an absence of the site, which the fleet server has already reported as silent. */
  readonly isOldNews?: boolean | null;
}

/** Returns whether the fleet server has raised the alert, so that its site does not know it. */
export function isOurs(alertId = ""): boolean {
  return alertId.startsWith("fleet ");
}

export function readOpenAlerts(query: Query): Promise<OpenAlert[]> {
  const place = `row_number() over (partition by site order by ${RANK} desc, raised)`;
  // A notice must not overtake an earlier one of its site that has ended unsent.
  const isBehind = `alert->>'code' is not distinct from 'AUTOMATION_NOTICE' and exists (select from fleet.alerts o
    where o.is_owed and o.site = alerts.site and o.raised < alerts.raised and o.alert->>'code' = 'AUTOMATION_NOTICE')`;
  return readAlerts(
    query,
    `not (${isBehind}) and cleared is null order by ${place}, site limit ${NOTIFIED_MAX}`,
  );
}

/** `selection` is the SQL that follows "where". */
export async function readAlerts(query: Query, selection: string): Promise<OpenAlert[]> {
  const rows = await query<OpenAlert>(
    `select site, ${GROUP} as group, ${BOUNDED_ALERT} || jsonb_build_object('raisedMs', ${msOf("raised")}) as alert,
       ${msOf("received")} as "foundMs", acknowledged,
       (select json_agg(json_strip_nulls(json_build_object('device', name, 'tags', status->'tags', 'place', status->'place')))
        from (select jsonb_array_elements_text(alert->'devices') as name limit 100) named
          left join fleet.devices d on d.site = a.site and device = name) as members,
       (select json_agg(distinct tag) from fleet.devices d, jsonb_array_elements_text(status->'tags') tag
        where a.id = 'fleet SITE_SILENT' and d.site = a.site and presence <> 'removed') as "siteTags",
       alert->>'code' = 'GATEWAY_ABSENT' and exists (select from fleet.alerts s
         where s.site = a.site and s.id = 'fleet SITE_SILENT' and s.raised < a.received
           and coalesce(s.cleared, a.received) > a.received - interval '${ABSENCE_LAG_MINUTES} minutes') as "isOldNews"
     from (select * from fleet.alerts where ${selection}) a`,
  );
  return rows.map((row) => ({ ...row, alert: understood(row.alert) }));
}

/** One site's odd alert must not break the notifications or the pages of all. */
export function understood(alert: SiteAlert): SiteAlert {
  const { id, code, severity, message, raisedMs, clearedMs, sinceMs = 0, endedMs = 0 } = alert;
  if (ALERT.Check(alert) && Math.abs(sinceMs) + Math.abs(endedMs) < TIME_MS_MAX) return alert;
  const known = SEVERITIES.includes(severity) ? severity : "error";
  return {
    id,
    code: typeof code === "string" ? code : "UNKNOWN",
    severity: known,
    message,
    raisedMs,
    ...(clearedMs !== undefined && { clearedMs }),
  };
}

/** An alert has a condition for each device, so that receivers and silences match as at a gateway. */
export function conditionsOf(
  { site, group, alert, foundMs, members, siteTags, isOldNews }: OpenAlert,
  routedTags: readonly string[],
): [string, Condition][] {
  // A notice that names a receiver of its site is for nobody else.
  if (alert.receiver !== undefined || isOldNews) return [];
  const {
    code,
    severity,
    message,
    summary = message,
    cause,
    advice,
    suspect,
    rule,
    notice,
    blindRules,
    effects,
    isEffect,
    raisedMs,
    sinceMs = raisedMs,
    endedMs,
    values = [],
    devices = [],
    deviceCount = 0,
  } = alert;
  // Each condition has the words of the whole alert, which tell of all its devices.
  const isKnown = alert.reads !== undefined && deviceCount <= devices.length;
  const reads = isOurs(alert.id) ? [] : isKnown ? [...devices, ...(alert.reads ?? [])] : undefined;
  const common = {
    site,
    id: `${site}/${alert.id}`,
    group,
    code,
    severity,
    summary,
    sinceMs: foundMs,
    foundMs,
  };
  const own = (members ?? [{}]).map(
    (member): Condition => ({
      ...common,
      ...member,
      ...(cause && { cause }),
      ...(advice && { advice }),
      ...(suspect && { suspect }),
      ...(rule && { rule }),
      ...(notice && { notice }),
      ...(effects && { siteEffects: effects }),
      ...(isEffect && { isEffect }),
      // As at the site, a short gap wakes nobody.
      ...(blindRules && { blindRules, ownSeverity: "warning" }),
      message,
      reads,
      values: values.filter(({ device }) => device === member.device),
      isUrgent: isNotice(alert) || (severity === "critical" && (endedMs ?? sinceMs) - sinceMs < INSTANT_MS),
      breach: { sinceMs, firedMs: raisedMs, endedMs, last: { timeMs: raisedMs, value: 0 } },
    }),
  );
  // As an effect, it reaches the receivers of these tags, but no silence of one tag hides the whole site.
  const tags = site === "" ? routedTags : (siteTags ?? []);
  const effect = {
    ...common,
    group: `${group} devices`,
    summary: "The devices cannot be watched",
    tags,
    follows: [`${group} 0`],
  };
  // The first condition names the alert, and the others' ids show that it has grown.
  return [...own, ...(tags.length > 0 ? [effect] : [])].map((one, at) => [
    `${group} ${at}`,
    at === 0 ? one : { ...one, id: `${one.id} ${at}` },
  ]);
}

/** What a site has silenced is silent at the fleet server too. */
export function silenceOf({ site, group, alert: { id, state } }: OpenAlert): Silence[] {
  if (state !== "silenced" && state !== "maintenance") return [];
  const kind = state === "silenced" ? "silence" : state;
  return [
    {
      id: group,
      kind,
      match: { alert: `${site}/${id}` },
      by: "the site",
      createdMs: 0,
      fromMs: 0,
      untilMs: TIME_MS_MAX,
    },
  ];
}
