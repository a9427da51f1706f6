/** The alerts that a site cannot raise about itself: it is silent, takes no requests, or falls behind. */
import { codeOf } from "../gateway/ports.ts";
import type { Database } from "./database.ts";
import { SCHEMA_LOCK } from "./migrations.ts";
import type { SiteLink } from "./site-link.ts";

/** Three heartbeats. */
export const SILENT_MS = 180_000;
export const IS_SILENT = `last_seen < now() - interval '${SILENT_MS} milliseconds'`;
const PROBES_MAX = 100;
const PROBE_MS = 15_000;

const WATCHES = [
  {
    code: "SITE_SILENT",
    when: IS_SILENT,
    summary: "The site has sent nothing for three minutes",
    advice: "Check its power and its network, and run `tardi doctor` there.",
  },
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
] as const;

/** Asks each site that takes requests once a minute, because only an answer proves the way down. */
export async function probeSites({ query }: Database, link: Pick<SiteLink, "ask">): Promise<void> {
  const due = await query<{ site: string }>(
    `update fleet.sites set probed = now() where site in (
       select site from fleet.sites where probed < now() - interval '1 minute' and not (${IS_SILENT})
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

/** `mayRaise` is false while this instance has not been listening for long enough to blame a site. */
export function judgeSites(database: Database, mayRaise: boolean): Promise<void> {
  return database.transaction(async (query) => {
    await query(`select pg_advisory_xact_lock(${SCHEMA_LOCK + 1})`);
    for (const { when, ...text } of WATCHES) {
      const id = `fleet ${text.code}`;
      const alert = { ...text, id, severity: "error", message: `${text.summary}. ${text.advice}` };
      await query(
        `update fleet.alerts set cleared = now() where id = $1 and cleared is null and site not in (select site from fleet.sites where ${when})`,
        [id],
      );
      if (!mayRaise) continue;
      await query(
        `insert into fleet.alerts select site, $1, now(), null, $2::text::jsonb from fleet.sites
         where ${when} and site not in (select site from fleet.alerts where id = $1 and cleared is null)`,
        [id, JSON.stringify(alert)],
      );
    }
    // A site of version 0.3.0 does not compare its alerts, and may never report that one has ended.
    await query(`update fleet.alerts a set cleared = now() from fleet.sites s
      where a.site = s.site and cleared is null and id not like 'fleet %' and health->'openAlerts' = '0'
        and health->'timeMs' > to_jsonb(extract(epoch from raised) * 1000 + ${SILENT_MS})`);
  });
}
