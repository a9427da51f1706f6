/** The gateway's reports, from the fleet's tables. They also cover removed devices and retired sites. */

import { mapInSteps, type Steps, waitFor } from "../../core/steps.ts";
import { isTimeZone } from "../../core/time-zone.ts";
import { consumptionIn } from "../../gateway/services/consumption/calculation.ts";
import { eachPeriod, periodAt } from "../../gateway/services/consumption/periods.ts";
import { VALUE_MAX } from "../../gateway/services/forwarding/comparison/questions.ts";
import { HOURS_MARGIN, MARGIN_MS } from "../../gateway/services/reports/figures.ts";
import { type ReportClock, type ReportSubject, reportPage } from "../../gateway/services/reports/page.ts";
import { LAST_RESET_PART } from "../../model/device-model.ts";
import type { ConsumptionPeriod, Correction } from "../../model/service/consumption.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { PAGE_MAX, type ReportPage, type ReportQuery } from "../../model/service/reports.ts";
import { isGroup, tagOf } from "../../model/tags.ts";
import type { RawPoint } from "../../store/history/history.ts";
import type { Span } from "../../store/history/streams.ts";
import { type Summaries, type Summary, summaryOfReading } from "../../store/history/summaries.ts";
import type { Query } from "../storage/database.ts";
import { meterWindows } from "./meter-windows.ts";
import { withOtherNames } from "./metric-names.ts";
import { IS_ALLOWED, msOf, type Sites } from "./queries.ts";

const HOUR_MS = 3_600_000;
/** One query fetches neighbouring hours with up to this many readings, or one larger hour. */
const BATCH_READINGS = 2000;

interface Found extends Readonly<Record<"series" | "site" | "device" | "metric" | "unit", string>> {
  readonly endedMs: number | null;
  /** The number of all series. Only the first page counts them, and later ones have 0. */
  readonly count: number;
  readonly zone: string | null;
  readonly status: Pick<DeviceSummary, "label" | "place" | "states"> & {
    readonly meanings?: readonly ReportSubject["metric"][];
    readonly corrections?: readonly Correction[];
  };
}

export function* fleetReport(
  query: Query,
  sites: Sites,
  request: ReportQuery,
  clock: ReportClock,
): Steps<ReportPage> {
  const nowMs = clock.wallMs();
  const { target = "", metric, after = "" } = request;
  const [site, device = "", ...words] = after.split(" ");
  const metrics =
    metric === undefined ? null : yield* waitFor(withOtherNames(query, [metric, ...metric.split(",")]));
  const finding = query<Found>(
    `select series::text, site, device, metric, unit, coalesce(status, '{}') as status, health->>'timeZone' as zone,
       case when presence = 'removed' then ${msOf("time")} end as "endedMs", ${after === "" ? "count(*) over ()" : 0}::int as count
     from fleet.latest left join fleet.devices using (site, device) left join fleet.sites using (site)
     where ${IS_ALLOWED} and ($2 in ('', device, site || '/' || device) or status->'tags' ? $3) and ($4::text[] is null or metric = any($4))
       and (site, device, metric) > ($5, $6, $7) and (presence is distinct from 'removed' or time >= to_timestamp($8))
     order by site, device, metric limit ${PAGE_MAX.series + 1}`,
    [
      sites,
      target,
      isGroup(target) ? tagOf(target) : "",
      metrics,
      site,
      device,
      words.join(" "),
      earliestMsOf(request, nowMs) / 1000,
    ],
  );
  const found = yield* waitFor(finding);
  const subjects = found.slice(0, PAGE_MAX.series).map((one) => subjectOf(query, one, request, nowMs));
  return yield* reportPage({ subjects, count: found[0]?.count || found.length }, request, clock);
}

/** No zone's day begins earlier than that of Kiritimati. */
function earliestMsOf(request: ReportQuery, nowMs: number): number {
  const [first] = eachPeriod("Pacific/Kiritimati", request, nowMs);
  return first?.fromMs ?? 0;
}

