/**
 * Compares this node's raw history with that of each other node in the background, and adds the readings that
 * it lacks. Equal positions in the logs do not prove equal content: a disk may be damaged, and the histories
 * that version 0.2.0 stored may lack different readings at different nodes.
 *
 * ```
 *   this node                                   other node
 *       ├─ pullDigests(cursor) ────────────────────►│
 *       │◄──────── a digest for each range of series ┤
 *       ├─ pullPoints(range), where they differ ───►│
 *       │◄──────────────────── the range's readings ─┤
 * ```
 * Each answer says how far the other node had applied the logs. This node compares only when it has applied
 * them as far, because a reading whose record is still on its way would be added twice. Each node repairs
 * only itself. What cannot be repaired raises HISTORY_DIFFERS.
 *
 * The first round reads all days. Later ones begin with the oldest day whose file has changed at either node.
 */

import { growingDelayMs } from "../../../core/policy/growing-delay.ts";
import { heartbeatClock } from "../../../io/heartbeat-clock.ts";
import type { Clock, Logger, Meter } from "../../../io/seams.ts";
import { type FileVersions, fileVersions, unchangedUntil } from "../../../store/files/versions.ts";
import {
  digestOf,
  lackedOf,
  packPoints,
  unpackPoints,
  withoutCommon,
} from "../../../store/history/difference.ts";
import { restoreCounted } from "../../../store/history/exchange.ts";
import {
  type History,
  RAW_READINGS_PER_MINUTE_MAX,
  type RawPoint,
  TIME_MS_MAX,
} from "../../../store/history/history.ts";
import { newsIn, type Replaced, replacedOf } from "../../../store/history/replaced.ts";
import { HOUR_MS, isStateSeries, MINUTE_MS, seriesKey } from "../../../store/history/streams.ts";
import type { StateReader, StateStore } from "../../../store/state-store.ts";
import type { ErrorMonitor } from "../errors/error-monitor.ts";
import { adoptReplaced } from "../state/apply-history.ts";
import type { Projection } from "../state/projection.ts";
import { type SeriesCursor, seriesFrom } from "../state/state-pages.ts";
import { BEGINNING, type Frame, type FrameOf, type SeriesRange } from "./frames.ts";
import type { CopyPeer } from "./peer.ts";

/** The first round begins this long after the start. */
const FIRST_MS = 20_000;
/** The pause between two rounds is at least this, and PAUSE_FACTOR times as long as the round. */
export const ROUND_PAUSE_MS = 60_000;
const PAUSE_FACTOR = 3;
/**
 * A round reads several days. So while the nodes keep running and agreeing, each round doubles the
 * pause, up to this many times.
 */
const CALM_FACTOR_MAX = 32;
/** Limits the CPU time that a round takes from the devices. */
export const COMPARED_PER_SECOND = 100_000;
/** While the log grows this fast, the devices need the CPU, and each page is followed by this pause. */
const BURST = { bytesPerSecond: 250_000, pauseMs: 5000 };
/** Newer readings are still being copied. */
const SETTLED_MS = 15_000;
const RANGE_POINTS = 4_000;
const PAGE_POINTS = 20_000;
/** Looking at a range costs as much as this many readings. */
const RANGE_COST = 200;
/** A series with more differences is repaired in parts. */
const DIFFERENCES_MAX = 100_000;
const ANSWER_MS = 10_000;
const POLL_MS = 50;
const FIRST_SERIES: SeriesCursor = { device: "", metric: "", fromMs: 0 };

export interface ComparisonParts {
  readonly clock: Clock;
  readonly state: StateStore;
  readonly history: History;
  readonly projection: Projection;
  readonly monitor: ErrorMonitor;
  readonly logger: Logger;
  readonly meter: Meter;
  readonly peers: () => readonly CopyPeer[];
  readonly onError: (error: unknown) => void;
  readonly calmFactorMax?: number | undefined;
}

type Question = FrameOf<"pullDigests" | "pullPoints">;
type Answer = FrameOf<"digests" | "points">;
type Unasked<Kind extends Question["kind"]> = Omit<FrameOf<Kind>, "id">;

