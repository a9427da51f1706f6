/**
 * One computed metric of one device. A cursor moves over the times at which its inputs change, and stores the
 * results. It starts at the newest stored result, and waits for a reading that is probably on its way.
 *
 * When input changes behind the cursor, a second cursor computes that past again (past-pages.ts) and replaces
 * the results that differ. It takes the first one's place when it has caught up.
 */

import type { Steps } from "../../../../core/steps.ts";
import type { Computed, Formulas } from "../../../../model/service/automations.ts";
import { MINUTE_MS } from "../../../../store/history/streams.ts";
import { isOld } from "../../../data/old-values.ts";
import { AHEAD_MS_MAX, type DeviceRow } from "../../../data/state/device-row.ts";
import { editsOf } from "../../../data/state/edited-series.ts";
import { LATE_MS, type LateData } from "../../../data/state/late-data.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import type { Formula } from "../../expressions/formula.ts";
import { CATCH_UP_MS } from "../../expressions/report-lag.ts";
import type { Source } from "../../expressions/source.ts";
import { outputOf } from "./entry.ts";
import { computePage, cursorBefore, oldestResultMs } from "./past-pages.ts";
import type { Point, ReadingWriter } from "./reading-writer.ts";
import { type Correction, ResultStore } from "./result-store.ts";
import { type Cursor, dueMsOf, isOnline, Results } from "./results.ts";

/**
 * A result from several devices waits this long for all of them, and longer for a reading that is due. A
 * board that is silent gets the time that the gateway needs to find out whether it is offline.
 */
const WAIT_MS = { always: 2000, overdue: 45_000, silent: 180_000 };
/** One update reads its sources about this often. */
const READS_MAX = 5000;
const NEVER = Number.POSITIVE_INFINITY;

/** With "soon" it waits for something, and with "more" it has only paused so that devices are served. */
export type Progress = "done" | "soon" | "more";

export interface MetricParts {
  readonly host: GatewayHost;
  readonly writer: ReadingWriter;
  /** Returns all computed values of the site. */
  readonly entries: () => readonly Computed[];
}

/** The oldest time at which input has changed, and the oldest at which a device has changed it. */
interface Change {
  readonly fromMs: number;
  readonly newsFromMs: number;
}

const NO_CHANGE: Change = { fromMs: NEVER, newsFromMs: NEVER };

export class ComputedMetric {
  readonly device: string;
  readonly entry: Computed;
  readonly formula: Formula;
  readonly #host: GatewayHost;
  readonly #entries: MetricParts["entries"];
  readonly #store: ResultStore;
  readonly #row: DeviceRow;
  readonly #name: string;
  #periods: Formulas["periods"] = [];
  /** The sources at the last update. */
  #sources: readonly Source[] = [];
  #cursor: Cursor | undefined;
  /** The results up to this time cannot come from the formula's caches, so the cursor waits for the pages. */
  #pagedUntilMs = 0;
  #late = NO_CHANGE;
  #recomputing: (Change & { readonly steps: Steps<void> }) | undefined;
  /** The next page waits until the log's record at this offset is applied. */
  #awaitedOffset = -1;
  /** Monotonic times: since when late samples have been arriving, and until when more are awaited. */
  #lateSinceMs = NEVER;
  #quietMs = 0;
  /** The cursor has waited at this time for a backlog to fill the gap after it. */
  #gapMs = 0;

  constructor(entry: Computed, formula: Formula, row: DeviceRow, parts: MetricParts) {
    this.device = row.id;
    this.entry = entry;
    this.formula = formula;
    this.#row = row;
    this.#name = outputOf(entry);
    this.#host = parts.host;
    this.#entries = parts.entries;
    this.#store = new ResultStore(parts.host, parts.writer, row, this.#name, () => this.#unit());
  }

  get isRecomputing(): boolean {
    return this.#recomputing !== undefined;
  }

  get canRecompute(): boolean {
    return this.isRecomputing && this.#awaitedOffset <= this.#host.projection.applied;
  }

  /** Makes the next update continue from what is stored. */
  reset(): void {
    this.#noteLate(this.#recomputing ?? NO_CHANGE);
    this.#recomputing = undefined;
    this.#cursor = undefined;
    this.#pagedUntilMs = 0;
  }

