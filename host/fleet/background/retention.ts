/** Keeps a partition of the raw readings for each day, and deletes what has expired. */

import { DEFAULTS } from "../settings/config.ts";
import type { Database, Query } from "../storage/database.ts";
import { SCHEMA_LOCK } from "../storage/migrations.ts";
import { isHourlyTable } from "../storage/write-readings.ts";

const DAY_MS = 86_400_000;
/** Readings outside the partitions, such as those of a wrong clock, go to fleet.readings_other. */
const DAYS_AHEAD = [-1, 0, 1, 2, 3];
/** From so many series on, a day is divided further, so that the index being written stays in memory. */
export const LARGE_SERIES = 50_000;
const PART_HOURS = 2;
const DELETED_MAX = 100_000;
/** A reading of a clock that was never set looks expired, but its site may still send the true time. */
const MAY_BE_CORRECTED = "time < '1980-01-01' and exists (select from fleet.clocks where key = clock)";

export interface Retention {
  readonly rawDays: number;
  readonly hourDays: number;
  readonly auditDays?: number;
}

/** Returns the time since which the database has all readings, their roll-ups and their ids. */
export function keptSinceMs({ rawDays, hourDays }: Retention, nowMs: number): number {
  return Math.max(0, Math.round(nowMs - Math.min(rawDays, hourDays) * DAY_MS));
}

/** Adds the days around `nowMs`. Resolves with the names of those that had expired at `agreedMs`. */
export function keepPartitions(
  database: Database,
  { rawDays }: Retention,
  nowMs: number,
  agreedMs = nowMs,
): Promise<string[]> {
  const dayAt = (days: number, fromMs = nowMs): string =>
    new Date(fromMs + days * DAY_MS).toISOString().slice(0, 10);
  const nameAt = (days: number, fromMs = nowMs): string =>
    `readings_${dayAt(days, fromMs).replaceAll("-", "")}`;
  return database.transaction(async (query) => {
    await query(`select pg_advisory_xact_lock(${SCHEMA_LOCK})`);
    // Behind somebody's long query, waiting for the lock would hold up the ingest.
    await query("set local lock_timeout = '2s'");
    const tables = await query<{ name: string; isDivided: boolean }>(
      `select relname::text as name, relkind = 'p' as "isDivided" from pg_class
       where relnamespace = 'fleet'::regnamespace and relname ~ '^readings_[0-9]{8}$'`,
    );
    const expired = tables.map(({ name }) => name).filter((name) => name < nameAt(-rawDays, agreedMs));
    for (const name of expired) await query(`drop table fleet.${name}`);
    const isLarge = (await query(`select from fleet.latest offset ${LARGE_SERIES - 1} limit 1`)).length > 0;
    for (const days of DAYS_AHEAD) {
      const [table, known] = [`fleet.${nameAt(days)}`, tables.find(({ name }) => name === nameAt(days))];
      const isUsed = async (): Promise<boolean> => (await query(`select from ${table} limit 1`)).length > 0;
      if (known && (known.isDivided || !isLarge || (await isUsed()))) continue;
      await query("lock table fleet.readings");
      if (known && (await isUsed())) continue;
      if (known) await query(`drop table ${table}`);
      await addDay(query, { table, day: dayAt(days), isLarge });
    }
    return expired;
  });
}

async function addDay(
  query: Query,
  { table, day, isLarge }: { readonly table: string; readonly day: string; readonly isLarge: boolean },
): Promise<void> {
  const at = (hour: number): string => `'${day} ${hour}:00Z'`;
  // A published table without a key cannot be changed otherwise.
  const identify = (name: string) => query(`alter table ${name} replica identity full`);
  await query(`create table ${table} (like fleet.readings) ${isLarge ? "partition by range (time)" : ""}`);
  await identify(table);
  for (let hour = 0; isLarge && hour < 24; hour += PART_HOURS) {
    await query(
      `create table ${table}_${hour} partition of ${table} for values from (${at(hour)}) to (${at(hour + PART_HOURS)})`,
    );
    await identify(`${table}_${hour}`);
  }
  await query(`with moved as (delete from fleet.readings_other where time >= ${at(0)} and time < ${at(24)} returning *)
    insert into ${table} select * from moved`);
  await query(
    `alter table fleet.readings attach partition ${table} for values from (${at(0)}) to (${at(24)})`,
  );
}

/** Resolves with the number of rows that each table has lost. */
export async function deleteExpired(
  { query }: Database,
  { rawDays, hourDays, auditDays = DEFAULTS.retention.auditDays }: Retention,
  nowMs: number,
): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  await query("update fleet.latest set open_hour = null where open_hour < to_timestamp($1)", [
    (nowMs - hourDays * DAY_MS) / 1000,
  ]);
  for (const [table, column, days, unless = "false"] of [
    ["clocks", "written", rawDays + 2],
    ["readings_other", "time", rawDays, MAY_BE_CORRECTED],
    ["events", "time", rawDays],
    // An id outlives its readings, so that sending them again cannot count them twice.
    ["message_ids", "received", rawDays + 2],
    ["message_ranges", "received", rawDays + 2],
    ["chores", "done", rawDays + 2, "name <> 'single ids'"],
    [(await isHourlyTable(query)) ? "hourly" : "closed_hours", "hour", hourDays],
    ["gaps", "hour", hourDays],
    ["alerts", "cleared", hourDays],
    ["sessions", "ends", 0],
    // The chain continues from its newest entry.
    ["audit", "time", auditDays, "number = (select max(number) from fleet.audit)"],
  ] as const) {
    const sql = `with gone as (delete from fleet.${table} where ctid = any(array(
        select ctid from fleet.${table} where ${column} < to_timestamp($1) and not (${unless})
        limit ${DELETED_MAX})) returning 1)
      select count(*)::int as count from gone`;
    for (let count = DELETED_MAX; count === DELETED_MAX;) {
      count = (await query<{ count: number }>(sql, [(nowMs - days * DAY_MS) / 1000]))[0]?.count ?? 0;
      if (count > 0) counts[table] = (counts[table] ?? 0) + count;
    }
  }
  return counts;
}
