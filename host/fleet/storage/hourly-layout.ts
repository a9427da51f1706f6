/**
 * By default fleet.hourly is a view of the table fleet.closed_hours and of the open hours in fleet.latest, which
 * is quicker to write. It can be a table instead, as in a database that version 0.3.0 has made. A database keeps
 * its layout. Where hourly is the table, closed_hours is a view of all of it, and no hour is open.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Query } from "./database.ts";
import { closeHours, isHourlyTable } from "./write-readings.ts";

export const HOURLY_LAYOUTS = ["view", "table"] as const;
export type HourlyLayout = (typeof HOURLY_LAYOUTS)[number];

/** Changes the layout, unless that would break something. Throws CONFIG_INVALID. */
export async function setHourlyLayout(query: Query, layout: HourlyLayout): Promise<void> {
  if ((await isHourlyTable(query)) === (layout === "table")) return;
  const users =
    layout === "table"
      ? await usersOfOpenHours(query)
      : [
          ...(await publicationsOf(query, "hourly")),
          ...(await viewsOn(query, "hourly")),
          ...(await viewsOn(query, "closed_hours")),
        ];
  if (users.length > 0)
    throw new TardigradeError(
      "CONFIG_INVALID",
      `fleet.hourly cannot become a ${layout}, because that would break ${users.join(", ")}. Drop those and create them again afterwards, or remove the key hourly.`,
    );
  await switchLayout(query, layout);
}

export async function switchLayout(query: Query, layout: HourlyLayout): Promise<void> {
  // Every writer has locked its site before it looks at the layout.
  await query("lock table fleet.sites in exclusive mode");
  await closeHours(query, "true", []);
  const grants = await query<{ statement: string }>(GRANTS);
  for (const statement of [...SWITCH_TO[layout], ...grants.map((one) => one.statement)])
    await query(statement);
}

async function usersOfOpenHours(query: Query): Promise<string[]> {
  const onlyOpen = `not ${LACKS_OPEN_HOURS} and not exists (select from pg_depend d where d.objid = r.oid and d.refobjid = 'fleet.closed_hours'::regclass)`;
  return [...(await publicationsOf(query, "closed_hours")), ...(await viewsOn(query, "latest", onlyOpen))];
}

async function viewsOn(query: Query, name: string, condition = "true"): Promise<string[]> {
  const rows = await query<{ name: string }>(
    `select distinct ev_class::regclass::text as name from pg_depend join pg_rewrite r on r.oid = objid
     where classid = 'pg_rewrite'::regclass and refobjid = $1::text::regclass and ev_class not in ${BOTH} and ${condition} order by 1`,
    [`fleet.${name}`],
  );
  return rows.map((row) => `the view ${row.name}`);
}

async function publicationsOf(query: Query, table: string): Promise<string[]> {
  const rows = await query<{ pubname: string }>(
    "select pubname::text from pg_publication_tables where schemaname = 'fleet' and tablename = $1 order by 1",
    [table],
  );
  return rows.map(({ pubname }) => `the publication ${pubname}`);
}

const BOTH = "('fleet.hourly'::regclass, 'fleet.closed_hours'::regclass)";
const LACKS_OPEN_HOURS = `not exists (select from pg_depend d join pg_attribute on (attrelid, attnum) = (d.refobjid, d.refobjsubid)
  where d.objid = r.oid and attname ~ '^open_')`;
/** Rights follow a renamed relation, so each name gets its readers again. */
const GRANTS = `select format('grant select on fleet.%I to %s', relname, coalesce(nullif(grantee, 0)::regrole::text, 'public')) as statement
  from pg_class, aclexplode(relacl) where oid in ${BOTH} and privilege_type = 'SELECT'`;
const SWITCH_TO: Readonly<Record<HourlyLayout, readonly string[]>> = {
  view: [
    "drop view fleet.closed_hours",
    "alter table fleet.hourly rename to closed_hours",
    "alter table fleet.closed_hours set (fillfactor = 100)",
    `create view fleet.hourly as select series, hour, count, sum, min, max from fleet.closed_hours union all
       select series, open_hour, open_count, open_sum, open_min, open_max from fleet.latest where open_hour is not null`,
  ],
  // The two exchange their names, so that the views on either of them stay.
  table: [
    "alter view fleet.hourly rename to hourly_view",
    "alter table fleet.closed_hours rename to hourly",
    "alter view fleet.hourly_view rename to closed_hours",
    "alter table fleet.hourly set (fillfactor = 85)",
    "create or replace view fleet.closed_hours as select series, hour, count, sum, min, max, last, last_ms from fleet.hourly",
  ],
};