function subjectOf(query: Query, found: Found, request: ReportQuery, nowMs: number): ReportSubject {
  const { series, site, device, metric: name, unit, zone, status } = found;
  const timeZone = zone !== null && isTimeZone(zone) ? zone : "UTC";
  const metric = { ...status.meanings?.find((one) => one.name === name), name, unit };
  function* read({ fromMs, toMs }: Span, ofMeter?: Span): Steps<Summaries> {
    const times = [fromMs - MARGIN_MS, toMs + MARGIN_MS].map((ms) => ms / 1000);
    const wider = [
      ofMeter?.fromMs ?? fromMs - HOURS_MARGIN.beforeMs,
      ofMeter?.toMs ?? toMs + HOURS_MARGIN.afterMs,
    ].map((ms) => ms / 1000);
    return yield* readerOf(
      query,
      series,
      yield* waitFor(query<Hour>(HOURS, [series, ...times, ofMeter !== undefined, ...wider])),
    );
  }
  return {
    key: `${site} ${device} ${name}`,
    site,
    timeZone,
    metric,
    device: { ...status, id: device },
    endedMs: found.endedMs ?? undefined,
    isOfFleet: true,
    *began() {
      return (
        (yield* waitFor(query<{ ms: number | null }>(BEGINNING, [site, device, series])))[0]?.ms ?? undefined
      );
    },
    estimated: ({ fromMs, toMs }) => waitFor(query<Span>(ESTIMATED, [series, fromMs / 1000, toMs / 1000])),
    read,
    *consumption(wanted) {
      const state = status.states?.find(
        ({ field }) => field === `${metric.field ?? name} ${LAST_RESET_PART}`,
      )?.name;
      const changes =
        state === undefined
          ? [{ ms: 0 }]
          : yield* waitFor(query<{ ms: number }>(CHANGES, [site, device, state]));
      const periods: ConsumptionPeriod[] = [];
      for (const { first, last, ...span } of yield* waitFor(meterWindows(query, series, wanted))) {
        const facts = {
          corrections:
            status.corrections?.filter(
              (one) =>
                one.metric === name && (one.amounts || (one.toMs >= span.fromMs && one.fromMs <= span.toMs)),
            ) ?? [],
          resetsMs: changes.slice(1).map(({ ms }) => ms),
        };
        const withReadings = {
          fromMs: Math.max(span.fromMs, earliestMsOf(request, nowMs)),
          toMs: Math.min(span.toMs, nowMs),
        };
        const reader = yield* read(withReadings, span);
        // A week or a month may be cut to the report's range, so its days are named.
        const [from, to] = [first.fromMs, last.toMs - 1].map((ms) => periodAt(timeZone, "day", ms).name);
        const asked = { ...request, from, to, device, metric: name };
        periods.push(...(yield* consumptionIn({ reader, timeZone, nowMs }, asked, metric, facts)).periods);
      }
      // Before the oldest stored state, nobody knows when such a meter began again.
      return periods.filter(({ fromMs }) => fromMs >= (changes[0]?.ms ?? nowMs));
    },
  };
}

interface Hour extends Omit<Summary, "resolution" | "toMs" | "firstMs" | "pauseMs" | "area"> {
  /** What the raw readings say, if all of them are still there. */
  readonly raw: Pick<Summary, "firstMs" | "pauseMs" | "area" | "last" | "lastMs"> | null;
}

/** Returns a reader that fetches readings when they are needed, and holds one batch of them. */
function* readerOf(query: Query, series: string, rows: readonly Hour[]): Steps<Summaries> {
  const hours = yield* mapInSteps(
    rows,
    ({ raw, ...hour }): Summary => ({ ...hour, ...raw, resolution: "hour", toMs: hour.fromMs + HOUR_MS }),
  );
  const keptMs = rows.find(({ raw }) => raw !== null)?.fromMs ?? Number.POSITIVE_INFINITY;
  const batches = batchesOf(hours.filter(({ fromMs }) => fromMs >= keptMs));
  let held: { readonly batch: Span; readonly points: Promise<readonly RawPoint[]> } | undefined;
  const partsOf: Summaries["partsOf"] = ({ resolution, fromMs, toMs, count }) => {
    const batch = resolution === "hour" ? batches.get(fromMs) : undefined;
    if (batch === undefined) return undefined;
    if (held?.batch !== batch)
      held = { batch, points: query<RawPoint>(READINGS, [series, batch.fromMs / 1000, batch.toMs / 1000]) };
    return held.points.then((points) => {
      const own = points.filter(({ timeMs }) => timeMs >= fromMs && timeMs < toMs);
      // Further readings may have arrived since the roll-up was read.
      return own.length >= count ? own.map(summaryOfReading) : undefined;
    });
  };
  return { hoursFrom: () => hours, partsOf };
}

