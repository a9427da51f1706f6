/**
 * The fleet's tables. Never change what a released migration leaves behind: add one, which must keep the
 * data.
 * A new table or column stops the subscribers of a publication, and a second schema would be missing from
 * users' backups. So new working state goes into fleet.records, under a kind of its own.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import type { Database, Query } from "./database.ts";
import { type HourlyLayout, setHourlyLayout, switchLayout } from "./hourly-layout.ts";
import { checkPublications } from "./publications.ts";

/** The advisory lock of whoever changes the schema. */
export const SCHEMA_LOCK = 0x7461_7264;
/** From this many migrations on, fleet.hourly can be a view. */
const HOURLY_VIEW_SINCE = 9;

export const MIGRATIONS: readonly string[] = [
  `create table fleet.sites (
     site text primary key,
     last_seen timestamptz not null default now(),
     health jsonb not null default '{}',
     backlog_growing_since timestamptz,
     probed timestamptz not null default now(),
     probe_failures int not null default 0,
     rejected bigint not null default 0);
   create table fleet.devices (
     site text, device text, presence text not null, reported_at timestamptz not null,
     status jsonb not null, words text[] not null, primary key (site, device));
   create table fleet.device_words (word text collate "C", site text, device text, primary key (word, site, device));
   create function fleet.index_words() returns trigger language plpgsql as $body$ begin
     if new.words is distinct from old.words then
       delete from fleet.device_words where word = any(old.words) and site = old.site and device = old.device;
       insert into fleet.device_words select unnest(new.words), new.site, new.device;
     end if;
     return null;
   end $body$;
   create trigger index_words after insert or update or delete on fleet.devices
     for each row execute function fleet.index_words();
   create table fleet.latest (
     series bigint primary key, site text not null, device text not null, metric text not null,
     unit text not null, time timestamptz not null, value float8) with (fillfactor = 70);
   create index on fleet.latest (site, device);
   create table fleet.readings (series bigint not null, time timestamptz not null, value float8)
     partition by range (time);
   create index on fleet.readings (series, time);
   create table fleet.readings_other partition of fleet.readings default;
   create table fleet.hourly (
     series bigint, hour timestamptz, count int not null, sum float8 not null, min float8 not null,
     max float8 not null, primary key (series, hour)) with (fillfactor = 85);
   create table fleet.events (
     site text not null, device text not null, type text not null, time timestamptz not null, message jsonb not null);
   create index on fleet.events (site, device, time);
   create table fleet.alerts (
     site text, id text, raised timestamptz, cleared timestamptz, alert jsonb not null, primary key (site, id, raised));
   create index on fleet.alerts (site) where cleared is null;
   create table fleet.message_ids (id uuid primary key, received timestamptz not null default now());
   create index on fleet.message_ids using brin (received);
   create table fleet.rejected (
     number bigint generated always as identity, site text, received timestamptz not null default now(),
     reason text not null, beginning text not null, primary key (site, number));
   create table fleet.chores (name text primary key, done timestamptz not null);`,
  `create table fleet.releases (id text primary key, file bytea not null);
   create table fleet.jobs (
     id int generated always as identity primary key, key uuid not null default gen_random_uuid(),
     request jsonb not null, waves int[] not null, is_stopped boolean not null default false,
     created_by text not null, created timestamptz not null default now());
   create table fleet.job_sites (
     job int references fleet.jobs on delete cascade, site text, state text not null default 'waiting',
     detail text not null default '', cursor text, due timestamptz not null default now(), primary key (job, site));
   create index on fleet.job_sites (due) where state in ('waiting', 'running');`,
  `alter table fleet.readings add column clock bigint, add column is_time_estimated boolean;
   create table fleet.clocks (
     key bigint primary key, site text not null, id bigint not null, revision int not null,
     correction_ms float8 not null, from_ms float8, to_ms float8,
     written timestamptz not null default clock_timestamp()) with (fillfactor = 50);
   create index on fleet.clocks (site, id, revision);`,
  `create unlogged table fleet.epochs (
     server text primary key, id uuid not null default gen_random_uuid());
   create function fleet.epoch() returns uuid language plpgsql as $body$
   declare
     here text := extract(epoch from pg_postmaster_start_time()) || ' ' || 'fleet.epochs'::text::regclass::oid;
   begin
     insert into fleet.epochs (server) values (here) on conflict do nothing;
     return (select id from fleet.epochs where server = here);
   end $body$;
   alter table fleet.sites add column epoch uuid not null default fleet.epoch();
   create unique index on fleet.jobs (key);`,
  `alter table fleet.readings add column is_repaired boolean;
   alter table fleet.job_sites add column from_ms float8;
   alter table fleet.sites add column resend_from text, add column comparable_since timestamptz,
     add column compared_until timestamptz, add column repaired_until timestamptz;
   alter table fleet.sites alter column resend_from set default '';
   update fleet.sites set comparable_since = last_seen;
   create table fleet.gaps (series bigint, hour timestamptz, readings int not null, primary key (series, hour));
   create table fleet.unsaved_lines (
     number bigint generated always as identity primary key, written timestamptz not null default now(),
     lines text not null);`,
  `create table fleet.sessions (hash text primary key, principal json not null, ends timestamptz not null);
   create table fleet.audit (number bigint primary key, time timestamptz not null, line text not null);
   create index on fleet.audit (time);
   create table fleet.share_group (name text primary key);
   insert into fleet.share_group values ('tardigrade-' || gen_random_uuid());
   execute (select string_agg(format('alter table fleet.%I replica identity full', tablename), ';')
     from pg_tables where schemaname = 'fleet' and tablename ~ '^(events|readings(_other|_[0-9]{8})?)$');`,
  // An existing database keeps fleet.hourly as its table (hourly-layout.ts).
  `create table fleet.message_ranges (
     range uuid primary key, received timestamptz not null default now(), marks int[] not null) with (fillfactor = 50);
   insert into fleet.chores select 'single ids', now() from fleet.message_ids limit 1;
   alter table fleet.latest add column open_hour timestamptz, add column open_sum float8, add column open_min float8,
     add column open_max float8, add column open_last float8, add column open_last_ms float8, add column open_count int,
     set (fillfactor = 45);
   alter table fleet.hourly add column last float8, add column last_ms float8;
   create view fleet.closed_hours as select series, hour, count, sum, min, max, last, last_ms from fleet.hourly;`,
  `create table fleet.records (kind text, key text, value json not null, primary key (kind, key));
   create table fleet.leases (name text primary key, holder text not null, until timestamptz not null);
   create table fleet.desired (tag text primary key, job int not null references fleet.jobs);
   alter table fleet.job_sites add column is_idle boolean not null default false, add column review jsonb;
   alter table fleet.alerts add column received timestamptz not null default now(), add column acknowledged jsonb;
   create index on fleet.alerts (cleared);
   alter table fleet.devices add column states jsonb, add column states_at timestamptz;
   alter table fleet.sites add column is_expected boolean not null default false, add column retired timestamptz,
     add column needs_review boolean not null default false, add column reviewed timestamptz not null default now();`,
  `alter table fleet.sites add column added timestamptz not null default now();
   alter table fleet.alerts add column is_owed boolean not null default false;
   create index on fleet.alerts (raised) where is_owed;`,
  // It also keeps version 0.4.0 from starting, which would ignore the newer kinds of records.
  "comment on table fleet.records is 'Working state of the fleet server, which can change in any version.';",
];

