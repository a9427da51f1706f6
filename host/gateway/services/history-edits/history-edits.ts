/**
 * Deletes, joins and imports history, and undoes an import. A request works through short pages, each of which is applied before
 * the next is read. It can be repeated after any interruption, and then does only what is left.
 */
import type { Static } from "typebox";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { type Steps, waitFor } from "../../../core/steps.ts";
import { nameOfZone } from "../../../core/time-zone.ts";
import {
  type Deletion,
  type EditOutcome,
  END_MS,
  type HistoryEditService,
  type Import,
  type ImportTarget,
  type Join,
  type TargetQuery,
  type Undo,
} from "../../../model/schemas/history-edits.ts";
import { isMeter } from "../../../model/service/consumption.ts";
import { converted, spellingOf, ucumOf } from "../../../model/units.ts";
import {
  type Entry,
  entryBefore,
  entryFrom,
  lackedEntries,
  pagesOf,
  readEntries,
  spanOf,
  startOf,
} from "../../../store/history/entries.ts";
import { addedBy, importedIn, lastImportOf, newestImport } from "../../../store/history/last-import.ts";
import { DAY_MS, HOUR_MS, type Span, STREAM_OF, seriesKey } from "../../../store/history/streams.ts";
import type { HistoryEdit } from "../../data/ingest/history-edit.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { editsOf } from "../../data/state/edited-series.ts";
import { appendEdit, versionFor } from "../../feature-api/append-edit.ts";
import type { Serving } from "../../feature-api/declaration.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { noteAmounts, undoAmounts } from "./import-notes.ts";
import { stretchesOf } from "./stretches.ts";

/** After this time, a request answers with what it has done, and says where to go on. */
const REQUEST_MS = 10_000;
const POLL_MS = 2;
const NAMED_MAX = 20;
/** An import adds no further metric to a device that has this many. */
const METRICS_MAX = 256;
/** One record of an import touches at most this many days, each of which is a file. */
const RECORD_DAYS = 32;

type Target = Pick<Static<typeof Deletion>, "device" | "metric" | "dryRun">;

export const openHistoryEdits: Serving<HistoryEditService> = (host) => ({
  name: "history edits",
  service: {
    metrics: (device) => {
      const values = Object.entries(device === undefined ? {} : rowOf(host, device).values);
      return {
        timeZone: nameOfZone(host.timeZone),
        metrics: values.map(([name]) => name),
        units: Object.fromEntries(values.map(([name, { unit }]) => [name, unit])),
      };
    },
    target: (request) => targetOf(host, request),
    lastImport: () => ({ series: newestImport(host.state).filter(({ readings }) => readings > 0) }),
    undo: (request) => host.longReads.run(undo(host, request)),
    delete: (request) => host.longReads.run(deleteRange(host, request)),
    join: (request) => host.longReads.run(join(host, request)),
    import: (request) => host.longReads.run(importRows(host, request)),
  },
});

function* deleteRange(host: GatewayHost, request: Static<typeof Deletion>): Steps<EditOutcome> {
  const { device, metric, fromMs } = request;
  const job = new Job(host, request);
  mustHave(rowOf(host, device), metric);
  if (fromMs >= request.toMs) throw requestError("The range must end after it begins.");
  const newestMs = Math.max(host.clock.wallMs(), host.row(device)?.values[metric]?.timeMs ?? 0);
  const range = { fromMs, toMs: Math.min(request.toMs, Math.floor(newestMs) + 1) };
  for (const edgeMs of [fromMs, range.toMs]) {
    const hourMs = startOf(edgeMs, HOUR_MS);
    const [lastMs = 0, , summary] = job.read(job.series, { fromMs: edgeMs, toMs: hourMs + HOUR_MS })[0] ?? [];
    const startMs = startOf(lastMs, summary?.unitMs ?? 1);
    if (summary !== undefined && startMs < edgeMs)
      throw requestError(
        `Only a summary is left of the readings from ${iso(startMs)} to ${iso(startMs + summary.unitMs)}, and it cannot be divided. Begin or end the range at one of those times.`,
      );
  }
  const version = versionFor(host, job.series, range);
  let { toMs } = range;
  for (const page of pagesOf(host.state, job.series, range)) {
    const entries = job.read(job.series, page);
    job.count(entries);
    yield;
    // Empty pages go with the next one, because another node or the fleet server may have readings there.
    if (entries.length === 0 && page.fromMs > fromMs) continue;
    yield* job.write({ fromMs: page.fromMs, toMs, version, unit: "", entries: [], replaces: true });
    toMs = page.fromMs;
    if (job.isOverdue && toMs > fromMs) return { ...job.outcome, restToMs: toMs };
  }
  return job.outcome;
}

