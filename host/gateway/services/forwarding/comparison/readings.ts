/**
 * Compares the site's history with the fleet server's readings, and adds what the server lacks. It looks at
 * the totals of each series, then at the hours of a series that differs, and then at the readings of an hour
 * that differs. It never deletes, because the server rightly has more after a restore of the site.
 */

import type { ClockCorrection } from "../../../../model/wall-clock.ts";
import { lackedOf, withoutCommon } from "../../../../store/history/difference.ts";
import { type RawPoint, SeriesReader } from "../../../../store/history/read.ts";
import { replacedOf } from "../../../../store/history/replaced.ts";
import type { Series } from "../../../../store/history/series.ts";
import { HOUR_MS, type Span, seriesKey } from "../../../../store/history/streams.ts";
import { isTimeEstimated } from "../../../data/state/estimated-times.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import type { Conversation } from "./conversation.ts";
import { ADDED_MAX, type Gap, VALUE_MAX } from "./questions.ts";

const END_MS = 1e14;
/** The size of an entry in an answer. */
const ENTRY_BYTES = 50;
/** The totals of this many series are read at once. The pause after them leaves the CPU to the devices. */
const SERIES_MAX = 50;
const SERIES_PAUSE_MS = 4;
const BUSY_MS = 2000;
/** A series with more differences is repaired in parts. */
const DIFFERENCES_MAX = 100_000;
/** Sums of the same readings in another order differ by less than this share. */
const ROUNDING = 1e-10;

export interface ReadingsRound {
  readonly host: GatewayHost;
  readonly talk: Conversation;
  /** The span whose totals are compared. A series that differs there is compared from `sinceMs` on. */
  readonly span: Span;
  readonly sinceMs: number;
  /** Resolves when the forwarder has delivered all that it has of the span. */
  readonly delivered: () => Promise<void>;
  readonly onAdded: (readings: number) => void;
  /** Reports readings that cannot be repaired. The server remembers them, so each is reported once. */
  readonly onGaps: (series: Series, gaps: readonly Gap[]) => void;
}

interface Total {
  readonly count: number;
  readonly sum: number;
}

/** An hour that differs. */
interface Hour {
  readonly hourMs: number;
  /** How many more readings the site has than the server. It is negative if the server has more. */
  readonly deficit: number;
  readonly isEmptyAtServer: boolean;
  readonly isEmptyHere: boolean;
}

const NOTHING: Total = { count: 0, sum: 0 };

export async function compareReadings(round: ReadingsRound): Promise<void> {
  const { host, talk, span } = round;
  const all = [...host.projection.rows.values()].flatMap(({ id: device, values }) =>
    Object.keys(values).map((metric) => ({ device, metric })),
  );
  for (const page of talk.pages(all, JSON.stringify, Math.min(SERIES_MAX, talk.limitFor(ENTRY_BYTES)))) {
    await round.delivered();
    const ask = () => talk.ask("totals", { series: page, ...span });
    let totals = await ask();
    while (totals === null) totals = await talk.sleep(BUSY_MS).then(ask);
    for (const [at, series] of page.entries()) {
      const [count = 0, sum = 0, hasGaps] = totals[at] ?? [];
      const comparison = new SeriesComparison(round, series);
      if (hasGaps || !isSame(comparison.total(), { count, sum })) await comparison.repair();
    }
    await talk.sleep(page.length * SERIES_PAUSE_MS);
  }
}

class SeriesComparison {
  readonly #round: ReadingsRound;
  readonly #series: Series;
  /** The readings that only one side has, of the hours that were fetched since the last repair. */
  #onlyHere: RawPoint[] = [];
  #onlyThere: RawPoint[] = [];
  /** By hour, the readings that the server lacks and whose raw values one of the sides does not have. */
  readonly #deficits = new Map<number, number>();
  /** By hour, the readings that the server seems to have at other times. */
  readonly #misplaced = new Map<number, number>();
  /** The server has further readings that it cannot list. They may be the ones that it seems to lack. */
  #hasHiddenSurplus = false;

  constructor(round: ReadingsRound, series: Series) {
    this.#round = round;
    this.#series = series;
  }

  total(): Total {
    const { fromMs, toMs } = this.#round.span;
    const hours = this.#hours({ fromMs, toMs: hourOf(toMs) }).values();
    const rest = this.#points({ fromMs: hourOf(toMs), toMs }).map(({ value }) => ({ count: 1, sum: value }));
    return [...hours, ...rest].reduce((a, b) => ({ count: a.count + b.count, sum: a.sum + b.sum }), NOTHING);
  }

