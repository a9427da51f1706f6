/**
 * Answers the questions with which a site compares its data with the database. The site leads the
 * comparison (gateway/features/forwarding/comparison), so no instance has to remember anything.
 */

import {
  ADDED_MAX,
  type Answers,
  type Question,
  type Step,
  VALUE_MAX,
} from "../../gateway/services/forwarding/comparison/questions.ts";
import { withoutCommon } from "../../store/history/difference.ts";
import type { RawPoint } from "../../store/history/read.ts";
import { isSuperseded, newsIn, versionAt } from "../../store/history/replaced.ts";
import { isTwin } from "../identity/senders.ts";
import { msOf } from "../queries/queries.ts";
import { ClockUses, isCorrecting } from "../storage/clocks.ts";
import { arrayOf, type Query } from "../storage/database.ts";
import { type Sorted, seriesOf } from "../storage/messages.ts";
import { type RawSink, writeReadings } from "../storage/write-readings.ts";
import { hasRawHour, replacedRanges } from "./history-edits.ts";

const HOUR_MS = 3_600_000;
const NEVER_MS = 1e14;

export interface Asked {
  /** It runs within one transaction. */
  readonly query: Query;
  readonly site: string;
  readonly sink: RawSink | undefined;
  /** Retention may have deleted what is older. */
  readonly keptMs: number;
}

export function answer(question: Sorted["compare"][number], asked: Asked): Promise<unknown> {
  return STEPS[question.step](question as never, asked);
}

const timeOf = (ms: string): string => `to_timestamp(${ms}::float8 / 1000)`;
const hourOf = (ms: number): number => Math.floor(ms / HOUR_MS) * HOUR_MS;
const IS_COUNTED = `abs(value) < ${VALUE_MAX}`;
/** What a site reports of its progress is void if the database has gone back since its round began. */
const IN_EPOCH = "site = $1 and epoch::text = $2 and epoch = fleet.epoch()";

const STEPS: { readonly [S in Step]: (question: Question<S>, asked: Asked) => Promise<Answers[S]> } = {
  begin: async (_question, { query, site, sink, keptMs }) => {
    const [row] = await query<Answers["begin"]>(
      `select epoch::text, resend_from as "resendFrom", coalesce(${msOf("compared_until")}, 0) as "comparedMs",
         coalesce(${msOf("comparable_since")}, 0) as "sinceMs" from fleet.sites where site = $1`,
      [site],
    );
    if (row === undefined) throw new Error(`The site ${site} was deleted during its comparison.`);
    // Its past is stored under the id of its original.
    if (await isTwin(query, site))
      return { ...row, keptMs, resendFrom: null, sinceMs: NEVER_MS, isByHour: false };
    // The margin keeps the first hour from expiring during the round.
    const sinceMs = hourOf(Math.max(row.sinceMs, keptMs + 2 * HOUR_MS));
    return { ...row, keptMs, sinceMs, isByHour: sink !== undefined, takesEdits: true };
  },
  resent: ({ epoch, next = null }, { query, site }) =>
    run(query, `update fleet.sites set resend_from = $3 where ${IN_EPOCH} and resend_from is not null`, [
      site,
      epoch,
      next,
    ]),
  devices: ({ after, limit }, { query, site }) =>
    tuples(
      query,
      "select device, presence from fleet.devices where site = $1 and device > $2 and presence <> 'removed' order by 1 limit $3",
      [site, after, limit],
    ),
  alerts: ({ skip, limit }, { query, site }) =>
    query(
      `select id, alert->'raisedMs' as "raisedMs" from fleet.alerts
       where site = $1 and cleared is null and id not like 'fleet %' order by raised, id offset $2 limit $3`,
      [site, skip, limit],
    ),
  forget: ({ id, raisedMs }, { query, site }) =>
    run(
      query,
      `update fleet.alerts set cleared = now()
       where site = $1 and id = $2 and raised = ${timeOf("$3")} and cleared is null and id not like 'fleet %'`,
      [site, id, raisedMs],
    ),
  replaced: async ({ device, metric, ranges }, { query, site }) => {
    const series = seriesOf(site, device, metric);
    return newsIn(ranges, (await replacedRanges(query, [series])).get(series) ?? []);
  },
  totals: async ({ series, fromMs, toMs }, { query, site }) => {
    if (await isCorrecting(query, site)) return null;
    const numbers = arrayOf(series, ({ device, metric }) => seriesOf(site, device, metric));
    return tuples(query, TOTALS, [numbers, fromMs, hourOf(toMs), toMs]);
  },
  hours: ({ device, metric, fromMs, limit }, { query, site }) =>
    tuples(
      query,
      `select ${msOf("hour")} as ms, count, sum from fleet.hourly where series = $1 and hour >= ${timeOf("$2")} order by hour limit $3`,
      [seriesOf(site, device, metric), fromMs, limit],
    ),
  points: async ({ device, metric, hourMs, skip, limit }, { query, site }) => {
    const series = seriesOf(site, device, metric);
    if (skip === 0 && !(await hasRawHour(query, series, hourMs))) return null;
    return tuples(query, `${POINTS} order by time, value offset $4 limit $5`, [
      series,
      hourMs,
      hourMs + HOUR_MS,
      skip,
      limit,
    ]);
  },
  add,
  gaps: async ({ device, metric, fromMs, toMs, gaps }, { query, site }) => {
    const series = seriesOf(site, device, metric);
    const known = new Map(
      await tuples<[number, number]>(
        query,
        `delete from fleet.gaps where series = $1 and hour >= ${timeOf("$2")} and hour < ${timeOf("$3")}
         returning ${msOf("hour")} as ms, readings`,
        [series, fromMs, toMs],
      ),
    );
    await query(
      `insert into fleet.gaps select $1, ${timeOf("(gap->>0)")}, (gap->>1)::int
       from json_array_elements($2::text::json) gap on conflict do nothing`,
      [series, JSON.stringify(gaps)],
    );
    return gaps
      .map(([hourMs, readings]): [number, number] => [hourMs, readings - (known.get(hourMs) ?? 0)])
      .filter(([, readings]) => readings > 0);
  },
  done: ({ epoch, untilMs, position }, { query, site }) =>
    run(
      query,
      `update fleet.sites set compared_until = ${timeOf("$3")}, health = health || $4::text::jsonb where ${IN_EPOCH}`,
      [site, epoch, untilMs, JSON.stringify({ position })],
    ),
};