function* join(host: GatewayHost, request: Static<typeof Join>): Steps<EditOutcome> {
  const { device, metric, oldDevice, oldMetric = metric } = request;
  const job = new Job(host, request);
  const old = rowOf(host, oldDevice);
  const oldSeries = seriesKey(oldDevice, oldMetric);
  mustHave(old, oldMetric);
  if (oldSeries === job.series)
    throw requestError("The old and the new series are the same. Name two devices.");
  const { unit, convert } = agreedUnit(rowOf(host, device), metric, old.values[oldMetric]?.unit);
  const first = entryFrom(host.state, job.series, 0);
  const toMs = Math.min(first?.[0] ?? Math.floor(host.clock.wallMs()), request.toMs ?? END_MS);
  // The newest readings come first, so the new series' first reading always says how far the join is.
  for (const page of pagesOf(host.state, oldSeries, { fromMs: 0, toMs })) {
    yield* job.add(job.read(oldSeries, page).map(convert), { unit });
    if (job.isOverdue && page.fromMs > 0) return { ...job.outcome, restToMs: page.fromMs };
  }
  return job.outcome;
}

function* importRows(host: GatewayHost, request: Static<typeof Import>): Steps<EditOutcome> {
  const { device, metric, resolution = "raw", rows, importId } = request;
  const job = new Job(host, request);
  const { unit, convert } = agreedUnit(rowOf(host, device), metric, request.unit);
  const { unitMs } = STREAM_OF[resolution];
  const nowMs = Math.floor(host.clock.wallMs());
  const described = host.queries.device(device)?.metrics.find(({ name }) => name === metric);
  const entries = rows.map((row): Entry => {
    const [timeMs = 0, value = 0, min = 0, max = 0, count = 0] = row;
    if (!Number.isInteger(timeMs) || timeMs < 0 || timeMs > END_MS)
      throw requestError(`${timeMs} is not a time in whole milliseconds since 1970.`);
    if (timeMs > nowMs)
      throw requestError(`${iso(timeMs)} is in the future. Check the time zone, and the gateway's clock.`);
    if (unitMs === 1 && row.length === 2) return [timeMs, value];
    if (
      unitMs === 1 ||
      timeMs % unitMs !== 0 ||
      !Number.isInteger(count) ||
      count < 1 ||
      count >= 2 ** 24 ||
      min > max ||
      !Number.isFinite(value * count)
    )
      throw requestError(
        `The row for ${iso(timeMs)} does not fit the resolution "${resolution}". A reading has a time and a value. A summary has the start of its minute or hour in UTC, a mean, a minimum, a maximum and a count.`,
      );
    // A summary does not say what its last reading was, but a counter's is its highest.
    const last = described && isMeter(described) ? max : value;
    return [Math.min(timeMs + unitMs - 1, nowMs), last, { unitMs, count, min, max, sum: value * count }];
  });
  if (request.amounts && !request.dryRun) yield* waitFor(noteAmounts(host, request, request.amounts));
  yield* job.add(entries.sort(([a], [b]) => a - b).map(convert), { unit, importId });
  return job.outcome;
}

