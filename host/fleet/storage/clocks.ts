/**
 * Moves stored readings and events when a site has corrected the clock that timed them.
 *
 * Each message names its clock, and the revision of the correction that its times include. fleet.clocks has a
 * row for each such revision, and a reading has that row's key. Whatever belongs to an outdated revision is
 * moved to the newest in the background. So the order of arrival does not matter, and a large move never
 * holds up the ingest.
 */

import type { ClockCorrection } from "../../model/wall-clock.ts";
import type { Database, Query } from "./database.ts";
import { seriesOf } from "./messages.ts";
import { closeHours } from "./write-readings.ts";

/** One transaction moves at most this span of one series. */
const SPAN_MS = 86_400_000;
const MOVES_MAX = 16;

interface ClockUse extends ClockCorrection {
  readonly key: string;
  readonly site: string;
  fromMs?: number;
  toMs?: number;
}

/** Collects the clocks that one transaction uses, each with the span of its times. */
export class ClockUses {
  readonly #uses = new Map<string, ClockUse>();

  /** Returns the key of the clock's revision. */
  add(
    site: string,
    { id, revision, correctionMs }: ClockCorrection,
    timesMs: readonly (number | undefined)[],
  ): string {
    const name = `${site} ${id} ${revision} ${correctionMs}`;
    const use: ClockUse = this.#uses.get(name) ?? {
      key: seriesOf(site, "", name),
      site,
      id,
      revision,
      correctionMs,
    };
    this.#uses.set(name, use);
    for (const timeMs of timesMs) {
      if (timeMs === undefined) continue;
      use.fromMs = Math.min(use.fromMs ?? timeMs, timeMs);
      use.toMs = Math.max(use.toMs ?? timeMs, timeMs);
    }
    return use.key;
  }

  async write(query: Query): Promise<void> {
    if (this.#uses.size > 0) await query(USES, [JSON.stringify([...this.#uses.values()])]);
  }
}

/** An outdated revision of a clock, and the newest one. */
interface Move extends Required<ClockUse> {
  readonly written: string;
  readonly newest: ClockCorrection;
}

/**
 * Moves some of what is outdated, and resolves with whether there was any. Several instances may do so at
 * once, and may be killed at any point.
 */
export async function applyCorrections(database: Database): Promise<boolean> {
  const moves = await database.query<Move>(OUTDATED);
  for (const move of moves) {
    const all = await database.query<{ series: string }>(
      "select series::text from fleet.latest where site = $1",
      [move.site],
    );
    for (const { series } of all) await moveSeries(database, move, series);
    await moveWithin(database, move, async (query, _key, stepMs) => {
      const { site, id, revision, correctionMs, fromMs, toMs, newest } = move;
      await query(EVENTS, [
        site,
        fromMs,
        toMs,
        JSON.stringify({ id, revision, correctionMs }),
        JSON.stringify(newest),
        stepMs,
      ]);
    });
    await database.query(REPAIRED, [
      move.site,
      move.fromMs,
      move.toMs + move.newest.correctionMs - move.correctionMs,
    ]);
    // If more has arrived meanwhile, the row stays for the next round.
    await database.query("delete from fleet.clocks where key = $1 and written = $2::text::timestamptz", [
      move.key,
      move.written,
    ]);
  }
  return moves.length > 0;
}

/** Resolves with whether some of the site's readings still have to be moved. */
export async function isCorrecting(query: Query, site: string): Promise<boolean> {
  const rows = await query(
    `select from fleet.clocks c join fleet.clocks n using (site, id)
     where site = $1 and n.revision > c.revision and c.from_ms is not null limit 1`,
    [site],
  );
  return rows.length > 0;
}

async function moveSeries(database: Database, move: Move, series: string): Promise<void> {
  for (let { fromMs } = move; ; fromMs += SPAN_MS) {
    const [first] = await database.query<{ ms: number }>(FIRST, [series, move.key, fromMs, move.toMs]);
    if (first === undefined) return;
    fromMs = first.ms;
    const span = [series, move.key, fromMs, fromMs + SPAN_MS];
    await moveWithin(database, move, async (query, key, stepMs) => {
      await closeHours(query, "series = $1", [series]);
      const [moved] = await query<{ newest: string | null }>(READINGS, [...span, key, stepMs]);
      await query(EXTREMES, [series, fromMs, fromMs + SPAN_MS]);
      await query(LATEST, [series, moved?.newest]);
    });
  }
}

/**
 * Runs a transaction that also notes what the newest revision has gained. It locks in the order of the
 * ingest.
 */