  async repair(): Promise<void> {
    const hours = await this.#differingHours();
    // A reinstalled site lacks many hours. They matter only if the server seems to lack something too.
    const foreign = hours.filter(({ isEmptyHere }) => isEmptyHere);
    const addLacked = async (): Promise<void> => {
      const seemsMissing =
        this.#onlyHere.some(({ timeMs }) => timeMs < this.#round.span.toMs) ||
        [...this.#deficits.values()].some((deficit) => deficit > 0);
      if (seemsMissing) for (const hour of foreign.splice(0)) await this.#fetch(hour);
      await this.#addLacked();
    };
    for (const hour of hours.filter(({ isEmptyHere }) => !isEmptyHere)) {
      await this.#fetch(hour);
      if (this.#onlyHere.length > DIFFERENCES_MAX) await addLacked();
    }
    await addLacked();
    await this.#report();
  }

  /** Those with a surplus come first, because a reading that seems to be missing may be in one of them. */
  async #differingHours(): Promise<Hour[]> {
    const { talk, sinceMs } = this.#round;
    const [there, limit] = [new Map<number, Total>(), talk.limitFor(ENTRY_BYTES)];
    for (let fromMs = sinceMs; fromMs < END_MS;) {
      const page = await talk.ask("hours", { ...this.#series, fromMs, limit });
      for (const [hourMs, count, sum] of page) there.set(hourMs, { count, sum });
      fromMs = (page[limit - 1]?.[0] ?? END_MS) + HOUR_MS;
    }
    const here = this.#hours({ fromMs: sinceMs, toMs: END_MS });
    return [...new Set([...here.keys(), ...there.keys()])]
      .flatMap((hourMs) => {
        const [own = NOTHING, other = NOTHING] = [here.get(hourMs), there.get(hourMs)];
        const deficit = Math.abs(own.sum) < VALUE_MAX ? own.count - other.count : 0;
        return isSame(own, other)
          ? []
          : { hourMs, deficit, isEmptyAtServer: other.count === 0, isEmptyHere: own.count === 0 };
      })
      .sort((a, b) => Math.sign(a.deficit) - Math.sign(b.deficit) || a.hourMs - b.hourMs);
  }

  async #fetch({ hourMs, deficit, isEmptyAtServer }: Hour): Promise<void> {
    const { host, span, talk } = this.#round;
    await talk.sleep(0);
    const mayHaveExpired = hourMs < host.clock.wallMs() - host.history.retentionMs.raw;
    // A surplus far from the site's own readings is from before a reinstallation, and makes up for nothing.
    const isShift = deficit < 0 && this.#hours({ fromMs: hourMs, toMs: hourMs + 2 * HOUR_MS }).size > 0;
    if (deficit < 0 ? isShift : hourMs + HOUR_MS <= span.toMs) this.#deficits.set(hourMs, deficit);
    if (mayHaveExpired && this.#points(spanOf(hourMs)).length === 0) return;
    const there = isEmptyAtServer ? [] : await this.#pointsAtServer(hourMs);
    if (there === undefined) {
      this.#hasHiddenSurplus ||= deficit < 0;
      return;
    }
    const here = this.#points(spanOf(hourMs));
    const only = withoutCommon(here, there);
    const firstMs = mayHaveExpired ? (here[0]?.timeMs ?? END_MS) : 0;
    const spare = only.theirs.filter(({ timeMs }) => timeMs >= firstMs);
    this.#onlyHere = this.#onlyHere.concat(only.own);
    this.#onlyThere = this.#onlyThere.concat(spare).slice(-DIFFERENCES_MAX);
    // What the raw readings do not explain is left for the report.
    const { count, sum } = this.#hours(spanOf(hourMs)).get(hourMs) ?? NOTHING;
    const unexplained = count - here.length - (count > here.length ? only.theirs.length : 0);
    this.#deficits.set(hourMs, Math.abs(sum) < VALUE_MAX ? unexplained : 0);
  }

  async #pointsAtServer(hourMs: number): Promise<RawPoint[] | undefined> {
    const { talk } = this.#round;
    const [all, limit]: [RawPoint[], number] = [[], talk.limitFor(ENTRY_BYTES)];
    for (;;) {
      const answer = await talk.ask("points", { ...this.#series, hourMs, skip: all.length, limit });
      if (answer === null) return undefined;
      for (const [timeMs, value] of answer) all.push({ timeMs, value });
      if (answer.length < limit) return all;
    }
  }

  async #addLacked(): Promise<void> {
    const { toMs } = this.#round.span;
    const [here, there] = [this.#onlyHere.splice(0), this.#onlyThere];
    const { lacked, misplaced } = lackedOf({ own: there, theirs: here }, () => false);
    const added = new Set(this.#hasHiddenSurplus ? [] : lacked);
    const withheld = here.filter((point) => !added.has(point) && point.timeMs < toMs);
    for (const { timeMs } of withheld.slice(0, misplaced + lacked.length - added.size))
      increase(this.#misplaced, hourOf(timeMs), 1);
    const due = [...added].filter(({ timeMs }) => timeMs < toMs);
    for (const [hourMs, points] of Map.groupBy(due, ({ timeMs }) => hourOf(timeMs))) {
      await this.#round.delivered();
      for (const group of this.#byClock(hourMs, points)) await this.#add(group.points, group.clock);
    }
  }

  /** Returns all readings that equal the given ones, with the clock that may still move them. */
  #byClock(hourMs: number, points: readonly RawPoint[]) {
    const wanted = new Set(points.map(keyOf));
    const all = Map.groupBy(this.#points(spanOf(hourMs)), keyOf);
    const take = (keys: Iterable<string>): RawPoint[] =>
      [...keys].flatMap((key) => (wanted.delete(key) ? (all.get(key) ?? []) : []));
    const named = [...this.#round.host.projection.namedClocks].map(([number, clock]) => ({
      clock,
      points: take(this.#points(spanOf(hourMs), number).map(keyOf)),
    }));
    return [...named, { clock: undefined, points: take(wanted) }];
  }

  async #add(readings: readonly RawPoint[], clock: ClockCorrection | undefined): Promise<void> {
    const { host, talk, onAdded } = this.#round;
    const row = host.row(this.#series.device);
    const replaced = replacedOf(host.state, seriesKey(this.#series.device, this.#series.metric));
    const head = {
      ...this.#series,
      ...(replaced.length > 0 && { version: Math.max(...replaced.map(({ version }) => version)) }),
      unit: row?.values[this.#series.metric]?.unit ?? "",
      ...(clock && { clock }),
    };
    for (const [isEstimated, some] of Map.groupBy(readings, (one) =>
      isTimeEstimated(row?.estimated, one.timeMs),
    )) {
      const counted = [...Map.groupBy(some, keyOf).values()].map((same): [number, number, number] => {
        const { timeMs, value } = same[0] as RawPoint;
        return [timeMs, value, same.length];
      });
      const copiesMax = counted.reduce((most, [, , copies]) => Math.max(most, copies), 1);
      const countMax = Math.min(talk.limitFor(1), Math.ceil(ADDED_MAX / 2 / copiesMax));
      for (const points of talk.pages(counted, JSON.stringify, countMax))
        onAdded(await talk.ask("add", { ...head, isTimeEstimated: isEstimated, points }));
    }
  }

  async #report(): Promise<void> {
    const { talk, sinceMs, onGaps, delivered } = this.#round;
    await delivered();
    const byHour = withoutShifts(this.#deficits);
    for (const [hourMs, count] of this.#misplaced) increase(byHour, hourMs, count);
    const pages = talk.pages([...byHour].sort(([a], [b]) => a - b));
    for (let [at, fromMs] = [0, sinceMs]; fromMs < END_MS; at += 1) {
      const toMs = pages[at + 1]?.[0]?.[0] ?? END_MS;
      onGaps(this.#series, await talk.ask("gaps", { ...this.#series, fromMs, toMs, gaps: pages[at] ?? [] }));
      fromMs = toMs;
    }
  }

  #hours(span: Span): Map<number, Total> {
    const { history, state } = this.#round.host;
    const { points } = history.rollup(state, { ...this.#series, ...span, resolution: "hour" });
    return new Map(points.map((point) => [point.timeMs, point]));
  }

  #points(span: Span, clock?: number): RawPoint[] {
    const { device, metric } = this.#series;
    const reader = new SeriesReader(this.#round.host.state, seriesKey(device, metric), clock);
    return [...reader.raw(span)].filter(({ value }) => Math.abs(value) < VALUE_MAX);
  }
}

/**
 * Returns the deficits that no surplus in other hours makes up for. After a clock correction, the
 * site's roll-ups can count a reading in the hour next to its own.
 */
function withoutShifts(deficits: ReadonlyMap<number, number>): Map<number, number> {
  const left = new Map<number, number>();
  let surplus = [...deficits.values()].reduce((sum, deficit) => sum - Math.min(deficit, 0), 0);
  for (const [hourMs, deficit] of deficits) {
    if (deficit > surplus) left.set(hourMs, deficit - surplus);
    surplus = Math.max(surplus - Math.max(deficit, 0), 0);
  }
  return left;
}

function isSame(a: Total, b: Total): boolean {
  return a.count === b.count && Math.abs(a.sum - b.sum) <= ROUNDING * (Math.abs(b.sum) + a.count);
}

function increase(counts: Map<number, number>, key: number, by: number): void {
  counts.set(key, (counts.get(key) ?? 0) + by);
}

export function hourOf(timeMs: number): number {
  return Math.floor(timeMs / HOUR_MS) * HOUR_MS;
}

function spanOf(hourMs: number): Span {
  return { fromMs: hourMs, toMs: hourMs + HOUR_MS };
}

function keyOf({ timeMs, value }: RawPoint): string {
  return `${timeMs} ${value}`;
}