/** Returns the batch of each hour, by the hour's start. */
function batchesOf(hours: readonly Summary[]): ReadonlyMap<number, Span> {
  const batches = new Map<number, Span>();
  let batch: { fromMs: number; toMs: number; count: number } | undefined;
  for (const { fromMs, toMs, count } of hours) {
    if (batch === undefined || batch.count + count > BATCH_READINGS) batch = { fromMs, toMs, count: 0 };
    batch.toMs = toMs;
    batch.count += count;
    batches.set(fromMs, batch);
  }
  return batches;
}

const IN_HOUR = `filter (where floor(before / ${HOUR_MS}) = floor(ms / ${HOUR_MS}))`;
const OF_SERIES = `from fleet.readings where series = $1 and abs(value) < ${VALUE_MAX}`;
/** A roll-up of version 0.3.0, or one that a clock correction has moved, lacks its last reading. */
const HOURS = `select ${msOf("hour")} as "fromMs", count, sum, min, max, raw,
    case when last between min and max then last when $4 then max else sum / count end as last,
    coalesce(last_ms, ${msOf("hour")} + ${HOUR_MS} * (1 - 0.5 / count)) as "lastMs"
  from (select * from fleet.closed_hours union all
    select series, open_hour, open_count, open_sum, open_min, open_max, open_last, open_last_ms from fleet.latest) h
  left join (
    select to_timestamp(floor(ms / ${HOUR_MS}) * 3600) as hour, count(*)::int, json_build_object('firstMs', min(ms), 'lastMs', max(ms),
      'last', (array_agg(value order by ms desc, value desc))[1],
      'pauseMs', coalesce(max(ms - before) ${IN_HOUR}, 0), 'area', coalesce(sum(held * (ms - before)) ${IN_HOUR}, 0)) as raw
    from (select ms, value, lag(ms) over (order by ms, value) as before, lag(value) over (order by ms, value) as held from (
      select round(date_part('epoch', time) * 1000) as ms, value ${OF_SERIES} and time between to_timestamp($2) and to_timestamp($3)) r) paused
    group by 1) r using (hour, count)
  where series = $1 and count > 0 and hour is not null and hour between to_timestamp($5) and to_timestamp($6) order by hour`;
const FIRST_HOUR = "min(least(open_hour, first_hour))";
const BEGINNING = `select ${msOf(`coalesce(${FIRST_HOUR} filter (where series = $3), ${FIRST_HOUR})`)} as ms from fleet.latest l
  left join lateral (select hour as first_hour from fleet.closed_hours where series = l.series and count > 0 order by hour limit 1) h on true
  where site = $1 and device = $2`;
const READINGS = `select ${msOf("time")} as "timeMs", value ${OF_SERIES}
  and time >= to_timestamp($2) and time < to_timestamp($3) order by time, value`;
/** No zone's day begins within a quarter of an hour. */
const ESTIMATED = `select ${msOf("min(time)")} as "fromMs", ${msOf("max(time)")} as "toMs" from fleet.readings
  where series = $1 and is_time_estimated and time >= to_timestamp($2) and time < to_timestamp($3)
  group by floor(date_part('epoch', time) / 900)`;
const CHANGES = `select ${msOf("time")} as ms from (
    select time, message->'reported'->$3::text as value, lag(message->'reported'->$3::text) over (order by time) as before
    from fleet.events where site = $1 and device = $2 and type = 'state' and message->'reported' ? $3) states
  where value is distinct from before order by time`;