export interface MigrationOptions {
  readonly migrations?: readonly string[];
  /** Without it, a database keeps its layout, and a new one gets the view. */
  readonly hourly?: HourlyLayout | undefined;
  /** Gets a sentence about each view and publication that is affected, before anything is committed. */
  readonly onEffect?: (sentence: string) => void;
  readonly isDryRun?: boolean | undefined;
}

/** Several instances may call it at once. Throws FORMAT_VERSION or CONFIG_INVALID. */
export function migrate(database: Database, options: MigrationOptions = {}): Promise<void> {
  const { migrations = MIGRATIONS, hourly, onEffect, isDryRun } = options;
  return database.transaction(async (query) => {
    await query(`select pg_advisory_xact_lock(${SCHEMA_LOCK})`);
    await query("savepoint unchanged");
    const version = await versionOf(query);
    if (version > migrations.length)
      throw new TardigradeError(
        "FORMAT_VERSION",
        `The database has schema version ${version}, but this fleet server knows only ${migrations.length}. Upgrade it.`,
      );
    const apply = async (): Promise<void> => {
      for (let next = version; next < migrations.length; next += 1) {
        await query(`do $migration$ begin ${migrations[next]} end $migration$`);
        await query("insert into fleet.migrations (version) values ($1)", [next + 1]);
      }
    };
    if (version > 0 && version < migrations.length)
      for (const effect of await checkPublications(query, apply)) onEffect?.(effect);
    await apply();
    if (version === 0 && hourly !== "table" && migrations.length >= HOURLY_VIEW_SINCE)
      await switchLayout(query, "view");
    else if (hourly !== undefined) await setHourlyLayout(query, hourly);
    if (isDryRun) await query("rollback to unchanged");
  });
}

async function versionOf(query: Query): Promise<number> {
  // Even with "if not exists", this would need a right that the schema's owner may lack.
  if ((await query("select from pg_namespace where nspname = 'fleet'")).length === 0)
    await query("create schema fleet");
  await query(
    "create table if not exists fleet.migrations (version int primary key, applied timestamptz default now())",
  );
  return (await query("select version from fleet.migrations")).length;
}
