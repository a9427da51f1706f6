/**
 * A wall clock that is put right, or wrong, while the gateway runs. Between two looks it goes as far as the
 * monotonic one; where it does not, somebody has set it, and a record in the log says by how much. What was
 * stored in this run until then was told by the clock as it was, and moves by the same step: a box that boots
 * in 1970 has all its readings where they belong as soon as it knows the time, and a clock that is ahead for
 * an hour leaves no trace.
 *
 *   clock 7  ──────────► step +6 h ─► clock 8 ──────► step -1 h ─► clock 9 ──────►
 *            +6 h - 1 h                       -1 h                      as it is
 */
import type { History } from "../../store/history/history.ts";
import type { StateReader, StateTransaction } from "../../store/state-store.ts";
import { AHEAD_MS_MAX, type DeviceRow } from "./device-row.ts";

/** Clocks of one run that are corrected one by one; what is older moves no more. */
const CLOCKS_MAX = 64;
/**
 * A clock that says less has not been set since the machine started, and a device may have kept readings from
 * before that, which is before 1970. History has no such times, so it takes those of this clock for so much
 * later, until the clock is set.
 */
export const UNSET_MS_MAX = 3650 * 86_400_000;
const KEY = "gateway/clock";
/** Clocks of the site's other gateways, whose readings were copied. */
const OTHERS = "gateway/clock/";
const OTHERS_END = "gateway/clock0";

/** The run that the log is in, as its records told. */
interface Run {
  /** When it began, by the clock as it is now. */
  beganMs: number;
  /** Each with what it was off, oldest first; the last one gives the times of now. */
  readonly clocks: { readonly number: number; offMs: number }[];
}

interface Now {
  readonly history: History;
  readonly wallMs: number;
  readonly rows: readonly DeviceRow[];
}

export class RunClocks {
  readonly #key: string;
  readonly #draw: () => number;
  /** A log may begin in the midst of a run. Clock 0 is never off: what has its true time is of that one. */
  #run: Run;

  /** `draw` gives numbers that no clock has had. */
  constructor(key = KEY, draw = (): number => this.current + 1) {
    this.#key = key;
    this.#run = { beganMs: 0, clocks: [{ number: key === KEY ? 1 : draw(), offMs: 0 }] };
    this.#draw = draw;
  }

  /** Names the clock that gives the times of now. */
  get current(): number {
    return this.#run.clocks.at(-1)?.number ?? 0;
  }

  /** Names the first clock of this run: what those before it gave is not corrected any more. */
  get first(): number {
    return this.#run.clocks[0]?.number ?? 0;
  }

  load(state: StateReader): void {
    const bytes = state.get(this.#key);
    if (bytes !== undefined) this.#run = JSON.parse(new TextDecoder().decode(bytes)) as Run;
  }

  /**
   * A gateway has started. Nothing ties its times to those before, but for a run that never heard what time
   * it was: it ended before this one began, and moves on with it. Returns whether one has moved.
   */
  begin(transaction: StateTransaction, now: Now): boolean {
    const { beganMs } = this.#run;
    const lastMs = Math.max(
      ...now.rows.map(({ lastSeenMs }) => lastSeenMs).filter((ms) => ms >= beganMs && ms < UNSET_MS_MAX),
    );
    const isLost = lastMs >= 0;
    if (isLost) this.#move(transaction, now.wallMs - lastMs, lastMs, now);
    const goesOn = isLost && now.wallMs < UNSET_MS_MAX;
    const next = this.#next(transaction, now);
    this.#run = goesOn
      ? { beganMs: this.#run.beganMs, clocks: [...this.#run.clocks, next] }
      : { beganMs: now.wallMs, clocks: [next] };
    this.#save(transaction);
    return isLost;
  }

  /** The clock was set, and says `wallMs` now: everything that this run has stored moves with it. */
  step(transaction: StateTransaction, stepMs: number, now: Now): void {
    this.#move(transaction, stepMs, now.wallMs - stepMs, now);
    this.#run.clocks.push(this.#next(transaction, now));
    this.#save(transaction);
  }

  /** `nowMs` by the clock as it was. */
  #move(transaction: StateTransaction, stepMs: number, nowMs: number, { history, rows }: Now): void {
    const run = this.#run;
    for (const clock of run.clocks) {
      clock.offMs += stepMs;
      history.correctClock(transaction, clock.number, clock.offMs);
    }
    const own = { fromMs: run.beganMs, toMs: nowMs + AHEAD_MS_MAX };
    for (const row of rows) moveRow(row, own, stepMs);
    run.beganMs += stepMs;
  }

  #next(transaction: StateTransaction, { history, wallMs }: Now): { number: number; offMs: number } {
    if (this.#run.clocks.length >= CLOCKS_MAX) this.#run.clocks.shift();
    const next = { number: this.#draw(), offMs: wallMs < UNSET_MS_MAX ? -UNSET_MS_MAX : 0 };
    if (next.offMs !== 0) history.correctClock(transaction, next.number, next.offMs);
    return next;
  }

  #save(transaction: StateTransaction): void {
    transaction.put(this.#key, new TextEncoder().encode(JSON.stringify(this.#run)));
  }
}

/** The clock of each gateway whose readings are here. */
export class SiteClocks {
  #last = 1;
  readonly #own = new RunClocks(KEY, () => this.#next());
  readonly #others = new Map<string, RunClocks>();

  /** Without a name this gateway's. */
  of(gateway: string | undefined): RunClocks {
    if (gateway === undefined) return this.#own;
    let clocks = this.#others.get(gateway);
    if (clocks === undefined) {
      clocks = new RunClocks(OTHERS + gateway, () => this.#next());
      this.#others.set(gateway, clocks);
    }
    return clocks;
  }

  /** What clocks before this one gave is not corrected any more. */
  get first(): number {
    return Math.min(this.#own.first, ...[...this.#others.values()].map(({ first }) => first));
  }

  load(state: StateReader): void {
    this.#own.load(state);
    this.#last = this.#own.current;
    for (const [key] of state.range({ from: OTHERS, to: OTHERS_END })) {
      const clocks = this.of(key.slice(OTHERS.length));
      clocks.load(state);
      this.#last = Math.max(this.#last, clocks.current);
    }
  }

  #next(): number {
    this.#last += 1;
    return this.#last;
  }
}

/**
 * What the device said in this run, and how its boots map to the wall clock. A run that began in 1970 has
 * earlier ones in its future.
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
    if (isOwn(value.timeMs)) row.values[metric] = { ...value, timeMs: value.timeMs + stepMs };
}
