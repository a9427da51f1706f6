/**
 * The crashes and the health of releases across sites. Each site has the records and the releases that explain them, so the
 * server asks each for its report, and keeps the last answer in fleet.records.
 */

import { Value } from "typebox/value";
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { reportOfSites } from "../../model/crashes/site-reports.ts";
import { CrashReport as ReportSchema } from "../../model/schemas/crashes.ts";
import type { CrashReport } from "../../model/service/crashes.ts";
import type { SiteLink } from "../identity/site-link.ts";
import { type Query, storableJson } from "../storage/database.ts";
import { IS_ALLOWED, IS_SILENT, NOW_MS, type Sites } from "./queries.ts";

const ASK_AGAIN_MS = 300_000;
const ANSWER_MS = 15_000;
const ASKED_MAX = 50;
const REPORTS = `fleet.sites left join fleet.records on kind = 'crashes' and key = site`;

/** Asks the sites whose turn has come. One that does not answer keeps its last report. */
export async function collectCrashes(query: Query, link: Pick<SiteLink, "ask">): Promise<void> {
  const isDue = (value: string): string =>
    `abs(${NOW_MS} - coalesce((${value}->>'askedMs')::float8, 0)) > ${ASK_AGAIN_MS}`;
  const due = await query<{ site: string }>(
    `insert into fleet.records as r select 'crashes', site, json_build_object('askedMs', ${NOW_MS}) from ${REPORTS}
     where retired is null and not is_expected and not (${IS_SILENT}) and health->>'requests' <> 'off' and ${isDue("value")}
     order by site limit ${ASKED_MAX}
     on conflict (kind, key) do update set value = (r.value::jsonb || excluded.value::jsonb)::json where ${isDue("r.value")}
     returning key as site`,
  );
  await Promise.all(
    due.map(async ({ site }) => {
      const report = await link
        .ask(site, "fleet server", (client) => client.request("crashes", {}, { timeoutMs: ANSWER_MS }))
        .catch(ignoring(OUTAGES, "FORBIDDEN"));
      if (!Value.Check(ReportSchema, report)) return;
      await query(
        "update fleet.records set value = (value::jsonb || $2::text::jsonb)::json where kind = 'crashes' and key = $1",
        [site, storableJson({ report: Value.Clean(ReportSchema, report) })],
      );
    }),
  );
}

export async function fleetCrashes(query: Query, sites: Sites): Promise<CrashReport> {
  const rows = await query<{ site: string; report: CrashReport | null }>(
    `select site, value->'report' as report from ${REPORTS}
     where ${IS_ALLOWED} and retired is null and not is_expected order by site`,
    [sites],
  );
  return {
    ...reportOfSites(rows.flatMap(({ site, report }) => (report === null ? [] : [[site, report] as const]))),
    withoutSites: rows.flatMap(({ site, report }) => (report === null ? site : [])),
  };
}
