/**
 * Moves stored readings when a gateway's wall clock is set. A record in the log says by how much. All
 * readings that this clock has timed since the gateway's start move by the same step. So a machine that
 * starts in 1970 has true times as soon as it learns the time, and a clock that is ahead for an hour leaves
 * no trace. Each step begins a new numbered clock in the history, and adds to the corrections of the earlier
 * ones:
 *
 *   clock 7  ──────────► step +6 h ─► clock 8 ──────► step -1 h ─► clock 9 ──────►
 *            +6 h - 1 h                       -1 h                      as it is
 */

import type { ClockCorrection, ClockMove } from "../../../model/wall-clock.ts";
import { isLargeStep, isSetTime, UNSET_MS_MAX } from "../../../model/wall-clock.ts";
import type { History } from "../../../store/history/history.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { AHEAD_MS_MAX, type DeviceRow } from "./device-row.ts";

/** A step corrects at most this many clocks of a run. The times of older ones are final. */
const CLOCKS_MAX = 64;
/** A restart can undo a step ahead of at least this size, if the clock returns to within these limits. */
const UNDONE = { stepMsMin: 600_000, share: 0.1, pauseMsMax: 3_600_000 };
const KEY = "gateway/clock";
/** Clocks of the site's other gateways, whose readings were copied. */
const OTHERS = "gateway/clock/";
const OTHERS_END = "gateway/clock0";
/** Clocks of a node's earlier runs, whose last records may be copied after the next run has begun. */
const FORMER = "gateway/former-clock/";
const FORMER_END = "gateway/former-clock0";
const FORMER_MAX = 16;
export const CLOCK_KEYS = /^gateway\/(former-)?clock(\/|$)/;

interface RunClock {
  /** Its number in this node's history, and what the history adds to its times. */
  readonly number: number;
  offMs: number;
  /** Its id in the log, and what readers of the log add. It is absent until a record has named the clock. */
  named?: ClockCorrection;
}

export type Moved = Pick<ClockMove, "stepMs" | "clocks">;

/** The run of the records that are being applied. */
interface Run {
  /**
   * Its number in a site (site-runs.ts); absent where the gateway ran alone, and in data of version 0.2.0.
   */
  number?: number;
  /** When it began, by the clock as it is now. */
  beganMs: number;
  /** The oldest is first, and the last one gives the present times. */
  readonly clocks: RunClock[];
  /** Its last large step, and the time just after that. */
  lastStep?: { readonly stepMs: number; readonly wallMs: number };
}

interface Now {
  readonly history: History;
  readonly wallMs: number;
  readonly rows: readonly DeviceRow[];
}

/** A state that has lost its clocks must not use their numbers again, or a step would move old readings. */
export function continueClocksAfter(transaction: StateTransaction, lastNumber: number): void {
  const clocks = new SiteClocks();
  clocks.load(transaction);
  if (clocks.last >= lastNumber) return;
  const run: Run = { beganMs: 0, clocks: [{ number: lastNumber + 1, offMs: 0 }] };
  transaction.put(KEY, new TextEncoder().encode(JSON.stringify(run)));
}

export class RunClocks {
  #key: string;
  readonly #draw: () => number;
  /** It has a default, because a log may begin within a run. Clock 0 is reserved for final times. */
  #run: Run;

  /** `draw` gives numbers that no clock has had. */
  constructor(key = KEY, draw = (): number => this.current + 1) {
    this.#key = key;
    this.#run = { beganMs: 0, clocks: [{ number: key === KEY ? 1 : draw(), offMs: 0 }] };
    this.#draw = draw;
  }

  /** The number of the clock that gives the present times. */
  get current(): number {
    return this.#run.clocks.at(-1)?.number ?? 0;
  }

  /** The number of this run's first clock. The times of earlier clocks are final. */
  get first(): number {
    return this.#run.clocks[0]?.number ?? 0;
  }