/** Adds only the readings that are still missing, because their messages may have arrived meanwhile. */
async function add(question: Question<"add">, { query, site, sink, keptMs }: Asked): Promise<number> {
  const { device, metric, unit, points, isTimeEstimated } = question;
  const [series, timesMs] = [seriesOf(site, device, metric), points.map(([timeMs]) => timeMs)];
  const [fromMs, lastMs] = [Math.min(...timesMs), Math.max(...timesMs)];
  if (hourOf(fromMs) !== hourOf(lastMs) || points.reduce((sum, [, , copies]) => sum + copies, 0) > ADDED_MAX)
    throw new RangeError(`A repair can have at most ${ADDED_MAX} readings, which must lie in one hour.`);
  // The site may have been merged into another.
  if ((await query("select from fleet.sites where site = $1 for update", [site])).length === 0) return 0;
  if (fromMs < keptMs || !(await hasRawHour(query, series, hourOf(fromMs)))) return 0;
  const replaced = (await replacedRanges(query, [series])).get(series) ?? [];
  const current = points.filter(([ms]) => !isSuperseded(replaced, ms, question.version ?? versionAt(ms)));
  const given = current.flatMap(([timeMs, value, copies]) =>
    Array.from({ length: copies }, (_, copy) => ({ timeMs, value, copy })),
  );
  const held = await query<RawPoint>(POINTS, [series, fromMs, lastMs + 1]);
  const lacked = (withoutCommon(held, given).theirs as typeof given).sort((a, b) => a.timeMs - b.timeMs);
  const newest = lacked.at(-1);
  if (newest === undefined) return 0;
  const of = { series, site, device, metric, unit, ms: newest.timeMs, value: newest.value };
  const clocks = new ClockUses();
  const clock = question.clock && clocks.add(site, question.clock, timesMs);
  const readings = lacked.map(({ timeMs, value, copy }) => {
    const nonce = Number(seriesOf(site, device, String(value)).slice(-6)) + copy;
    return { of, timeMs, value, nonce, clock, isTimeEstimated, isRepaired: true };
  });
  await writeReadings(query, { readings, series: [of] }, sink);
  await clocks.write(query);
  await query(
    `update fleet.sites set repaired_until = greatest(repaired_until, ${timeOf("$2")}) where site = $1`,
    [site, lastMs],
  );
  return readings.length;
}

const POINTS = `select (extract(epoch from time) * 1000)::float8 as "timeMs", value from fleet.readings
  where series = $1 and time >= ${timeOf("$2")} and time < ${timeOf("$3")} and ${IS_COUNTED}`;
/** The whole hours come from the roll-ups, and the rest from the raw readings. */
const TOTALS = `select coalesce(count, 0)::float8 as count, coalesce(sum, 0) as sum,
    exists (select from fleet.gaps where series = s.series and hour >= ${timeOf("$2")})
  from unnest($1::text::bigint[]) with ordinality as s(series, place), lateral (
    select sum(count) as count, sum(sum) as sum from (
      select count, sum from fleet.hourly where series = s.series and hour >= ${timeOf("$2")} and hour < ${timeOf("$3")}
      union all select 1, value from fleet.readings
      where series = s.series and time >= ${timeOf("$3")} and time < ${timeOf("$4")} and ${IS_COUNTED}) parts) total
  order by place`;

async function tuples<Tuple>(query: Query, sql: string, values: readonly unknown[]): Promise<Tuple[]> {
  return (await query(sql, values)).map((row) => Object.values(row) as Tuple);
}

function run(query: Query, sql: string, values: readonly unknown[]): Promise<null> {
  return query(sql, values).then(() => null);
}
