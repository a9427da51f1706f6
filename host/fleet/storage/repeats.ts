/** Recognises the messages and the readings that the database has already. */

import { arrayOf, type Query } from "./database.ts";
import { addIds, knownIds, type MessageId } from "./message-ids.ts";
import type { Sorted } from "./messages.ts";
import type { Reading } from "./write-readings.ts";

/** Returns the messages whose ids are new, and stores those ids. */
export async function freshMessages(query: Query, all: readonly Sorted[]) {
  const given = all.flatMap(({ from: site, telemetry, event }) => [
    ...telemetry.map((message) => ({ site, id: message.id, message, values: message.readings })),
    ...event.map((message) => ({ site, id: message.id, message, values: undefined })),
  ]);
  const stored = given.some(({ message }) => message.otherId)
    ? await withoutOtherFormat(query, given)
    : given;
  const added = await addIds(query, stored);
  return stored.filter((one) => added.has(one));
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
  Given extends MessageId & { readonly message: { readonly otherId?: string } },
>(query: Query, messages: readonly Given[]): Promise<Given[]> {
  const known = await knownIds(
    query,
    messages.flatMap(({ site, message: { otherId: id } }) => (id ? { site, id } : [])),
  );
  const [ids, otherIds] = [new Set(known.map(({ site, id }) => `${site}/${id}`)), new Set<string>()];
  return messages.filter(({ site, id, message: { otherId } }) => {
    if ((otherId && ids.has(`${site}/${otherId}`)) || otherIds.has(`${site}/${id}`)) return false;
    ids.add(`${site}/${id}`);
    if (otherId) otherIds.add(`${site}/${otherId}`);
    return true;
  });
}
