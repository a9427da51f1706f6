/** Recognises the messages and the readings that the database has already. */
import { hash } from "node:crypto";
import { arrayOf, type Query } from "./database.ts";
import type { Sorted } from "./messages.ts";
import type { Reading } from "./write-readings.ts";

/** Returns the messages whose ids are new, and stores those ids. */
export async function freshMessages(query: Query, all: readonly Sorted[]) {
  const given = all
    .flatMap(({ from: site, telemetry, event }) => [
      ...telemetry.map((message) => ({ site, message, values: message.readings })),
      ...event.map((message) => ({ site, message, values: undefined })),
    ])
    .map((one) => {
      const { id, otherId } = one.message;
      return Object.assign(one, { id: uuidOf(one.site, id), otherId: otherId && uuidOf(one.site, otherId) });
    });
  const stored = given.some(({ otherId }) => otherId) ? await withoutOtherFormat(query, given) : given;
  if (stored.length === 0) return [];
  const added = await idsFrom(
    query,
    "insert into fleet.message_ids (id) select unnest($1::text::uuid[]) order by 1 on conflict do nothing returning id",
    stored.map(({ id }) => id),
  );
  return stored.filter(({ id }) => added.delete(id));
}

/**
 * Returns the readings that have not arrived in another way. Those from a site's history have no id, so each
 * of them stands for one equal reading that comes later. A message that is sent again may have arrived in
 * pieces, or under an id that its site cannot know, so any equal reading stands for it.
 */
export async function freshReadings(
  query: Query,
  readings: readonly Reading[],
  repairedUntilMs: ReadonlyMap<string, number>,
): Promise<readonly Reading[]> {
  const doubtful = readings.filter(
    ({ of, timeMs, isResent }) => isResent || timeMs <= (repairedUntilMs.get(of.site) ?? -1),
  );
  if (doubtful.length === 0) return readings;
  const rows = await query<{ place: number }>(MATCHES, [
    arrayOf(doubtful, ({ of }) => of.series),
    arrayOf(doubtful, ({ timeMs }) => timeMs),
    arrayOf(doubtful, ({ value }) => value ?? "null"),
    arrayOf(doubtful, ({ isResent }) => (isResent ? 1 : 0)),
  ]);
  const known = new Set(rows.map(({ place }) => doubtful[place - 1]));
  return readings.filter((reading) => !known.has(reading));
}

const MATCHES = `with given as (
    select *, row_number() over (partition by series, ms, value) - 1 as copy
    from unnest($1::text::bigint[], $2::text::float8[], $3::text::float8[], $4::text::boolean[])
      with ordinality as g(series, ms, value, is_resent, place)),
  matched as materialized (
    select place, r.* from given g, lateral (
      select series, time, ctid as row, is_repaired from fleet.readings
      where series = g.series and time = to_timestamp(ms / 1000) and value = g.value and (is_repaired or is_resent)
      order by is_repaired, ctid offset copy limit 1) r),
  used as (
    update fleet.readings r set is_repaired = null from matched m
    where m.is_repaired and r.series = m.series and r.time = m.time and r.ctid = m.row
      and r.series = any($1::text::bigint[]))
  select place::int from matched`;

/** During an upgrade, a site may store a message in both formats of its log, which give it different ids. */
async function withoutOtherFormat<
  Message extends { readonly id: string; readonly otherId: string | undefined },
>(query: Query, messages: readonly Message[]): Promise<Message[]> {
  const ids = await idsFrom(
    query,
    "select id from fleet.message_ids where id = any($1::text::uuid[])",
    messages.flatMap(({ otherId }) => otherId || []),
  );
  const otherIds = new Set<string>();
  return messages.filter(({ id, otherId = "" }) => {
    if (ids.has(otherId) || otherIds.has(id)) return false;
    ids.add(id);
    otherIds.add(otherId);
    return true;
  });
}

async function idsFrom(query: Query, sql: string, ids: readonly string[]): Promise<Set<string>> {
  const [row] = await query<{ ids: string | null }>(
    `with found as (${sql}) select string_agg(id::text, ',') as ids from found`,
    [arrayOf(ids, String)],
  );
  return new Set(row?.ids?.replaceAll("-", "").split(","));
}

function uuidOf(site: string, id: string): string {
  return hash("sha256", `${site}/${id}`).slice(0, 32);
}