  load(state: StateReader): void {
    const bytes = state.get(this.#key);
    if (bytes !== undefined) this.#run = JSON.parse(new TextDecoder().decode(bytes)) as Run;
  }

  /** Notes the id by which the log's records name the current clock. */
  name(transaction: StateTransaction, id: number): void {
    const clock = this.#run.clocks.at(-1);
    if (clock === undefined || clock.named?.id === id) return;
    clock.named = { id, correctionMs: 0, revision: 0 };
    this.#save(transaction);
  }

  get named(): (readonly [number, ClockCorrection])[] {
    return this.#run.clocks.flatMap(({ number, named }) => (named ? [[number, named] as const] : []));
  }

  get runNumber(): number | undefined {
    return this.#run.number;
  }

  /** Makes these the clocks of a site's run. */
  claim(transaction: StateTransaction, number: number): this {
    this.#run.number = number;
    this.#save(transaction);
    return this;
  }

  /** Moves these clocks to `formerKey`. Returns a copy in their place, with which the next run begins. */
  handOn(transaction: StateTransaction, formerKey: string): RunClocks {
    const next = new RunClocks(this.#key, this.#draw);
    next.#run = structuredClone(this.#run);
    this.#key = formerKey;
    this.#save(transaction);
    return next;
  }

  /**
   * Begins a run, whose steps do not move earlier readings. A run that never learnt the time is the
   * exception: it is moved so that it ends now, and goes on moving with the new one. Returns that move, if
   * there is one.
   */
  begin(transaction: StateTransaction, now: Now): Moved | undefined {
    const undone = this.#undoneStepMs(now);
    if (undone !== undefined) return this.step(transaction, -undone, now);
    const { beganMs, number } = this.#run;
    const lastMs = Math.max(
      ...now.rows.map(({ lastSeenMs }) => lastSeenMs).filter((ms) => ms >= beganMs && !isSetTime(ms)),
    );
    const isLost = lastMs >= 0;
    const moved = isLost ? this.#move(transaction, now.wallMs - lastMs, lastMs, now) : undefined;
    const goesOn = isLost && !isSetTime(now.wallMs);
    const next = this.#next(transaction, now);
    this.#run = goesOn
      ? { beganMs: this.#run.beganMs, clocks: [...this.#run.clocks, next] }
      : { beganMs: now.wallMs, clocks: [next] };
    if (number !== undefined) this.#run.number = number;
    this.#save(transaction);
    return moved;
  }

  /** Moves all that this run's clock has timed. The clock shows `now.wallMs` after the step. */
  step(transaction: StateTransaction, stepMs: number, now: Now): Moved {
    const moved = this.#move(transaction, stepMs, now.wallMs - stepMs, now);
    this.#run.clocks.push(this.#next(transaction, now));
    if (isLargeStep(stepMs)) this.#run.lastStep = { stepMs, wallMs: now.wallMs };
    this.#save(transaction);
    return moved;
  }

  /**
   * Returns the last step ahead if the clock now goes on as if it had never made it. The restart then counts
   * as a step back within the same run. So if the step was right after all, its repetition moves everything
   * again. A site's nodes could not agree on that, because they copy runs in any order.
   */
  #undoneStepMs({ wallMs, rows }: Now): number | undefined {
    const { lastStep, number } = this.#run;
    if (lastStep === undefined || number !== undefined || !isSetTime(wallMs)) return undefined;
    const { stepMs } = lastStep;
    const lastMs = rows.reduce((latest, { lastSeenMs }) => Math.max(latest, lastSeenMs), lastStep.wallMs);
    const pauseMs = wallMs - (lastMs - stepMs);
    const pauseMsMax = Math.min(stepMs * UNDONE.share, UNDONE.pauseMsMax);
    return stepMs >= UNDONE.stepMsMin && pauseMs >= 0 && pauseMs < pauseMsMax ? stepMs : undefined;
  }

  /** `nowMs` is the time before the step. */
  #move(transaction: StateTransaction, stepMs: number, nowMs: number, { history, rows }: Now): Moved {
    const run = this.#run;
    for (const clock of run.clocks) {
      clock.offMs += stepMs;
      history.correctClock(transaction, clock.number, clock.offMs);
      if (clock.named === undefined) continue;
      const { id, correctionMs, revision } = clock.named;
      clock.named = { id, correctionMs: correctionMs + stepMs, revision: revision + 1 };
    }
    const own = { fromMs: run.beganMs, toMs: nowMs + AHEAD_MS_MAX };
    for (const row of rows) moveRow(row, own, stepMs);
    run.beganMs += stepMs;
    return { stepMs, clocks: run.clocks.flatMap(({ named }) => named ?? []) };
  }

  #next(transaction: StateTransaction, { history, wallMs }: Now): RunClock {
    if (this.#run.clocks.length >= CLOCKS_MAX) this.#run.clocks.shift();
    // An unset clock can give times before 1970, which the history cannot hold. So it stores them ten years
    // later.
    const next = { number: this.#draw(), offMs: isSetTime(wallMs) ? 0 : -UNSET_MS_MAX };
    if (next.offMs !== 0) history.correctClock(transaction, next.number, next.offMs);
    return next;
  }

  #save(transaction: StateTransaction): void {
    transaction.put(this.#key, new TextEncoder().encode(JSON.stringify(this.#run)));
  }
}

/**
 * The clocks of each node whose readings are here. Runs are copied in any order, and a step must move the
 * same readings at every node, so each run keeps clocks of its own.
 */
export class SiteClocks {
  #last = 1;
  /** Those of each node's run that began here last, by their keys. */
  readonly #newest = new Map([[KEY, new RunClocks(KEY, () => this.#next())]]);
  readonly #former = new Map<string, RunClocks>();

  /**
   * Returns the clocks for a record. `gateway` is undefined for this one, and `run` where it runs alone.
   * `isFirst`: the record is the first of its run.
   */
  of(
    transaction: StateTransaction,
    {
      gateway,
      run,
      isFirst,
    }: {
      readonly gateway?: string | undefined;
      readonly run?: number | undefined;
      readonly isFirst: boolean;
    },
  ): RunClocks {
    const key = gateway === undefined ? KEY : OTHERS + gateway;
    const newest = this.#newest.get(key) ?? this.#add(this.#newest, key);
    if (run === undefined || newest.runNumber === run) return newest;
    if (newest.runNumber === undefined) return newest.claim(transaction, run);
    const prefix = `${FORMER}${gateway ?? ""} `;
    const known = this.#former.get(prefix + run);
    if (known !== undefined) return known;
    this.#forgetOldest(transaction, prefix);
    if (!isFirst) return this.#add(this.#former, prefix + run).claim(transaction, run);
    const next = newest.handOn(transaction, prefix + newest.runNumber);
    this.#former.set(prefix + newest.runNumber, newest);
    this.#newest.set(key, next);
    return next.claim(transaction, run);
  }

  get last(): number {
    return this.#last;
  }

  /** The clocks that can still be corrected, by their numbers in the history. */
  get named(): ReadonlyMap<number, ClockCorrection> {
    return new Map([...this.#former.values(), ...this.#newest.values()].flatMap(({ named }) => named));
  }

  /** The times of the clocks before this one are final. */
  get first(): number {
    return Math.min(...[...this.#newest.values(), ...this.#former.values()].map(({ first }) => first));
  }

  load(state: StateReader): void {
    for (const [key] of state.range({ from: OTHERS, to: OTHERS_END })) this.#add(this.#newest, key);
    for (const [key] of state.range({ from: FORMER, to: FORMER_END })) this.#add(this.#former, key);
    const all = [...this.#newest.values(), ...this.#former.values()];
    for (const clocks of all) clocks.load(state);
    this.#last = Math.max(...all.map(({ current }) => current));
  }

  #add(to: Map<string, RunClocks>, key: string): RunClocks {
    const clocks = new RunClocks(key, () => this.#next());
    to.set(key, clocks);
    return clocks;
  }

  #forgetOldest(transaction: StateTransaction, prefix: string): void {
    const own = [...this.#former].filter(([key]) => key.startsWith(prefix));
    const [[key] = []] = own.sort(([, one], [, other]) => one.current - other.current);
    if (key === undefined || own.length < FORMER_MAX) return;
    this.#former.delete(key);
    transaction.delete(key);
  }

  #next(): number {
    this.#last += 1;
    return this.#last;
  }
}

/**
 * Moves the times in a row that lie within the run. The upper limit matters, because earlier runs lie in the
 * future of one that began in 1970.
 */
function moveRow(
  row: DeviceRow,
  run: { readonly fromMs: number; readonly toMs: number },
  stepMs: number,
): void {
  const isOwn = (timeMs: number): boolean => timeMs >= run.fromMs && timeMs <= run.toMs;
  if (!isOwn(row.lastSeenMs)) return;
  row.lastSeenMs += stepMs;
  for (const boot of row.boots)
    if (boot.mappedMs !== undefined && isOwn(boot.mappedMs)) {
      boot.originMs += stepMs;
      boot.mappedMs += stepMs;
    }
  for (const [metric, value] of Object.entries(row.values))
    if (isOwn(value.timeMs) && !row.fixedValues?.includes(metric))
      row.values[metric] = { ...value, timeMs: value.timeMs + stepMs };
}
