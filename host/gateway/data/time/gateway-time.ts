/**
 * The state of a gateway's wall clock, and its steps. A step has two stages. First the clock shows another
 * time. Then the step's record is applied, which moves the stored times (state/run-clocks.ts).
 *
 * Followers ask for steps and are not called back, because a step is often found in the middle of an append.
 */
import type { Clock } from "../../../io/seams.ts";
import { type ClockMove, isSetTime, STEP_MS_MIN, WallSteps } from "../../../model/wall-clock.ts";

/** When the clock jumps by more than this, the latest readings no longer look current. */
const JUMP_MS = 15_000;

/** What has happened to the time since a follower last asked. */
export interface ClockStep {
  /** How far this node's clock was set, or 0. */
  readonly stepMs: number;
  /** The part of a step forwards that does not just undo a step back which the follower has seen. */
  readonly gainedMs: number;
  /** The clock has jumped by more than JUMP_MS, because it was set or because the machine slept. */
  readonly hasJumped: boolean;
  /** A step of any node's clock has moved stored times, so copies of them are out of date. */
  readonly hasMoved: boolean;
}

export type TakeStep = () => ClockStep;

interface StoredTimes {
  readonly moves: {
    readonly count: number;
    readonly last: ClockMove | undefined;
    readonly lastLarge: ClockMove | undefined;
  };
  readonly isSettled: () => boolean;
}

const NO_STEP: ClockStep = { stepMs: 0, gainedMs: 0, hasJumped: false, hasMoved: false };

export class GatewayTime {
  readonly #clock: Clock;
  readonly #stored: StoredTimes;
  readonly #steps: WallSteps;
  /** The sum of all steps since the start. */
  #steppedMs = 0;

  constructor(clock: Clock, stored: StoredTimes) {
    this.#clock = clock;
    this.#stored = stored;
    this.#steps = new WallSteps(clock);
  }

  get isSet(): boolean {
    return isSetTime(this.#clock.wallMs());
  }

  /** The last move of any node's readings. It may be from before the start. */
  get lastMove(): ClockMove | undefined {
    return this.#stored.moves.last;
  }

  /** The last move of this node's readings by a large step. It may be from before the start. */
  get lastLargeMove(): ClockMove | undefined {
    return this.#stored.moves.lastLarge;
  }

  /** Logs any step, and returns whether the stored times have followed all steps of this node's clock. */
  isSettled(): boolean {
    return this.#stored.isSettled();
  }

  /** Returns a function that reports each later step once. It needs no disposal. */
  follow(): TakeStep {
    const { moves } = this.#stored;
    let steppedMs = this.#look();
    let furthestMs = steppedMs;
    let { sleptMs } = this.#steps;
    let { count } = moves;
    return () => {
      const sumMs = this.#look() - steppedMs;
      const hasJumped = Math.abs(sumMs + this.#steps.sleptMs - sleptMs) > JUMP_MS;
      const hasMoved = moves.count !== count;
      steppedMs += sumMs;
      sleptMs = this.#steps.sleptMs;
      count = moves.count;
      // Two steps that undo each other can leave a small rest.
      const stepMs = Math.abs(sumMs) < STEP_MS_MIN ? 0 : sumMs;
      const gainedMs = Math.max(Math.min(steppedMs - furthestMs, stepMs), 0);
      furthestMs = Math.max(furthestMs, steppedMs);
      return stepMs !== 0 || hasJumped || hasMoved ? { stepMs, gainedMs, hasJumped, hasMoved } : NO_STEP;
    };
  }

  #look(): number {
    this.#steppedMs += this.#steps.look();
    return this.#steppedMs;
  }
}
