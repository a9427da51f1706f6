/**
 * Decides which site has sent a publish. Only the topic counts, because only that is guarded by the broker.
 *
 * A new site that reports the log of a known one is its *twin*: the same site with an edited name, or a copy
 * of its data folder. Any site could claim that, so it only leads to an alert, and never moves any data.
 */
import type { Query } from "../storage/database.ts";
import type { Sorted } from "../storage/messages.ts";
import { SCHEMA_LOCK } from "../storage/migrations.ts";
import { readNames, writeNaming } from "./names.ts";

/** Selects the twins whose original has not reported since. Its last publishes may take ten seconds. */
export const TWINS = `select key as site, o.site as original from fleet.records join fleet.sites o on o.site = value->>'of'
  where kind = 'site twin' and o.retired is null and o.last_seen < (value->>'since')::timestamptz + interval '10 seconds'`;
/** Selects the sites under whose former name somebody sends. */
export const REUSED = `select key from fleet.records
  where kind = 'site name reused' and (value #>> '{}')::timestamptz > now() - interval '10 minutes'`;

/** Keeps the names from being renamed until the transaction ends. Take it before any site's row. */
async function lockNames(query: Query, names: readonly string[]): Promise<void> {
  // The names share 64 locks, because PostgreSQL has room for few. Writers do not wait for each other.
  await query(lockSql("pg_advisory_xact_lock_shared"), [names]);
}

export async function lockNamesForChange(query: Query, names: readonly string[]): Promise<void> {
  await query(lockSql("pg_advisory_xact_lock"), [names]);
}

function lockSql(lock: string): string {
  return `select ${lock}(${SCHEMA_LOCK}, number) from (select distinct hashtext(unnest($1::text[])) & 63 as number order by 1) locks`;
}

/** Resolves with the id for each name that may send. Call it within the transaction that writes. */
export async function identifySenders(query: Query, given: readonly Sorted[]): Promise<Map<string, string>> {
  const senders = [...new Set(given.map(({ from }) => from))].sort();
  await lockNames(query, senders);
  const names = await readNames(query, senders);
  const ids = new Map<string, string>();
  for (const name of senders) {
    const id = names.idOf(name);
    const naming = names.namingOf(id);
    // An empty batch is a probe of `tardi doctor`, while the gateway may still run under the old name.
    const reports = (): boolean => given.some(({ from, site }) => from === name && site.length > 0);
    if (names.isGivenUp(name)) await query(NOTE_REUSE, [id]);
    else {
      ids.set(name, id);
      if (name !== naming.topic && reports()) await writeNaming(query, id, { ...naming, topic: name });
    }
  }
  return ids;
}

/** Looks for the original of each site that reports its log for the first time. */
export async function noteTwins(query: Query, all: readonly Sorted[]): Promise<void> {
  for (const { from, site } of all) {
    const log = site.at(-1)?.log;
    if (log && /^[1-9a-z][0-9a-z]{0,6}$/.test(log)) await query(NOTE_TWIN, [from, log]);
  }
}

export async function isTwin(query: Query, site: string): Promise<boolean> {
  return (await query(`${TWINS} and key = $1`, [site])).length > 0;
}

const NOTE_REUSE = `insert into fleet.records values ('site name reused', $1, to_json(now()))
  on conflict (kind, key) do update set value = excluded.value`;
/** A heartbeat that version 0.4.0 has stored has the id of its log only as the beginning of its position. */
const NOTE_TWIN = `insert into fleet.records select 'site twin', $1, json_build_object('of', site, 'since', now())
  from fleet.sites where site <> $1 and retired is null and coalesce(health->>'log', split_part(health->>'position', ':', 1)) = $2
  order by last_seen desc limit 1 on conflict do nothing`;
