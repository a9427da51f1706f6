/** What the API reads. `sites` limits each answer to those sites, and null stands for all. */

import { SEVERITIES } from "../../../protocols/table.ts";
import type { InputOf } from "../../gateway/assembly/operation-table.ts";
import { mayHaveTwoNames, storedNameOf } from "../../model/metric-names.ts";
import type { HistoryPage, HistoryPoint } from "../../model/service/devices.ts";
import { SITE_NAME, SITE_TOPIC } from "../identity/names.ts";
import { TWINS } from "../identity/senders.ts";
import type { Query } from "../storage/database.ts";
import { seriesOf } from "../storage/messages.ts";
import type { FleetSite } from "../types.ts";

export type Sites = readonly string[] | null;
export const IS_ALLOWED = "($1::text[] is null or site = any($1))";
export const msOf = (time: string): string => `round(extract(epoch from ${time}) * 1000)::float8`;
/** How bad the column `alert` is. */
export const RANK = `coalesce(array_position('{${SEVERITIES}}'::text[], alert->>'severity'), 0)`;
/** A site is silent when it has missed three heartbeats. */
export const SILENT_MS = 180_000;
export const IS_SILENT = `last_seen < now() - interval '${SILENT_MS} milliseconds'`;
/** All instances use the database's clock, so that they agree. */
export const NOW_MS = "floor(extract(epoch from now()) * 1000)::float8";
const TIME_MS_MIN = -1e13;
const TIME_MS_MAX = 1e14;

/** The worst come first. It reads no device, so its cost depends only on the number of sites. */
export function listSites(query: Query, sites: Sites): Promise<FleetSite[]> {
  const figures = ["devices", "online", "backlogBytes"].map(
    (name) => `coalesce(health->'${name}', '0') as "${name}"`,
  );
  return query(
    `select site, ${SITE_NAME} as name, original as "twinOf", ${SITE_TOPIC} as "sendsAs",
       case when is_expected then 'expected' when ${IS_SILENT} then 'silent' else coalesce(health->>'state', 'unknown') end as state,
       ${msOf("last_seen")} as "lastSeenMs", ${figures.join()}, rejected::float8, coalesce(open, 0)::int as "openAlerts",
       alert->>'severity' as severity, left(coalesce(alert->>'summary', alert->>'message'), 300) as "worstAlert"
     from fleet.sites left join (${TWINS}) twins using (site) left join (
       select distinct on (site) site, alert, count(*) over (partition by site) as open from fleet.alerts
       where cleared is null order by site, ${RANK} desc, raised desc) a using (site)
     where ${IS_ALLOWED} and retired is null
     order by greatest(${RANK}, case when ${IS_SILENT} and not is_expected then ${SEVERITIES.indexOf("error") + 1} end) desc,
       health->>'state' = 'ok', "openAlerts" desc, name`,
    [sites],
  );
}

const IN_MINUTES = "series = $1 and time >= date_trunc('minute', $2::timestamptz) and abs(value) < 1e290";
const POINTS = {
  raw: `select time, value, is_time_estimated as "isTimeEstimated" from fleet.readings
    where series = $1 and time between $2 and $3 and value is not null`,
  // It steps back from one minute with readings to the next, so it reads no more than it returns.
  minute: `with recursive minutes (start, place) as (
      select date_trunc('minute', $3::timestamptz) + interval '1 minute', 0
      union all select date_trunc('minute', time), place + 1 from minutes, lateral (
        select time from fleet.readings where ${IN_MINUTES} and time < start order by time desc limit 1) previous
      where place < $4::int)
    select start as time, figures.* from minutes, lateral (
      select sum(value) / count(*) as value, count(*), min(value), max(value) from fleet.readings
      where ${IN_MINUTES} and time >= start and time < start + interval '1 minute') figures where place > 0`,
  hour: "select hour as time, sum / count as value, count, min, max from fleet.hourly where series = $1 and hour between $2 and $3",
};

/**
 * Answers the gateway's operation `history` from the database, so that it works while the site is offline.
 */
export async function readHistory(
  query: Query,
  site: string,
  input: InputOf<"history">,
): Promise<HistoryPage> {
  const { device, fromMs, toMs, resolution = "raw" } = input;
  const stored = mayHaveTwoNames(input.metric)
    ? await query<{ metric: string }>("select metric from fleet.latest where site = $1 and device = $2", [
        site,
        device,
      ])
    : [];
  const metric = storedNameOf(
    input.metric,
    stored.map((one) => one.metric),
  );
  const limit = input.limit ?? 1000;
  const times = [fromMs ?? 0, toMs ?? TIME_MS_MAX].map((ms) =>
    new Date(Math.max(TIME_MS_MIN, Math.min(ms, TIME_MS_MAX))).toISOString(),
  );
  // The readings of one instant stay on one page.
  const rows = await query<{ point: HistoryPoint }>(
    `select jsonb_strip_nulls(to_jsonb(p)) - 'time' || jsonb_build_object('timeMs', ${msOf("time")}) as point
     from (${POINTS[resolution]} order by 1 desc fetch first ($4::int) rows with ties) p order by time`,
    [seriesOf(site, device, metric), ...times, limit],
  );
  const points = rows.map(({ point }) => point);
  return { points, ...(points.length >= limit && { olderMs: (points[0]?.timeMs ?? 0) - 1 }) };
}