type Versions = Readonly<Record<"own" | "theirs", FileVersions>>;

interface Differences {
  readonly device: string;
  readonly metric: string;
  own: RawPoint[];
  theirs: RawPoint[];
  /** The ranges that the other node had replaced when it gave its first readings. */
  replaced?: readonly Replaced[];
}

/** A round with one other node. */
interface Round {
  readonly peer: CopyPeer;
  readonly untilMs: number;
  /** An earlier round has compared the readings before this time. */
  unchangedMs: number;
  /** What this node had applied when it last looked. The other node must have it too. */
  places: readonly (readonly [run: number, place: number])[];
  readonly moveCount: number;
  /** The readings of the current series that only one side has. */
  open: Differences | undefined;
  /** A series was left out, because only one of the nodes had replaced a range of it. */
  hasSkipped?: true;
  added: number;
  readonly misplaced: Map<string, number>;
}

/** The round cannot go on; the next one begins again. */
class Interrupted extends Error {}

export class Comparison {
  readonly #parts: ComparisonParts;
  readonly #differing = new Set<CopyPeer>();
  /** The files of both nodes at the start of the last round in which they agreed. */
  readonly #agreed = new WeakMap<CopyPeer, Versions>();
  #asked: { readonly peer: CopyPeer; readonly id: number; answer?: Answer } | undefined;
  #lastId = 0;
  #nextMs: number;
  #pauseMs = 0;
  #calmFactor = 1;
  /** The runs of the other nodes at the last tick. */
  #nodes = "";
  #isClosed = false;

  constructor(parts: ComparisonParts) {
    this.#parts = parts;
    this.#nextMs = heartbeatClock(parts.clock).monotonicMs() + FIRST_MS;
  }

  /** This node's history differs from another's, and that could not be repaired. */
  get differs(): boolean {
    return this.#differing.size > 0;
  }

