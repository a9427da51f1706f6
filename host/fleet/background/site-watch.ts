/** The alerts that a site cannot raise about itself: it is silent, takes no requests, or falls behind. */

import { codeOf } from "../../model/ports.ts";
import { IS_OUTDATED, OUTDATED } from "../identity/outdated.ts";
import { REUSED, TWINS } from "../identity/senders.ts";
import type { SiteLink } from "../identity/site-link.ts";
import { IS_SILENT, SILENT_MS } from "../queries/queries.ts";
import { type Connections, type Database, type Query, storableJson } from "../storage/database.ts";
import { SCHEMA_LOCK } from "../storage/migrations.ts";
import { ARE_LOGINS_SUSPENDED, SUSPENDED } from "../users/stored-accounts.ts";
import { CHANGE_CODES, findChangeAlerts } from "../waves/change-alerts.ts";

const IS_WATCHED = "retired is null and not is_expected";
/**
 * Sites that were cut off together have all missed a heartbeat by the time that the first counts as silent.
 */
const IS_LATE = `last_seen < now() - interval '${SILENT_MS / 2} milliseconds'`;
/** So many silent sites have a common cause, if they are also more than half of all. */
const TOGETHER_MIN = 3;
/** Nobody hears the rules of a silent site, so its silence is as severe as the worst of them. */
const SEVERITY_OF_RULES =
  "case when health->>'watchedSeverity' in ('critical', 'fatal') then health->>'watchedSeverity' else 'error' end";
const PROBES_MAX = 100;
const PROBE_MS = 15_000;

const WATCHES = [
  {
    code: "SITE_SILENT",
    when: IS_SILENT,
    summary: "The site has sent nothing for more than three minutes",
    advice: "Check its power and its network, and run `tardi doctor` there.",
  },
  {
    code: "SITE_DUPLICATE",
    when: `site in (select site from (${TWINS} and o.${IS_SILENT}) twins)`,
    summary: "The site has the data folder of another one that has gone silent, so it may have been renamed",
    advice:
      "`tardi fleet sites` names the other site. Join the two with `tardi fleet rename OLD NEW --merge`, or retire the other.",
  },
  {
    code: "SITE_NAME_REUSED",
    when: `site in (${REUSED})`,
    summary: "A gateway sends under a former name of this site, and its data is not stored",
    advice: "If it is this site, give it the present name. Otherwise give it a name that no site has had.",
  },
  { code: "SITE_OUTDATED", when: IS_OUTDATED, ...OUTDATED },
  {
    code: "DOWNLINK_DEAD",
    when: `not (${IS_SILENT}) and health->>'requests' <> 'off' and (probe_failures >= 4 or health->>'requests' = 'failed')`,
    summary: "The site sends data, but does not answer requests",
    advice: "Check the broker's access list for the site's request and response topics.",
  },
  {
    code: "BACKLOG_GROWING",
    when: `not (${IS_SILENT}) and backlog_growing_since < now() - interval '10 minutes'`,
    summary: "The site's backlog has not shrunk for ten minutes",
    advice: "Check its bandwidth, its forward.limits, and the load of the database.",
  },
  {
    code: "DESIRED_STATE_FAILED",
    when: "site in (select site from fleet.job_sites s join fleet.desired d on s.job in (d.job, -d.job) where state = 'failed')",
    summary: "The site could not reach a desired state, so no further site gets it",
    advice: "Read the reason on the page Desired state, and then change the state or try again.",
  },
] as const;

/** These concern all sites. Their rows in fleet.alerts have an empty site. */
const OUTAGES = {
  BROKER_UNREACHABLE: {
    summary: "No instance of the fleet server reaches the broker, so no site can be heard",
    advice: "Check the broker, and the instances' logs. The sites keep their data meanwhile.",
  },
  INGEST_FAILING: {
    summary: "The fleet server cannot store what the sites send",
    advice: "The instances' logs have the reason. The sites keep their data meanwhile.",
  },
  SITES_SILENT: {
    summary: "Most sites have gone silent at once",
    advice:
      "Check that the broker can be reached from outside, and check its certificate and its access list.",
  },
} as const;

/**
 * Notes that this instance is connected to the broker, and whether it can store. The row "deaf" has the last
 * time at which no instance could hear the sites.
 */
export async function noteListening(query: Query, canStore: boolean): Promise<void> {
  await query(
    `insert into fleet.chores select name, now() from (values ('connected', true), ('storing', $1),
       ('deaf', not exists (select from fleet.chores where name = 'storing' and done > now() - interval '30 seconds')))
       as facts(name, holds) where holds order by 1 on conflict (name) do update set done = now()`,
    [canStore],
  );
}

/** Asks each site that takes requests once a minute, because only an answer proves the way down. */
export async function probeSites({ query }: Database, link: Pick<SiteLink, "ask">): Promise<void> {
  const due = await query<{ site: string }>(
    `update fleet.sites set probed = now() where site in (
       select site from fleet.sites where ${IS_WATCHED} and probed < now() - interval '1 minute' and not (${IS_SILENT})
         and health->>'requests' <> 'off' order by probed limit ${PROBES_MAX} for update skip locked) returning site`,
  );
  await Promise.all(
    due.map(async ({ site }) => {
      const code = await link
        .ask(site, "fleet server", (client) => client.request("health", {}, { timeoutMs: PROBE_MS }))
        .then(() => "", codeOf);
      await query(
        "update fleet.sites set probe_failures = case when $2 then probe_failures + 1 else 0 end where site = $1",
        [site, code === "GATEWAY_UNREACHABLE"],
      );
    }),
  );
}

