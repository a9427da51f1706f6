/** Where in its profile a batch may be. It shares no code with the tank's app. */

/** A batch takes about two days, so that a short run has several. */
export const PROFILE = "18=0.1 21/0.3 21=1.2?1.036 22=0.8?1.029, 12/0.4 12=0.2";
/** Each step of PROFILE, with the minute at which it ends. */
const STEPS = [
  { end: 144, from: 18, to: 18, goal: 0 },
  { end: 576, from: 18, to: 21, goal: 0 },
  { end: 2304, from: 21, to: 21, goal: 1.036 },
  { end: 3456, from: 22, to: 22, goal: 1.029 },
  { end: 4032, from: 22, to: 12, goal: 0 },
  { end: 4320, from: 12, to: 12, goal: 0 },
];
/** The example's README allows this loss at a restart. */
const RESTART_MINUTES = 6;
/** A goal must hold for an hour, and the hydrometer reports every 15 minutes. */
const GOAL_MINUTES = { least: 59, most: 80 };
const ROUNDING = { celsius: 0.06, gravity: 0.00005 };

export class BatchProgress {
  /** The bounds of the profile's minute, and for how long the goal of each one's step has been met. */
  readonly #least = { minute: -2, metMinutes: 0 };
  readonly #most = { minute: 2, metMinutes: 0 };

  get isDone(): boolean {
    return stepAt(this.#least.minute) === undefined;
  }

  /** A step must end at its goal only if the gateway can see that and reach the tank. */
  passMinute(gravity: number, { hasPower, isWatched }: { hasPower: boolean; isWatched: boolean }): void {
    for (const [bound, counts, waitMinutes] of [
      [this.#least, isWatched, GOAL_MINUTES.most],
      [this.#most, true, GOAL_MINUTES.least],
    ] as const) {
      const { goal = 0, end = 0 } = stepAt(bound.minute) ?? {};
      bound.metMinutes = counts && gravity < goal + ROUNDING.gravity ? bound.metMinutes + 1 : 0;
      if (bound.metMinutes >= waitMinutes) Object.assign(bound, { minute: end, metMinutes: 0 });
      else if (hasPower) bound.minute += 1;
    }
  }

  restart(): void {
    this.#least.minute -= RESTART_MINUTES;
  }

  /** Returns the lowest and the highest target that the tank may show. */
  targets(): readonly [number, number] {
    const { minute: least } = this.#least;
    const { minute: most } = this.#most;
    const corners = STEPS.map(({ end }) => end).filter((end) => end > least && end < most);
    const targets = [least, most, ...corners].map(targetAt);
    return [Math.min(...targets) - ROUNDING.celsius, Math.max(...targets) + ROUNDING.celsius];
  }
}

function stepAt(minute: number) {
  return STEPS.find(({ end }) => minute < end);
}

function targetAt(minute: number): number {
  const { end: start = 0, to: last = 0 } = STEPS.findLast(({ end }) => end <= minute) ?? {};
  const step = stepAt(minute);
  return step ? step.from + ((step.to - step.from) * (minute - start)) / (step.end - start) : last;
}