  /** Begins a round when one is due. */
  tick(): void {
    const { peers, onError, calmFactorMax = CALM_FACTOR_MAX } = this.#parts;
    const clock = heartbeatClock(this.#parts.clock);
    const beganMs = clock.monotonicMs();
    const nodes = peers()
      .map(({ run, isHeard }) => (isHeard ? run : 0))
      .join();
    if (nodes !== this.#nodes) [this.#nodes, this.#calmFactor] = [nodes, 1];
    if (beganMs < this.#nextMs + (this.#calmFactor - 1) * this.#pauseMs) return;
    if (this.#pauseMs > 0) this.#calmFactor = Math.min(2 * this.#calmFactor, calmFactorMax);
    this.#nextMs = Number.POSITIVE_INFINITY;
    this.#compareAll()
      .catch(onError)
      .finally(() => {
        const nowMs = clock.monotonicMs();
        this.#pauseMs = Math.max(ROUND_PAUSE_MS, PAUSE_FACTOR * (nowMs - beganMs));
        this.#nextMs = nowMs + this.#pauseMs;
      });
  }

  receive(peer: CopyPeer, frame: Question | Answer): void {
    if (frame.kind === "pullDigests" || frame.kind === "pullPoints") peer.say(this.#answerTo(frame));
    else if (this.#asked?.peer === peer && this.#asked.id === frame.id) this.#asked.answer = frame;
  }

  close(): void {
    this.#isClosed = true;
  }

  #answerTo(question: Question): Frame {
    const { projection, clock, history } = this.#parts;
    const head = { id: question.id, places: this.#places() };
    if (question.kind === "pullPoints") {
      const { points, nextMs } = this.#read(question.range);
      const replaced = replacedOf(this.#parts.state, seriesKey(question.range.device, question.range.metric));
      return {
        kind: "points",
        ...head,
        replaced,
        toMs: nextMs ?? question.range.toMs,
        points: packPoints(points),
      };
    }
    if (question.wantsFiles)
      return {
        kind: "digests",
        ...head,
        ranges: [],
        cost: 0,
        versions: fileVersions(this.#parts.state, clock.wallMs()),
      };
    const { cursor, untilMs } = question;
    const sinceMs = Math.max(question.sinceMs, oldestKeptMs(clock, history));
    const ranges: FrameOf<"digests">["ranges"][number][] = [];
    let cost = 0;
    for (const series of seriesFrom(projection.rows, cursor, true)) {
      for (let fromMs = Math.max(series.fromMs, sinceMs); fromMs < untilMs;) {
        if (cost >= PAGE_POINTS)
          return { kind: "digests", ...head, ranges, cost, next: { ...series, fromMs } };
        const { points, nextMs: toMs = untilMs } = this.#read({ ...series, fromMs, toMs: untilMs });
        ranges.push({ ...series, fromMs, toMs, digest: digestOf(points) });
        cost += points.length + RANGE_COST;
        fromMs = toMs;
      }
    }
    return { kind: "digests", ...head, ranges, cost };
  }

  async #compareAll(): Promise<void> {
    const { peers, monitor } = this.#parts;
    for (const peer of this.#differing) if (!peers().includes(peer)) this.#agree(peer);
    for (const peer of peers()) {
      if (!peer.isHeard) continue;
      try {
        this.#report(await this.#compare(peer));
      } catch (error) {
        this.#calmFactor = 1;
        if (error instanceof Interrupted || this.#isClosed) continue;
        this.#differing.add(peer);
        const cause = error instanceof Error ? error.message : String(error);
        const message = `This node could not compare or repair its history with node ${peer.gateway}: ${cause}`;
        monitor.raise(alertOf(peer), { code: "HISTORY_DIFFERS", message });
      }
    }
  }

  async #compare(peer: CopyPeer): Promise<Round> {
    const { clock, history, projection } = this.#parts;
    const oldestMs = oldestKeptMs(clock, history);
    const untilMs = clock.wallMs() - SETTLED_MS;
    const places = this.#places();
    const round: Round = {
      peer,
      untilMs,
      unchangedMs: 0,
      places,
      moveCount: projection.interpreter.moves.count,
      open: undefined,
      added: 0,
      misplaced: new Map(),
    };
    const versions = await this.#versions(round);
    const agreed = this.#agreed.get(peer);
    if (versions !== undefined && agreed !== undefined)
      round.unchangedMs = Math.min(
        unchangedUntil(agreed.own, versions.own, oldestMs),
        unchangedUntil(agreed.theirs, versions.theirs, oldestMs),
      );
    // The nodes may have timed one reading on different sides of that time.
    const sinceMs = Math.max(oldestMs, Math.floor(round.unchangedMs) - HOUR_MS);
    let cursor: SeriesCursor | undefined = FIRST_SERIES;
    while (cursor !== undefined) {
      const page: FrameOf<"digests"> = await this.#ask(round, {
        kind: "pullDigests",
        cursor,
        sinceMs,
        untilMs,
      });
      for (const { digest, ...range } of page.ranges) {
        if (round.open?.device !== range.device || round.open.metric !== range.metric)
          await this.#repair(round);
        const own = this.#read(range);
        if (own.nextMs !== undefined || digestOf(own.points) !== digest) await this.#fetch(round, range);
        if ((round.open?.theirs.length ?? 0) > DIFFERENCES_MAX) await this.#repair(round);
      }
      await this.#pauseAfter(page.cost);
      cursor = page.next;
    }
    await this.#repair(round);
    if (versions !== undefined && round.misplaced.size === 0 && !round.hasSkipped)
      this.#agreed.set(peer, versions);
    else this.#agreed.delete(peer);
    return round;
  }

  /** Resolves with undefined if either node has no files. */
  async #versions(round: Round): Promise<Versions | undefined> {
    const own = fileVersions(this.#parts.state, this.#parts.clock.wallMs());
    if (own.files.length === 0) return undefined;
    const { versions: theirs }: FrameOf<"digests"> = await this.#ask(round, {
      kind: "pullDigests",
      cursor: FIRST_SERIES,
      sinceMs: 0,
      untilMs: 0,
      wantsFiles: true,
    });
    return theirs && { own, theirs };
  }

  /** Notes the readings of a range that only one side has. */
  async #fetch(round: Round, range: SeriesRange): Promise<void> {
    const { device, metric } = range;
    round.open ??= { device, metric, own: [], theirs: [] };
    for (let { fromMs } = range; fromMs < range.toMs;) {
      const answer: FrameOf<"points"> = await this.#ask(round, {
        kind: "pullPoints",
        range: { ...range, fromMs },
      });
      const { toMs, replaced = [] } = answer;
      round.open.replaced ??= replaced;
      await this.#catchUp(range, replaced);
      const own = this.#read({ device, metric, fromMs, toMs }, DIFFERENCES_MAX).points;
      const only = withoutCommon(own, unpackPoints(answer.points));
      round.open.own = round.open.own.concat(only.own).slice(-DIFFERENCES_MAX);
      round.open.theirs = round.open.theirs.concat(only.theirs);
      fromMs = toMs;
    }
  }

  /** Empties the ranges whose replacement this node has missed, and has the backfill fetch their content. */
  async #catchUp({ device, metric }: SeriesRange, replaced: readonly Replaced[]): Promise<void> {
    const { state, projection } = this.#parts;
    if (newsIn(replaced, replacedOf(state, seriesKey(device, metric))).length === 0) return;
    await projection.amend((transaction, rowOf, recent) => {
      adoptReplaced({ transaction, recent, row: rowOf(device) }, metric, replaced);
      projection.holes.save(transaction, { passed: [] });
    });
    throw new Interrupted();
  }

