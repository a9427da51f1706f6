/**
 * Gives each change at a site a generation. The database notes it before the site hears of it, so a site with
 * a generation that the database lacks proves that the server is behind.
 *
 * A site's record of the kind `generation` has the highest number of each epoch, with the newest last. A
 * record of the kind `behind` has a site's unknown generation, until a person has chosen (choice.ts).
 */
import { type Generation, isGeneration } from "../../../protocols/uplink.ts";
import { NOW_MS } from "../queries/queries.ts";
import type { Query } from "../storage/database.ts";

/** If a site is restored from a backup of a still earlier epoch, a person is asked. */
const EPOCHS_MAX = 100;

/** Compares the generations in the sites' heartbeats with the database. */
export async function noticeSitesAhead(query: Query): Promise<void> {
  const unknown = await query<{ site: string; generation: unknown }>(
    `select site, health->'generation' as generation from fleet.sites
     where retired is null and jsonb_typeof(health->'generation') = 'object' and not exists (
       select from fleet.records, jsonb_array_elements(value::jsonb) known where kind = 'generation' and key = site
         and known->'epoch' = health->'generation'->'epoch' and known->'number' >= health->'generation'->'number')
       and not exists (select from fleet.records where kind = 'behind' and key = site and value::jsonb->'generation' = health->'generation')`,
  );
  for (const { site, generation } of unknown)
    if (isGeneration(generation)) await noteBehind(query, site, generation);
}

/**
 * Returns the generation for the next change at a site that has `present`, or undefined if the server is
 * behind. Call it within a transaction.
 */
export async function nextGeneration(
  query: Query,
  site: string,
  present: Generation | null,
): Promise<Generation | undefined> {
  const known = await lockKnown(query, site);
  if (present && !known.some(({ epoch, number }) => epoch === present.epoch && number >= present.number))
    return noteBehind(query, site, present);
  const [row] = await query("select fleet.epoch()::text as epoch");
  const next = { epoch: String(row?.epoch), number: Math.max(0, ...known.map(({ number }) => number)) + 1 };
  await addGeneration(query, site, next);
  return { ...next, after: present };
}

/** Call it within a transaction. */
export async function addGeneration(query: Query, site: string, added: Generation): Promise<void> {
  const known = await lockKnown(query, site);
  const { epoch } = added;
  const number = Math.max(added.number, known.find((one) => one.epoch === epoch)?.number ?? 0);
  await query("update fleet.records set value = $2::text::json where kind = 'generation' and key = $1", [
    site,
    JSON.stringify([...known.filter((one) => one.epoch !== epoch), { epoch, number }].slice(-EPOCHS_MAX)),
  ]);
}

async function lockKnown(query: Query, site: string): Promise<Generation[]> {
  const [row] = await query<{ value: Generation[] }>(
    "insert into fleet.records values ('generation', $1, '[]') on conflict (kind, key) do update set key = $1 returning value",
    [site],
  );
  return row?.value ?? [];
}

async function noteBehind(query: Query, site: string, { epoch, number }: Generation): Promise<undefined> {
  await query(
    `insert into fleet.records as r
     values ('behind', $1, json_build_object('generation', $2::text::json, 'sinceMs', ${NOW_MS}))
     on conflict (kind, key) do update set value = excluded.value
       where (r.value->'generation'->>'number')::float8 < $3`,
    [site, JSON.stringify({ epoch, number }), number],
  );
}