function moveWithin(
  database: Database,
  move: Move,
  work: (query: Query, key: string, stepMs: number) => Promise<void>,
): Promise<void> {
  const stepMs = move.newest.correctionMs - move.correctionMs;
  const uses = new ClockUses();
  const key = uses.add(move.site, move.newest, [move.fromMs + stepMs, move.toMs + stepMs]);
  return database.transaction(async (query) => {
    await query("select from fleet.sites where site = $1 for update", [move.site]);
    await work(query, key, stepMs);
    await uses.write(query);
  });
}

/** The margin of a millisecond covers the rounding between milliseconds and timestamps. */
const between = (from: string, to: string): string =>
  `time between to_timestamp((${from}::float8 - 1) / 1000) and to_timestamp((${to}::float8 + 1) / 1000)`;

const USES = `insert into fleet.clocks as c
  select * from json_to_recordset($1::text::json)
    as r(key bigint, site text, id bigint, revision int, "correctionMs" float8, "fromMs" float8, "toMs" float8) order by 1
  on conflict (key) do update set from_ms = least(c.from_ms, excluded.from_ms), to_ms = greatest(c.to_ms, excluded.to_ms),
    written = greatest(excluded.written, c.written + interval '1 microsecond')`;
const OUTDATED = `select key::text, site, id::float8, revision, correction_ms as "correctionMs", from_ms as "fromMs",
    to_ms as "toMs", written::text, newest
  from fleet.clocks c, lateral (
    select json_build_object('id', n.id, 'revision', n.revision, 'correctionMs', n.correction_ms) as newest
    from fleet.clocks n where n.site = c.site and n.id = c.id and n.revision > c.revision
    order by n.revision desc limit 1) later
  where from_ms is not null order by random() limit ${MOVES_MAX}`;
const FIRST = `select (extract(epoch from time) * 1000)::float8 as ms from fleet.readings
  where series = $1 and clock = $2 and ${between("$3", "$4")} order by time limit 1`;
/** Takes the readings out of the sums of their old hours, and adds them to those of the new ones. */
const READINGS = `with gone as (
    delete from fleet.readings where series = $1 and clock = $2 and ${between("$3", "$4")} returning *),
  added as (
    insert into fleet.readings
    select series, time + make_interval(secs => $6::float8 / 1000), value, $5::bigint, is_time_estimated, is_repaired
    from gone
    returning *),
  hours as (
    insert into fleet.closed_hours as h
    select $1, to_timestamp(floor(extract(epoch from time) / 3600) * 3600), sum(sign), sum(sign * value), min(value), max(value)
    from (select time, value, -1 as sign from gone union all select time, value, 1 from added) changes
    where abs(value) < 1e290 group by 2 order by 2
    on conflict (series, hour) do update set count = h.count + excluded.count, sum = h.sum + excluded.sum,
      min = least(h.min, excluded.min), max = greatest(h.max, excluded.max), last = null, last_ms = null)
  select max(time)::text as newest from gone`;
/**
 * A minimum cannot be subtracted, so an old hour is calculated again if all of its readings are still there.
 */
const EXTREMES = `with hours as (
    select hour, count from fleet.closed_hours where series = $1
      and hour between to_timestamp($2::float8 / 1000 - 3601) and to_timestamp($3::float8 / 1000 + 1)),
  emptied as (delete from fleet.closed_hours where series = $1 and count <= 0 and hour in (select hour from hours))
  update fleet.closed_hours h set sum = raw.sum, min = raw.min, max = raw.max
  from hours, lateral (
    select count(*), sum(value), min(value), max(value) from fleet.readings
    where series = $1 and time >= hours.hour and time < hours.hour + interval '1 hour' and abs(value) < 1e290) raw
  where h.series = $1 and h.hour = hours.hour and h.count = raw.count and raw.count > 0`;
const LATEST = `update fleet.latest l set time = newest.time, value = newest.value
  from (select time, value from fleet.readings where series = $1 order by time desc limit 1) newest
  where l.series = $1 and (l.time < newest.time or l.time = $2::text::timestamptz)`;
const REPAIRED = `update fleet.sites set repaired_until = greatest(repaired_until, to_timestamp($3::float8 / 1000))
  where site = $1 and repaired_until >= to_timestamp($2::float8 / 1000)`;
const EVENTS = `update fleet.events set time = time + make_interval(secs => $6::float8 / 1000),
    message = message || jsonb_build_object('clock', $5::text::jsonb, 'timeMs', (message->>'timeMs')::float8 + $6)
  where site = $1 and ${between("$2", "$3")} and message->'clock' @> $4::text::jsonb
    and jsonb_typeof(message->'timeMs') = 'number'`;