  /** Adds what this node lacks of the current series. */
  async #repair(round: Round): Promise<void> {
    const { history, projection, meter } = this.#parts;
    const { open, untilMs } = round;
    if (open !== undefined && isOutdated(this.#parts.state, open)) round.hasSkipped = true;
    else if (open !== undefined && open.theirs.length > 0) {
      const { device, metric } = open;
      // A reading that seems to be missing may stand among the newest, or in the future.
      const tail = { device, metric, fromMs: untilMs, toMs: TIME_MS_MAX };
      const before = new Set(this.#read(tail, DIFFERENCES_MAX).points.map(({ timeMs }) => timeMs));
      round.places = this.#places();
      await this.#fetch(round, tail);
      const isNew = ({ timeMs }: RawPoint): boolean => timeMs >= untilMs && !before.has(timeMs);
      const { lacked, misplaced } = lackedOf(open, isNew);
      const changed = lacked.filter(({ timeMs }) => timeMs >= round.unchangedMs);
      const readings = this.#withRoom(open, changed).map((point) => ({ device, metric, ...point }));
      // A node that began in the middle of a run repeats other values of a state, which is no difference.
      if (isStateSeries(metric)) {
        if (readings.length > 0)
          await projection.amend((transaction) => history.appendAll(transaction, readings));
        round.open = undefined;
        return;
      }
      if (misplaced > 0) round.misplaced.set(device, (round.misplaced.get(device) ?? 0) + misplaced);
      if (readings.length > 0) {
        await projection.amend((transaction, rowOf) => {
          if (isOutdated(transaction, open)) return;
          const uncounted = restoreCounted(transaction, seriesKey(device, metric), readings);
          history.appendAll(
            transaction,
            uncounted.map((point) => ({ device, metric, ...point })),
          );
          rowOf(device).counts.readings += uncounted.length;
        });
        meter.count("tardigrade_history_repaired_total", undefined, readings.length);
        round.added += readings.length;
      }
    }
    round.open = undefined;
  }

  /** Where a minute is full, this node has counted further readings in its roll-ups without keeping them. */
  #withRoom(series: Pick<SeriesRange, "device" | "metric">, points: readonly RawPoint[]): RawPoint[] {
    const { device, metric } = series;
    return [...Map.groupBy(points, ({ timeMs }) => timeMs - (timeMs % MINUTE_MS))].flatMap(
      ([fromMs, some]) => {
        const held = this.#read(
          { device, metric, fromMs, toMs: fromMs + MINUTE_MS },
          RAW_READINGS_PER_MINUTE_MAX,
        );
        return held.points.length < RAW_READINGS_PER_MINUTE_MAX ? some : [];
      },
    );
  }