  update(): Progress {
    const { clock, projection } = this.#host;
    if (this.#cursor === undefined && this.#store.offset > projection.applied) return "soon";
    const newsFromMs = this.formula.take("changed");
    const fromMs = Math.min(newsFromMs, this.formula.take("edited"));
    this.#cursor ??= this.#begin(fromMs);
    const cursor = this.#cursor;
    const isLate = fromMs <= Math.max(cursor.timeMs, this.#pagedUntilMs);
    if (isLate) this.#noteLate({ fromMs, newsFromMs });
    if (isLate || isOld(clock.wallMs() - fromMs)) this.#awaitQuiet();
    const isQuiet = clock.monotonicMs() >= this.#quietMs;
    if (isQuiet) this.#lateSinceMs = NEVER;
    if (isQuiet && !this.isRecomputing && this.#late.fromMs !== NEVER) {
      this.#beginRecomputing(this.#late);
      this.#late = NO_CHANGE;
    }
    if (!isQuiet && cursor.timeMs === this.#gapMs) return "soon";
    const progress = this.#needsPages(cursor) ? "done" : this.#advance(cursor);
    return progress === "done" && !isQuiet ? "soon" : progress;
  }

  /** Takes one short step through the past. */
  recompute(): void {
    if (this.#recomputing?.steps.next().done) this.#recomputing = undefined;
  }

  #results(): Results {
    return new Results(this.#host, this.entry, this.formula);
  }

  #noteLate({ fromMs, newsFromMs }: Change): void {
    this.#late = {
      fromMs: Math.min(this.#late.fromMs, fromMs),
      newsFromMs: Math.min(this.#late.newsFromMs, newsFromMs),
    };
  }

  #awaitQuiet(): void {
    const nowMs = this.#host.clock.monotonicMs();
    this.#lateSinceMs = Math.min(this.#lateSinceMs, nowMs);
    this.#quietMs = Math.min(nowMs + CATCH_UP_MS.quiet, this.#lateSinceMs + CATCH_UP_MS.most);
  }

  #begin(changedMs: number): Cursor {
    const nowMs = Math.floor(this.#host.clock.wallMs());
    const { values } = this.#row;
    const stored = Object.hasOwn(values, this.#name) ? values[this.#name] : undefined;
    const total = stored?.value || 0;
    this.#periods = this.#store.recordSettings(this.entry);
    if (stored === undefined || stored.timeMs > nowMs + AHEAD_MS_MAX) {
      // A new device may have sent its backlog before its computed values were planned.
      this.#recallChanges(({ storedMs }) => Math.abs(nowMs - storedMs) < CATCH_UP_MS.most);
      const firstMs = Math.max(this.formula.newestMs(nowMs) || nowMs, nowMs - this.formula.maxAgeMs);
      return { timeMs: Math.min(changedMs, firstMs) - 1, isKnown: false, total };
    }
    // Whoever computed the value before may have died before it had used the last late data.
    const doubtfulMs = stored.timeMs - 2 * CATCH_UP_MS.most;
    this.#recallChanges(({ fromMs, storedMs }) => storedMs >= doubtfulMs && fromMs <= stored.timeMs);
    if (this.formula.sources.some(({ series }) => (series?.row.laggedMs ?? 0) >= doubtfulMs)) {
      const sinceMs = this.#store.storedSince(doubtfulMs - LATE_MS, stored.timeMs);
      const fromMs = sinceMs - (sinceMs % this.#results().stepMs);
      this.#noteLate({ fromMs, newsFromMs: fromMs });
    }
    const timeMs = Math.max(Math.floor(stored.timeMs), oldestResultMs(this.#host));
    const cursor = { timeMs, isKnown: Number.isFinite(stored.value), total };
    if (timeMs <= stored.timeMs) this.#results().align(cursor, nowMs);
    return cursor;
  }

  /** Notes the late data and the edits that the devices' rows remember, if they may not have been used. */
  #recallChanges(isDoubtful: (change: LateData) => boolean): void {
    const oldestOf = (all: readonly LateData[]): number =>
      Math.min(...all.filter(isDoubtful).map(({ fromMs }) => fromMs));
    const inputs = this.formula.sources.flatMap(({ series }) => series ?? []);
    for (const { row, name } of [...inputs, { row: this.#row, name: this.#name }]) {
      const newsFromMs = oldestOf(row.late ?? []);
      const editedFromMs = oldestOf([editsOf(row, name) ?? []].flat());
      this.#noteLate({ fromMs: Math.min(newsFromMs, editedFromMs), newsFromMs });
    }
  }

  /** Earlier settings, imported readings and more readings than the caches hold are all left to the pages. */
  #needsPages({ timeMs }: Cursor): boolean {
    if (timeMs < this.#pagedUntilMs) return true;
    const nowMs = Math.floor(this.#host.clock.wallMs());
    let untilMs = this.#settingsSinceMs(nowMs) - 1;
    let importedMs = 0;
    for (const source of this.formula.sources) {
      const { series } = source;
      source.indexAt(timeMs);
      if (source.exactFromMs > timeMs)
        untilMs = Math.max(untilMs, source.exactFromMs, nowMs - WAIT_MS.silent);
      const lastMs = ((series && editsOf(series.row, series.name))?.imported?.toMs ?? 0) - 1;
      if (lastMs <= nowMs) importedMs = Math.max(importedMs, lastMs);
    }
    this.#pagedUntilMs = Math.min(Math.max(untilMs, importedMs), nowMs);
    if (timeMs >= this.#pagedUntilMs) return false;
    if (!this.isRecomputing) this.#beginRecomputing({ fromMs: timeMs + 1, newsFromMs: importedMs + 1 });
    return true;
  }

  /** Returns when the entry or the members of its tags have last changed. */
  #settingsSinceMs(nowMs: number): number {
    const { sources } = this.formula;
    const all = sources === this.#sources ? sources : [...sources, ...this.#sources];
    this.#sources = sources;
    const changesMs = all.map(({ device }) => this.#host.row(device)?.memberships?.at(-1)?.untilMs ?? 0);
    return Math.max(0, ...[this.#periods.at(-1)?.sinceMs ?? 0, ...changesMs].filter((ms) => ms <= nowMs));
  }

  #beginRecomputing({ fromMs, newsFromMs }: Change): void {
    const change = { fromMs: Math.floor(fromMs), newsFromMs };
    this.#awaitedOffset = this.#store.offset;
    this.#recomputing = { ...change, steps: this.#recompute(change, this.#cursor as Cursor) };
  }

  *#recompute({ fromMs, newsFromMs }: Change, live: Cursor): Steps<void> {
    const { device } = this;
    const host = this.#host;
    const parts = { host, device, metric: this.#name, periods: this.#periods, entries: this.#entries() };
    let cursor = yield* cursorBefore(parts, Math.min(fromMs, live.timeMs + 1));
    for (let isLast = false; !isLast;) {
      yield;
      const startMs = cursor.timeMs + 1;
      const untilMs = Math.max(live.timeMs, this.#pagedUntilMs);
      const points = startMs > untilMs ? [] : yield* computePage(parts, cursor, untilMs);
      if (points === undefined) {
        cursor = yield* cursorBefore(parts, Math.max(startMs, cursor.completeMs));
        continue;
      }
      isLast = cursor.timeMs >= Math.max(untilMs, this.#pagedUntilMs);
      if (isLast && cursor.timeMs < live.timeMs) {
        // The first cursor has gone on during this page.
        const results = this.#results();
        const times = results.times(cursor.timeMs, live.timeMs);
        points.push(...times.flatMap((timeMs) => results.next(cursor, timeMs) ?? []));
      }
      const isNews = cursor.timeMs >= newsFromMs;
      this.#correct({ range: { fromMs: startMs, toMs: cursor.timeMs + 1 }, points, isNews });
    }
    this.#cursor = { ...cursor, rate: undefined };
  }

  #correct(correction: Correction): void {
    const { offset } = this.#store;
    this.#store.correct(correction, this.#results().stepMs);
    if (this.#store.offset > offset) this.#awaitedOffset = this.#store.offset;
  }

  #advance(cursor: Cursor): Progress {
    const { formula } = this;
    const results = this.#results();
    const { stepMs } = results;
    const nowMs = stepMs > 1 ? this.#host.clock.wallMs() - WAIT_MS.always : formula.presentMs();
    const count = Math.ceil(READS_MAX / (formula.sources.length + 1));
    const nearMs = cursor.timeMs + count * stepMs;
    const near = stepMs > 1 && nearMs < nowMs ? results.times(cursor.timeMs, nearMs) : [];
    const times = near.length > 0 ? near : results.times(cursor.timeMs, nowMs).slice(0, count);
    let progress: Progress = near.length > 0 || times.length === count ? "more" : "done";
    const points: Point[] = [];
    for (const timeMs of times) {
      const mustWait = results.hasSeveralDevices
        ? results.overdueAt(timeMs).some((source) => this.#awaits(source, dueMsOf(source, timeMs), nowMs))
        : this.#awaitsBacklog(cursor.timeMs, timeMs, nowMs);
      if (mustWait) {
        progress = "soon";
        break;
      }
      const point = results.next(cursor, timeMs);
      if (point !== undefined) points.push({ timeMs, value: point.value });
    }
    this.#store.add(points);
    return progress === "done" && stepMs > 1 && formula.newestMs(nowMs) > cursor.timeMs ? "soon" : progress;
  }

  #awaits(source: Source, dueMs: number, nowMs: number): boolean {
    if (nowMs - dueMs < WAIT_MS.overdue) return true;
    const { model, lastSeenMs = 0 } = source.series?.row ?? {};
    const isSilentBoard = model === undefined && lastSeenMs < dueMs;
    return isSilentBoard && nowMs - dueMs < WAIT_MS.silent && isOnline(this.#host, source);
  }

  /** A board sends a current reading first, and then fills the gap before it from its flash. */
  #awaitsBacklog(lastMs: number, timeMs: number, nowMs: number): boolean {
    if (timeMs - lastMs < MINUTE_MS || this.#gapMs === lastMs || isOld(nowMs - timeMs)) return false;
    const hasGap = (source: Source): boolean => {
      const at = source.indexAt(lastMs);
      return source.dueAfter(at) < (source.samples[at + 1]?.timeMs ?? 0) - MINUTE_MS;
    };
    if (!this.formula.sources.some(hasGap)) return false;
    this.#gapMs = lastMs;
    this.#awaitQuiet();
    return true;
  }

  /** A value that only corrects another by an offset has that one's unit. */
  #unit(): string {
    const { unit, formula, scale, integrateOver } = this.entry;
    if (unit !== undefined) return unit;
    const isCopy = (scale ?? integrateOver) === undefined && /^\w+$/.test(formula);
    const series = isCopy ? this.formula.sources[0]?.series : undefined;
    return series?.row.values[series.name]?.unit ?? "";
  }
}
