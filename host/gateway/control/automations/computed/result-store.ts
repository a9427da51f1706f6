/** Stores the results of one computed metric, and the settings that they come from. */

import type { Computed, Formulas } from "../../../../model/service/automations.ts";
import { type Entry, entryBefore, readEntries, spanOf } from "../../../../store/history/entries.ts";
import { isIn } from "../../../../store/history/replaced.ts";
import { type Span, seriesKey } from "../../../../store/history/streams.ts";
import type { DeviceRow } from "../../../data/state/device-row.ts";
import { PAST_SETTINGS_MAX } from "../../../data/state/past-settings.ts";
import { appendEdit, versionFor } from "../../../feature-api/append-edit.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import type { Point, ReadingWriter } from "./reading-writer.ts";
import { atStoredTimes, begunBy, isSame } from "./results.ts";

export interface Correction {
  readonly range: Span;
  readonly points: readonly Point[];
  readonly isNews: boolean;
}

export class ResultStore {
  /** The offset of its last record. */
  offset = -1;
  readonly #host: GatewayHost;
  readonly #writer: ReadingWriter;
  readonly #row: DeviceRow;
  readonly #metric: string;
  readonly #unit: () => string;
  /** The results that may still be on their way through the log. */
  #pending: { readonly offset: number; readonly points: readonly Point[] }[] = [];

  constructor(host: GatewayHost, writer: ReadingWriter, row: DeviceRow, metric: string, unit: () => string) {
    this.#host = host;
    this.#writer = writer;
    this.#row = row;
    this.#metric = metric;
    this.#unit = unit;
  }

  /** Notes that the entry applies from now on, unless it does already. Returns the settings of all times. */
  recordSettings(entry: Computed): Formulas["periods"] {
    const { clock, time, appender } = this.#host;
    const metric = this.#metric;
    const nowMs = Math.floor(clock.wallMs());
    const before = this.#row.formulas?.find((one) => one.metric === metric);
    const { revision = 0, periods = [] } = before ?? {};
    const known = begunBy(nowMs, periods);
    if (textOf(known.at(-1)?.entry) === textOf(entry)) return known;
    const all = [...known, { sinceMs: known.length === 0 ? 0 : nowMs, entry }].slice(-PAST_SETTINGS_MAX);
    const formulas = { ...before, metric, revision: revision + 1, periods: all };
    if (time.isSet)
      this.offset = appender.append({ type: "edit", edit: { formulas } }, { device: this.#row.id });
    return all;
  }

  /** Returns `fromMs`, or the time of the metric's very first result if that is later. */
  storedSince(fromMs: number, toMs: number): number {
    const { state } = this.#host;
    const series = seriesKey(this.#row.id, this.#metric);
    return entryBefore(state, series, fromMs)
      ? fromMs
      : (readEntries(state, series, { fromMs, toMs })[0]?.[0] ?? toMs);
  }

  add(points: readonly Point[]): void {
    if (points.length === 0) return;
    this.#noteFall(points);
    this.offset = this.#writer.write(this.#row.id, [{ name: this.#metric, unit: this.#unit() }], points);
    this.#pending = this.#pending.filter(({ offset }) => offset > this.#host.projection.applied);
    this.#pending.push({ offset: this.offset, points });
  }

  /** Makes the points the only results in the range, and writes only what that takes. */
  correct({ range, points: computed, isNews }: Correction, stepMs: number): void {
    const { state, clock, history } = this.#host;
    const series = seriesKey(this.#row.id, this.#metric);
    const stored = readEntries(state, series, range, clock.wallMs() - history.retentionMs.raw)
      .concat(this.#unappliedIn(range))
      .sort(([a], [b]) => a - b);
    const points = atStoredTimes(computed, stored, stepMs);
    const lacked = new Map(points.map((point) => [point.timeMs, point]));
    const wrong = stored.filter((entry) => !(isSame(entry, lacked.get(entry[0])) && lacked.delete(entry[0])));
    if (wrong.length === 0 && isNews) this.add([...lacked.values()]);
    else if (wrong.length + lacked.size > 0) {
      const changed = [...wrong, ...Array.from(lacked.values(), entryOf)].sort(([a], [b]) => a - b);
      // A summary has the time of its last reading, and reaches further back.
      const span = wrong.some(([, , summary]) => summary) ? range : spanOf(changed);
      this.offset = appendEdit(this.#host, this.#row.id, {
        ...span,
        metric: this.#metric,
        unit: this.#unit(),
        version: versionFor(this.#host, series, span),
        entries: points.filter(({ timeMs }) => isIn(span, timeMs)).map(entryOf),
        replaces: true,
        isNews,
      });
    }
  }

  /** An integral that falls is a total. As a counter, each fall would pass for a reset. */
  #noteFall(points: readonly Point[]): void {
    const { appender, projection } = this.#host;
    const known = this.#row.formulas?.find(({ metric }) => metric === this.#metric);
    if (known?.periods.at(-1)?.entry.integrateOver === undefined || known.hasFallen) return;
    // The row must have this store's last record, which may be a correction or an edit of the settings.
    if (this.offset > projection.applied) return;
    const stored = this.#row.values[this.#metric];
    if (!points.some(({ timeMs, value }) => stored && timeMs > stored.timeMs && value < stored.value)) return;
    const formulas = { ...known, revision: known.revision + 1, hasFallen: true };
    appender.append({ type: "edit", edit: { formulas } }, { device: this.#row.id });
  }

  #unappliedIn(range: Span): readonly Entry[] {
    const unapplied = this.#pending.filter(({ offset }) => offset > this.#host.projection.applied);
    return unapplied.flatMap(({ points }) => points.map(entryOf)).filter(([timeMs]) => isIn(range, timeMs));
  }
}

function entryOf({ timeMs, value }: Point): Entry {
  return [timeMs, Number.isFinite(value) ? value : null];
}

function textOf(entry: Computed | undefined): string {
  return JSON.stringify(Object.entries(entry ?? {}).sort());
}
