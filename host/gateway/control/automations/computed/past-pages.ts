/**
 * Computes the past of a metric from single readings, one page at a time. A page has its own sources, and
 * ends where the formula or the members of a tag have changed, so it has the settings of its time.
 */
import type { Steps } from "../../../../core/steps.ts";
import type { Computed, Formulas } from "../../../../model/service/automations.ts";
import { entryBefore, pagesOf, readEntries, startOf } from "../../../../store/history/entries.ts";
import { DAY_MS, MINUTE_MS, seriesKey } from "../../../../store/history/streams.ts";
import type { DeviceRow } from "../../../data/state/device-row.ts";
import { PAST_SETTINGS_MAX, rowAt } from "../../../data/state/past-settings.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { compile } from "../../expressions/expression.ts";
import type { Formula } from "../../expressions/formula.ts";
import { Sources } from "../../expressions/sources.ts";
import { typeOf } from "./entry.ts";
import { NullResults } from "./null-results.ts";
import type { Point } from "./reading-writer.ts";
import { type Cursor, formulaOf, Results } from "./results.ts";

/** A page has about this many readings of all its sources, and may have so many of each. */
const PAGE_READINGS = { all: 2000, each: 200 };
/** Older results are never computed. */
const REACH_MS = 120 * DAY_MS;

export interface PastParts {
  readonly host: GatewayHost;
  readonly device: string;
  readonly metric: string;
  readonly periods: Formulas["periods"];
  /** The site's computed values, which the formula may read. */
  readonly entries: readonly Computed[];
}

export interface PastCursor extends Cursor {
  /** From this time on, the inputs had all their single readings when the cursor was made. */
  readonly completeMs: number;
}

/** The settings from one time on. */
interface Stretch {
  readonly entry: Computed;
  readonly sources: Sources;
  readonly formula: Formula;
  readonly hasTags: boolean;
  /** When the settings changed next. */
  readonly toMs: number;
  /** The members are not known before this time. */
  readonly knownMs: number;
}

export function oldestResultMs({ clock, history }: GatewayHost): number {
  return Math.max(0, Math.floor(clock.wallMs()) - Math.min(history.retentionMs.minute, REACH_MS));
}

/** Returns a cursor from which the results since `changedMs` follow, as far as they can be computed. */
export function* cursorBefore(parts: PastParts, changedMs: number): Steps<PastCursor> {
  const { host, device, metric, periods } = parts;
  const keptMs = host.clock.wallMs() - host.history.retentionMs.raw;
  const oldestMs = Math.max(oldestResultMs(host), periods[0]?.sinceMs ?? 0);
  // The results of an old minute may be a summary, which can be replaced only as a whole.
  const wantedMs = Math.max(changedMs < keptMs ? startOf(changedMs, MINUTE_MS) : changedMs, oldestMs);
  const fromMs = yield* completeFromMs(parts, wantedMs, keptMs);
  const [lastMs = fromMs - 1, value = null] =
    entryBefore(host.state, seriesKey(device, metric), fromMs) ?? [];
  const { entry, formula } = stretchAt(parts, fromMs);
  const continues =
    entry.integrateOver !== undefined &&
    fromMs - lastMs <= formula.maxAgeMs + 1000 * (entry.everySeconds ?? 0);
  const timeMs = continues ? lastMs : fromMs - 1;
  return { timeMs, isKnown: value !== null, total: value ?? 0, completeMs: fromMs };
}

/**
 * Moves the cursor over one page, but not beyond `untilMs`, and returns the page's results. Returns undefined
 * if some of its readings have expired since the cursor was made.
 */
export function* computePage(
  parts: PastParts,
  cursor: PastCursor,
  untilMs: number,
): Steps<Point[] | undefined> {
  const { host } = parts;
  const fromMs = cursor.timeMs + 1;
  const stretch = stretchAt(parts, fromMs);
  const { entry, sources, formula } = stretch;
  const toMs = Math.min(untilMs + 1, yield* endOfPage(host, stretch, fromMs));
  const keptMs = host.clock.wallMs() - host.history.retentionMs.raw;
  sources.endMs = toMs;
  for (const source of formula.sources) {
    yield* source.load(cursor.timeMs);
    if (source.exactFromMs > Math.max(fromMs, cursor.completeMs) && source.exactFromMs < keptMs)
      return undefined;
    yield;
  }
  const results = new Results(host, entry, formula);
  const points: Point[] = [];
  for (const [at, timeMs] of results.times(cursor.timeMs, toMs - 1).entries()) {
    const point = results.next(cursor, timeMs);
    if (point !== undefined) points.push(point);
    if (at % formula.stepItems === 0) yield;
  }
  results.moveTo(cursor, toMs - 1);
  if (parts.periods.some(({ sinceMs }) => sinceMs === toMs)) cursor.rate = undefined;
  return points;
}