  #report({ peer, added, misplaced }: Round): void {
    const { clock, logger, monitor } = this.#parts;
    if (added > 0)
      logger.warn("added readings that only another node had", { node: peer.gateway, readings: added });
    if (added > 0 || misplaced.size > 0) this.#calmFactor = 1;
    peer.comparedMs = clock.wallMs();
    if (misplaced.size === 0) return this.#agree(peer);
    this.#differing.add(peer);
    const count = [...misplaced.values()].reduce((sum, one) => sum + one, 0);
    const devices = `${[...misplaced.keys()].slice(0, 3).join(", ")}${misplaced.size > 3 ? " and others" : ""}`;
    const message = `This node and node ${peer.gateway} disagree on the time of ${count} reading${count === 1 ? "" : "s"} of ${devices}. That cannot be repaired, because it is unknown which time is right. Check the clocks of the nodes.`;
    monitor.raise(alertOf(peer), { code: "HISTORY_DIFFERS", message });
  }

  #agree(peer: CopyPeer): void {
    this.#differing.delete(peer);
    this.#parts.monitor.clear(alertOf(peer));
  }

  /** Resolves with the answer, once both nodes have applied the records that the other one had. */
  async #ask<Wanted extends Answer>(
    round: Round,
    question: Unasked<"pullDigests"> | Unasked<"pullPoints">,
  ): Promise<Wanted> {
    const { clock, projection } = this.#parts;
    const { peer } = round;
    const endMs = clock.monotonicMs() + ANSWER_MS;
    const wait = async (ms = POLL_MS): Promise<void> => {
      await this.#sleep(ms);
      const isCatchingUp = peer.hasHoles || projection.holes.progress !== undefined;
      // A clock that was set has moved readings since the first ranges were compared.
      const hasMoved = projection.interpreter.moves.count !== round.moveCount;
      if (this.#isClosed || isCatchingUp || hasMoved || clock.monotonicMs() > endMs) throw new Interrupted();
    };
    for (let step = 0; ; step += 1) {
      this.#lastId += 1;
      this.#asked = { peer, id: this.#lastId };
      const asked = this.#asked;
      peer.say({ ...question, id: asked.id });
      while (asked.answer === undefined) await wait();
      const { places } = asked.answer;
      while (!covers(this.#places(), places)) await wait();
      if (projection.interpreter.moves.count !== round.moveCount) throw new Interrupted();
      if (covers(places, round.places)) return asked.answer as Wanted;
      // The other node is behind. Each answer costs it a page of readings, so it is asked ever more rarely.
      await wait(growingDelayMs({ first: POLL_MS, most: ANSWER_MS }, step));
    }
  }

  #read(range: SeriesRange, limit = RANGE_POINTS): ReturnType<History["raw"]> {
    return this.#parts.history.raw(this.#parts.state, { ...range, limit });
  }

  #places(): Round["places"] {
    return [...this.#parts.projection.runs.all].map(({ run, place }) => [run, place] as const);
  }

  async #pauseAfter(cost: number): Promise<void> {
    const { projection } = this.#parts;
    const [before, seconds] = [projection.applied, cost / COMPARED_PER_SECOND];
    await this.#sleep(seconds * 1000);
    if (cost >= PAGE_POINTS && projection.applied - before > seconds * BURST.bytesPerSecond)
      await this.#sleep(BURST.pauseMs);
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#parts.clock.alarm(ms, resolve, { background: true }));
  }
}

/** Returns whether the other node's readings are from before a replacement. */
function isOutdated(reader: StateReader, { device, metric, replaced = [] }: Differences): boolean {
  return newsIn(replacedOf(reader, seriesKey(device, metric)), replaced).length > 0;
}

function covers(have: Round["places"], wanted: Round["places"]): boolean {
  const places = new Map(have);
  return wanted.every(([run, place]) => (places.get(run) ?? BEGINNING) >= place);
}

/** Older raw readings may expire at one node during a round. */
function oldestKeptMs(clock: Clock, { retentionMs }: History): number {
  return Math.max(0, Math.ceil(clock.wallMs() - retentionMs.raw + Math.min(HOUR_MS, retentionMs.raw / 10)));
}

function alertOf({ gateway }: CopyPeer): string {
  return `history ${gateway}`;
}