/** A site is blamed only when the server has been listening for long enough. */
export function judgeSites(database: Connections): Promise<void> {
  return database.transaction(async (query) => {
    await query(`select pg_advisory_xact_lock(${SCHEMA_LOCK + 1})`);
    const { outage, hasListened } = await judgeHearing(query);
    for (const [code, text] of Object.entries(OUTAGES))
      await setAlerts(
        query,
        { ...text, code },
        `select '' as site, 'critical' as severity where ${code === outage}`,
        true,
      );
    for (const { when, ...text } of WATCHES) {
      const mayRaise = hasListened || text.code === "DESIRED_STATE_FAILED";
      const severity = text.code === "SITE_SILENT" ? SEVERITY_OF_RULES : "'error'";
      await setAlerts(
        query,
        text,
        `select site, ${severity} as severity from fleet.sites where ${IS_WATCHED} and ${when}`,
        mayRaise,
      );
    }
    await setAlerts(
      query,
      { ...SUSPENDED, code: "LOGINS_SUSPENDED" },
      `select '' as site, 'error' as severity where ${ARE_LOGINS_SUSPENDED}`,
      true,
    );
    await setChangeAlerts(query);
    // A site whose gateways have an uplink each does not compare its alerts, and may never report that one has ended.
    await query(`update fleet.alerts a set cleared = now() from fleet.sites s
      where a.site = s.site and cleared is null and id not like 'fleet %' and health->'openAlerts' = '0'
        and health->'timeMs' > to_jsonb(extract(epoch from raised) * 1000 + ${SILENT_MS})`);
  });
}

async function judgeHearing(
  query: Query,
): Promise<{ readonly outage: keyof typeof OUTAGES | undefined; readonly hasListened: boolean }> {
  await query(
    "insert into fleet.chores select unnest(array['connected', 'deaf', 'storing']), now() on conflict do nothing",
  );
  const ageOf = (name: string): string =>
    `(select extract(epoch from now() - done)::float8 from fleet.chores where name = '${name}') as ${name}`;
  const [{ connected = 0, storing = 0, deaf = 0, total = 0, late = 0, silent = 0, open = 0 } = {}] =
    await query<Record<string, number>>(
      `select ${["connected", "storing", "deaf"].map(ageOf)}, count(*)::int as total,
       count(*) filter (where ${IS_LATE})::int as late, count(*) filter (where ${IS_SILENT})::int as silent,
       (select count(*)::int from fleet.alerts where site = '' and id = 'fleet SITES_SILENT' and cleared is null) as open
     from fleet.sites where ${IS_WATCHED}
       and site not in (select site from fleet.alerts where id = 'fleet SITE_SILENT' and cleared is null)`,
    );
  const hasListened = storing < 30 && deaf * 1000 > SILENT_MS;
  if (connected > 60) return { outage: "BROKER_UNREACHABLE", hasListened };
  if (storing > 120) return { outage: "INGEST_FAILING", hasListened };
  if (!(silent > 0 && late >= TOGETHER_MIN && late > total / 2 && (hasListened || open > 0)))
    return { outage: undefined, hasListened };
  // When it ends, the slower sites get their time to connect again.
  await query("update fleet.chores set done = now() where name = 'deaf'");
  return { outage: "SITES_SILENT", hasListened: false };
}

/** These alerts have a text for each site, which follows the facts. */
async function setChangeAlerts(query: Query): Promise<void> {
  const found = (await findChangeAlerts(query)).map(({ site, ...alert }) => ({
    site,
    id: alert.id,
    alert: { ...alert, message: `${alert.summary}. ${alert.advice}` },
  }));
  // A silent site has an alert already. While the server is behind, it cannot say that a difference is gone.
  await query(
    `with found as (select * from json_to_recordset($1::text::json) as r(site text, id text, alert jsonb)),
       ended as (update fleet.alerts set cleared = now() where cleared is null and id like 'fleet %' and alert->>'code' = any($2)
         and (site, id) not in (select site, id from found) and not exists (select from found where id = 'fleet SERVER_BEHIND')),
       reworded as (update fleet.alerts a set alert = f.alert from found f
         where cleared is null and a.site = f.site and a.id = f.id and a.alert <> f.alert)
     insert into fleet.alerts select site, id, now(), null, alert from found f
     where not exists (select from fleet.alerts where cleared is null and site = f.site and id = f.id)
       and not exists (select from fleet.sites where site = f.site and ${IS_SILENT})`,
    [storableJson(found), CHANGE_CODES],
  );
}

/** Keeps the alert open for just the sites that a query selects, each with its severity. */
async function setAlerts(
  query: Query,
  text: Readonly<Record<"code" | "summary" | "advice", string>>,
  sites: string,
  mayRaise: boolean,
): Promise<void> {
  const id = `fleet ${text.code}`;
  await query(
    `with found as (${sites}),
       ended as (update fleet.alerts set cleared = now() where id = $1 and cleared is null and site not in (select site from found))
     insert into fleet.alerts select site, $1, now(), null, $2::text::jsonb || jsonb_build_object('severity', severity::text) from found
     where $3 and site not in (select site from fleet.alerts where id = $1 and cleared is null)`,
    [id, JSON.stringify({ ...text, id, message: `${text.summary}. ${text.advice}` }), mayRaise],
  );
}