function targetOf(host: GatewayHost, request: Static<typeof TargetQuery>): ImportTarget {
  const { device, metric, fromMs, toMs } = request;
  const row = rowOf(host, device);
  const series = seriesKey(device, metric);
  const { unit } = agreedUnit(row, metric, request.unit);
  const { kind = "measurement" } = host.meanings.ofMetric(row, metric, unit);
  if (fromMs === undefined || toMs === undefined) return { unit, kind };
  const readingOf = (find: (timeMs: number) => Entry | undefined, startMs: number, skipMs: number) => {
    let entry = find(startMs);
    // A failed reading says nothing about where a counter stood.
    while (entry?.[1] === null) entry = find(entry[0] + skipMs);
    return entry && { timeMs: entry[0], value: entry[1] ?? 0 };
  };
  const until = (endMs: number) => readingOf((ms) => entryBefore(host.state, series, ms), endMs, 0);
  const from = (startMs: number) => readingOf((ms) => entryFrom(host.state, series, ms), startMs, 1);
  const around = { before: until(fromMs + 1), first: from(fromMs + 1), last: until(toMs), after: from(toMs) };
  return { unit, kind, ...Object.fromEntries(Object.entries(around).filter(([, reading]) => reading)) };
}

/** Replaces each stretch that has imported readings by its other ones. */
function* undo(host: GatewayHost, request: Static<typeof Undo>): Steps<EditOutcome> {
  const job = new Job(host, request);
  const last = lastImportOf(host.state, job.series);
  if (last?.importId !== request.importId)
    throw requestError(
      `That is not the last import of ${request.metric} of ${request.device}, so it cannot be undone.`,
    );
  // Once the readings are gone, an interrupted undo could not be repeated.
  if (!request.dryRun) yield* waitFor(undoAmounts(host, request));
  const range = { fromMs: last.fromMs, toMs: Math.min(last.toMs, request.toMs ?? END_MS) };
  const edit = {
    version: versionFor(host, job.series, range),
    unit: host.row(request.device)?.values[request.metric]?.unit ?? "",
    replaces: true,
  };
  for (const page of pagesOf(host.state, job.series, range)) {
    const { stretches, staying } = stretchesOf(
      page,
      job.read(job.series, page),
      importedIn(host.state, job.series, page),
    );
    job.outcome.skipped += staying;
    yield;
    for (const { removed, ...rest } of stretches.reverse()) {
      job.count(removed);
      yield* job.write({ ...edit, ...rest });
    }
    if (job.isOverdue && page.fromMs > range.fromMs) return { ...job.outcome, restToMs: page.fromMs };
  }
  return job.outcome;
}

class Job {
  readonly series: string;
  readonly outcome: EditOutcome = { readings: 0, skipped: 0, expired: 0 };
  readonly #host: GatewayHost;
  readonly #target: Target;
  readonly #endMs: number;
  readonly #keptMs: number;

  constructor(host: GatewayHost, target: Target) {
    const { clock, history, projection, time } = host;
    if (!time.isSet)
      throw requestError("The gateway's clock is not set. Set it before you change the history.");
    if (projection.holes.progress !== undefined)
      throw new TardigradeError(
        "QUEUE_FULL",
        "This node is still copying the history of the others. Try again when `tardi cluster status` shows that it has caught up.",
      );
    this.series = seriesKey(target.device, target.metric);
    this.#host = host;
    this.#target = target;
    this.#endMs = clock.monotonicMs() + REQUEST_MS;
    this.#keptMs = clock.wallMs() - history.retentionMs.raw;
  }

  get isOverdue(): boolean {
    return this.#host.clock.monotonicMs() >= this.#endMs;
  }