function* endOfPage({ history, state }: GatewayHost, stretch: Stretch, fromMs: number): Steps<number> {
  const { sources } = stretch.formula;
  const limit = Math.max(PAGE_READINGS.each, Math.ceil(PAGE_READINGS.all / sources.length));
  let toMs = Math.min(stretch.toMs, startOf(fromMs + DAY_MS, MINUTE_MS));
  for (const source of sources) {
    if (source.series?.subject !== "metric") continue;
    const { device } = source;
    const metric = source.series.name;
    const { points, nextMs } = history.raw(state, { device, metric, fromMs, toMs, limit });
    if (nextMs !== undefined) toMs = Math.min(toMs, startOf(nextMs, MINUTE_MS) + MINUTE_MS);
    // A tag leaves out a member that has no such value yet.
    if (stretch.hasTags && entryBefore(state, seriesKey(device, metric), fromMs + 1) === undefined) {
      // A board has no model. It names its metrics in its hello, so they exist before their first readings.
      if (source.series.row.model !== undefined) source.series = undefined;
      toMs = Math.min(toMs, Math.floor(points[0]?.timeMs ?? toMs));
    }
    yield;
  }
  return Math.max(toMs, fromMs + 1);
}

/** Returns the first time from `fromMs` on after which the settings and all single readings are known. */
function* completeFromMs(parts: PastParts, fromMs: number, keptMs: number): Steps<number> {
  const { state } = parts.host;
  let completeMs = fromMs;
  for (let startMs = fromMs; Number.isFinite(startMs);) {
    const { formula, toMs, knownMs } = stretchAt(parts, startMs);
    completeMs = Math.max(completeMs, knownMs);
    for (const { device, series } of formula.sources) {
      const old = { fromMs: Math.max(startMs, completeMs), toMs: Math.min(toMs, keptMs) };
      if (series?.subject !== "metric" || old.fromMs >= old.toMs) continue;
      const key = seriesKey(device, series.name);
      for (const page of pagesOf(state, key, old)) {
        const last = readEntries(state, key, page, keptMs).findLast(([, , summary]) => summary);
        yield;
        if (last === undefined) continue;
        completeMs = last[0] + 1;
        break;
      }
    }
    startMs = toMs;
    yield;
  }
  return completeMs;
}

function stretchAt({ host, device, periods, entries }: PastParts, fromMs: number): Stretch {
  const found = periods.findLastIndex(({ sinceMs }) => sinceMs <= fromMs);
  const at = Math.max(found, 0);
  const { entry } = periods[at] as Formulas["periods"][number];
  const row = (id: string): DeviceRow | undefined => {
    const present = host.row(id);
    return present && rowAt(present, fromMs);
  };
  const sources = new Sources({ ...host, row });
  new NullResults(sources).plan(entries);
  const formula = formulaOf(sources, entry, { device });
  const { inputs } = compile(entry.formula, typeOf(entry));
  const tags = inputs.flatMap(({ tag }) => tag ?? []);
  const hasTag = (one: Pick<DeviceRow, "tags">): boolean => tags.some((tag) => one.tags?.includes(tag));
  const rows = tags.length === 0 ? [] : [...host.projection.rows.values()];
  const members = rows.filter((one) => hasTag(one) || one.memberships?.some(hasTag));
  let toMs = periods[at + 1]?.sinceMs ?? Number.POSITIVE_INFINITY;
  let knownMs = 0;
  for (const { memberships = [] } of [
    ...members,
    ...inputs.flatMap(({ relation }) => (relation === "around" && host.row(device)) || []),
    ...formula.sources.flatMap((one) => host.row(one.device) ?? []),
  ]) {
    toMs = Math.min(toMs, memberships.find(({ untilMs }) => untilMs > fromMs)?.untilMs ?? toMs);
    if (memberships.length === PAST_SETTINGS_MAX) knownMs = Math.max(knownMs, memberships[0]?.untilMs ?? 0);
  }
  return { entry, sources, formula, hasTags: tags.length > 0, toMs, knownMs };
}
