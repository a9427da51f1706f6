/**
 * Whose records this log has, and how far: its own and those that it copied, by the run of the gateway that
 * wrote them. A run's records stand here in the order of their places, so its last place says all.
 *
 *   own log     past 7 ─────┤ run 7 ────────────────┤ run 9 ───────────────►
 *   copied                      run 3 ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─►
 *
 * What a log had before its site kept copies is a run, too: the past of its first one.
 */
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { isCarried, type Origin, originOf } from "../ingest/record.ts";
import type { Positioned } from "./apply-message.ts";

/** Between two marks: so much is read at most to find a record again. */
const MARK_BYTES = 16 * 1024 * 1024;
/** Added to the number of a log's first run; all others are lower. */
const PAST = 2 ** 48;
const JOINED = "gateway/joined";
export const RUN_PREFIX = "gateway/run/";
const PREFIX_END = "gateway/run0";

export interface SiteRun {
  readonly run: number;
  /** Who wrote it. */
  readonly gateway: string;
  /** Of its last record here. */
  place: number;
  lastMs: number;
  /** Offset here of its last record. */
  end: number;
  /** Offset here of the first record behind a place, now and then; the first is where the run begins. */
  readonly marks: [place: number, offset: number][];
  readonly isOwn: boolean;
}

/** What a log had before its first run. */
export function pastOf(run: number): number {
  return run + PAST;
}
/** A gateway took it that was alone, forwarder and all. */
export function isPast(run: number): boolean {
  return run >= PAST;
}

export class SiteRuns {
  readonly #runs = new Map<number, SiteRun>();
  /** This gateway's, in their order. */
  readonly #own: SiteRun[] = [];
  readonly #changed = new Set<SiteRun>();
  /** This log has once had all that the site's other gateways had. */
  isJoined = false;

  get all(): Iterable<SiteRun> {
    return this.#runs.values();
  }
  get(run: number): SiteRun | undefined {
    return this.#runs.get(run);
  }

  /** The time of the newest record of any run; undefined if there is no run. */
  get newestMs(): number | undefined {
    if (this.#runs.size === 0) return undefined;
    return this.#runs.values().reduce((newest, { lastMs }) => Math.max(newest, lastMs), 0);
  }

  /** This gateway keeps copies for the first time. */
  get isNew(): boolean {
    return this.#own.length === 0;
  }

  /** This gateway's name in the last site that it was part of; undefined if there was none. */
  get ownName(): string | undefined {
    return this.#own.at(-1)?.gateway;
  }

  /** Offset of the last record that this gateway wrote while it was alone; undefined where it never was. */
  get pastEnd(): number | undefined {
    return this.#own.find(({ run }) => isPast(run))?.end;
  }

  /** Where a record of this log was written; undefined before this gateway kept copies. */
  originAt(offset: number, bytes: Uint8Array): Origin | undefined {
    const origin = originOf(bytes);
    if (origin !== undefined || isCarried(bytes)) return origin;
    const own = this.#ownAt(offset);
    return own === undefined ? undefined : { run: own.run, place: offset };
  }

  #ownAt(offset: number): SiteRun | undefined {
    return this.#own.findLast(({ marks }) => (marks[0]?.[1] ?? 0) <= offset);
  }

  /**
   * Names the run that wrote a record of this log; undefined for what this gateway took while it was alone.
   */
  sourceAt(offset: number, origin: Origin | undefined): string | undefined {
    const run = origin === undefined ? this.#ownAt(offset) : this.#runs.get(origin.run);
    return run === undefined || (run.isOwn && isPast(run.run)) ? undefined : String(run.run);
  }

  /**
   * Whose the record is; undefined for one from before the site kept copies. `before`: offset of the record
   * before it, -1 without.
   */
  apply({ body, origin, offset, wallMs }: Positioned, before: number): SiteRun | undefined {
    if (body.type === "run" && !this.#runs.has(body.run)) {
      const { run, gateway } = body;
      const isOwn = origin === undefined;
      const begun = { gateway, lastMs: wallMs, isOwn } as const;
      if (isOwn && this.isNew && before >= 0)
        this.#add({ ...begun, run: pastOf(run), place: before, end: before, marks: [[0, 0]] });
      this.#add({ ...begun, run, place: -1, end: offset, marks: [] });
    }
    const run = origin === undefined ? this.#own.at(-1) : this.#runs.get(origin.run);
    if (run === undefined) return undefined;
    if (body.type === "joined" && run.isOwn) this.isJoined = true;
    return this.#reach(run, origin?.place ?? offset, offset, wallMs);
  }

  /** Is apply() for a message that this gateway has stored itself. */
  reachOwn(offset: number, wallMs: number): SiteRun | undefined {
    const run = this.#own.at(-1);
    return run && this.#reach(run, offset, offset, wallMs);
  }

  #reach(run: SiteRun, place: number, offset: number, wallMs: number): SiteRun {
    const last = run.marks.at(-1);
    if (last === undefined || offset - last[1] >= MARK_BYTES) run.marks.push([place, offset]);
    run.place = Math.max(run.place, place);
    run.lastMs = Math.max(run.lastMs, wallMs);
    run.end = offset;
    this.#changed.add(run);
    return run;
  }

  /** Offset from which on this log has all that the run wrote behind the place. */
  offsetBehind({ marks, isOwn }: SiteRun, place: number): number {
    // There, places are offsets.
    if (isOwn) return Math.max(marks[0]?.[1] ?? 0, place);
    return (marks.findLast((mark) => mark[0] <= place) ?? marks[0])?.[1] ?? 0;
  }

  load(state: StateReader): void {
    this.isJoined = state.get(JOINED) !== undefined;
    for (const [, value] of state.range({ from: RUN_PREFIX, to: PREFIX_END }))
      this.#add(JSON.parse(new TextDecoder().decode(value)) as SiteRun);
    this.#changed.clear();
    this.#own.sort((a, b) => (a.marks[0]?.[1] ?? 0) - (b.marks[0]?.[1] ?? 0));
  }

  save(transaction: StateTransaction): void {
    if (this.isJoined && transaction.get(JOINED) === undefined) transaction.put(JOINED, new Uint8Array([1]));
    for (const run of this.#changed)
      transaction.put(RUN_PREFIX + run.run, new TextEncoder().encode(JSON.stringify(run)));
    this.#changed.clear();
  }

  #add(run: SiteRun): void {
    this.#runs.set(run.run, run);
    this.#changed.add(run);
    if (run.isOwn) this.#own.push(run);
  }
}

/** What a gateway took while it was alone comes beside what it takes now: each moves with its own clock. */
export function clockOf({ gateway, run }: SiteRun): string {
  return isPast(run) ? `${gateway}/past` : gateway;
}