  read(series: string, range: Span): Entry[] {
    return readEntries(this.#host.state, series, range, this.#keptMs);
  }

  count(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    const { outcome } = this;
    const { fromMs, toMs } = spanOf(entries);
    outcome.readings += readingsIn(entries);
    outcome.firstMs = Math.min(outcome.firstMs ?? END_MS, fromMs);
    outcome.lastMs = Math.max(outcome.lastMs ?? 0, toMs - 1);
  }

  /** Adds those of the sorted entries that the series lacks. */
  *add(given: readonly Entry[], about: Pick<HistoryEdit, "unit" | "importId">): Steps<void> {
    const { state, clock, history } = this.#host;
    const oldestMs = clock.wallMs() - Math.max(...Object.values(history.retentionMs));
    const kept = given.filter(([timeMs]) => timeMs >= oldestMs);
    this.outcome.expired += readingsIn(given) - readingsIn(kept);
    yield;
    for (const some of Map.groupBy(kept, ([timeMs]) => startOf(timeMs, RECORD_DAYS * DAY_MS)).values()) {
      const own = addedBy(state, this.series, about.importId);
      const entries = lackedEntries(state, this.series, some, { keptMs: this.#keptMs, own });
      this.outcome.skipped += readingsIn(some) - readingsIn(entries);
      this.count(entries);
      yield;
      const span = spanOf(entries);
      if (entries.length > 0)
        yield* this.write({
          ...span,
          version: versionFor(this.#host, this.series, span),
          ...about,
          entries,
          replaces: false,
        });
    }
  }

  *write(edit: Omit<HistoryEdit, "metric">): Steps<void> {
    const { appender, clock, projection } = this.#host;
    const { device, metric, dryRun } = this.#target;
    if (dryRun) return;
    const offset = appendEdit(this.#host, device, { ...edit, metric });
    yield* waitFor(appender.durable(offset));
    while (projection.applied < offset) yield new Promise<void>((resolve) => clock.alarm(POLL_MS, resolve));
  }
}

function rowOf(host: GatewayHost, device: string): DeviceRow {
  const row = host.row(device);
  if (row !== undefined) return row;
  throw new TardigradeError(
    "DEVICE_UNKNOWN",
    `No device ${device.slice(0, 40)} has connected to this gateway. Connect it first, or take an id from \`tardi devices\`.`,
  );
}

function mustHave(row: DeviceRow, metric: string): void {
  if (Object.hasOwn(row.values, metric) || editsOf(row, metric) !== undefined) return;
  const names = Object.keys(row.values).slice(0, NAMED_MAX).join(", ");
  throw requestError(
    `${row.id} has no readings of "${metric.slice(0, 40)}". Its metrics are: ${names || "none"}.`,
  );
}

/** Returns the unit for readings that are added to a metric, which may be a new one, and what converts them. */
function agreedUnit(
  { id, values }: DeviceRow,
  metric: string,
  given = "",
): { readonly unit: string; readonly convert: (entry: Entry) => Entry } {
  if (metric in Object.prototype || /\p{Cc}/u.test(metric))
    throw requestError(`${JSON.stringify(metric)} cannot be the name of a metric. Choose another.`);
  const own = values[metric]?.unit;
  if (own === undefined && Object.keys(values).length >= METRICS_MAX)
    throw requestError(`${id} has ${METRICS_MAX} metrics already. Use one of those.`);
  if (!own || !given || ucumOf(own) === ucumOf(given))
    return { unit: own ?? ucumOf(given), convert: (entry) => entry };
  if (converted(1, given, own) === undefined)
    throw requestError(
      `${metric} of ${id} is in ${spellingOf(own)}, but these readings are in ${spellingOf(given)}, which cannot be converted. Choose another metric, or correct an import's unit with --unit.`,
    );
  const inOwn = (value: number): number => converted(value, given, own) as number;
  const convert = ([timeMs, value, summary]: Entry): Entry => {
    const last = value === null ? null : inOwn(value);
    if (summary === undefined) return [timeMs, last];
    const { count, min, max, sum } = summary;
    return [timeMs, last, { ...summary, min: inOwn(min), max: inOwn(max), sum: inOwn(sum / count) * count }];
  };
  return { unit: own, convert };
}

function readingsIn(entries: readonly Entry[]): number {
  return entries.reduce((sum, [, , summary]) => sum + (summary?.count ?? 1), 0);
}

function iso(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(".000", "");
}
