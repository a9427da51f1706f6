/**
 * Tunes numbers and strategies of a running system, one change at a time. A trial is measured between two
 * stretches of the value before, so that a drift is not taken for its merit; it is kept only when it is
 * better than both beyond doubt.
 *
 *   before ──► trial ──► after ──► kept: further that way
 *                 └─ a guard breaks ─┴─► taken back: the other way, then the next knob, then smaller steps
 */
import { checkOptions } from "../core/policy/options.ts";
import { argument } from "../core/policy/policy.ts";
import { deviation, mean } from "./numbers.ts";

export interface RangeKnob {
  readonly name: string;
  readonly value: number;
  readonly min: number;
  readonly max: number;
  /** Whether to try only whole numbers. */
  readonly isWhole?: boolean;
}

/** The value of a setting, with the same types as in a shadow. */
export type KnobValue = number | string | boolean;

/** A setting with unordered choices. Each choice is tried once against the best so far. */
export interface ChoiceKnob {
  readonly name: string;
  readonly value: KnobValue;
  readonly choices: readonly KnobValue[];
}

/** A setting that the tuner may change. */
export type Knob = RangeKnob | ChoiceKnob;

export interface TunerOptions<AnyKnob extends Knob = Knob> {
  /** The settings to tune. You can mix ranges and choices. */
  readonly knobs: readonly AnyKnob[];
  /** Whether a lower or a higher measurement is better. */
  readonly better: "less" | "more";
  /**
   * The number of measurements before, during and after each trial. It must be at least 3, and the default is
   * 10.
   */
  readonly samples?: number;
}

export interface Trial {
  readonly knob: string;
  readonly from: KnobValue;
  readonly to: KnobValue;
  readonly isKept: boolean;
  /** A sentence that explains the result, with the measurements. */
  readonly why: string;
}

export interface Tuner<Value extends KnobValue = KnobValue> {
  /** The values to use now, by the name of each setting. */
  readonly values: Readonly<Record<string, Value>>;
  /** The best values so far, without the running trial. A rollback returns to these. */
  readonly kept: Readonly<Record<string, Value>>;
  /** Whether tuning has finished, because no further change of any setting helps. */
  readonly isDone: boolean;
  /**
   * Adds a measurement that was taken with `values`. If `isSafe` is false, the running trial is rolled back
   * at once. Returns the trial if this ends one.
   */
  measure(figure: number, isSafe?: boolean): Trial | undefined;
}

/** Steps are a quarter of a knob's range at first, and halved so often. */
const HALVINGS = 2;
/** Standard errors of the difference. */
const SURE = 3;
const GAIN_MIN = 0.02;

/** Creates a tuner. Its values are numbers if all settings are ranges. Throws ARGUMENT. */
export function tuner<AnyKnob extends Knob>(
  options: TunerOptions<AnyKnob>,
): Tuner<AnyKnob extends RangeKnob ? number : KnobValue> {
  checkOptions("tuner", options, { knobs: "object", better: "string", samples: "number" });
  const { knobs, better, samples = 10 } = options;
  if (!Number.isInteger(samples) || samples < 3)
    throw argument("tuner", `samples must be at least 3, not ${samples}.`);
  if (better !== "less" && better !== "more") throw argument("tuner", 'better is "less" or "more".');
  const kept: Record<string, KnobValue> = Object.fromEntries(knobs.map(({ name, value }) => [name, value]));
  const moves = movesOf(knobs);
  let figures: number[] = [];
  const next = (): Pick<Trial, "knob" | "from" | "to"> | undefined => {
    for (let [move] = moves; move !== undefined; moves.shift(), [move] = moves) {
      const from = kept[move.knob] as KnobValue;
      const to = move.to(from);
      if (to !== from) return { knob: move.knob, from, to };
    }
    return undefined;
  };
  let trial = next();
  const isTried = (): boolean => Math.floor(figures.length / samples) === 1;
  const end = (isKept: boolean, why: string): Trial | undefined => {
    const ended = trial && { ...trial, isKept, why };
    if (ended?.isKept) kept[ended.knob] = ended.to;
    else moves.shift();
    figures = [];
    trial = next();
    return ended;
  };
  const tuning: Tuner = {
    get values() {
      return { ...kept, ...(trial && isTried() && { [trial.knob]: trial.to }) };
    },
    get kept() {
      return { ...kept };
    },
    get isDone() {
      return trial === undefined;
    },
    measure: (figure, isSafe = true) => {
      if (trial === undefined) return undefined;
      if (!isSafe && isTried())
        return end(
          false,
          "The trial value was rejected, because a monitored value (a guard) exceeded its limit during the trial.",
        );
      // Nothing is tried on a system that is unwell.
      if (!isSafe) figures = [];
      else if (Number.isFinite(figure)) figures.push(figure);
      if (figures.length < 3 * samples) return undefined;
      const [before = [], tried = [], after = []] = [0, 1, 2].map((at) =>
        figures.slice(at * samples, (at + 1) * samples),
      );
      const isKept = [before, after].every((other) => isBetter(tried, other, better === "less" ? -1 : 1));
      const [a, b, c] = [before, tried, after].map((some) => Number(mean(some).toPrecision(3)));
      return end(
        isKept,
        `The trial measured ${b}, compared with ${a} before and ${c} after, which is ${isKept ? "" : "not "}clearly better.`,
      );
    },
  };
  return tuning as ReturnType<typeof tuner<AnyKnob>>;
}

interface Move {
  readonly knob: string;
  readonly to: (from: KnobValue) => KnobValue;
}

/** Strategies come first, since the best numbers depend on them. Throws ARGUMENT. */
function movesOf(knobs: readonly Knob[]): Move[] {
  const choices = knobs.filter(hasChoices).flatMap(({ name, value, choices: all }) => {
    if (!all.includes(value))
      throw argument("tuner", `${name} is ${value}, which is not one of its choices: ${all.join(", ")}.`);
    return [...new Set(all)]
      .filter((choice) => choice !== value)
      .map((choice) => ({ knob: name, to: () => choice }));
  });
  const ranges = knobs.filter((knob): knob is RangeKnob => !hasChoices(knob));
  for (const { name, value, min, max } of ranges)
    if (!(min <= value && value <= max && Number.isFinite(max - min)))
      throw argument("tuner", `${name} is ${value}, which is not between its min ${min} and max ${max}.`);
  const shares = Array.from({ length: HALVINGS + 1 }, (_, halved) => 2 ** -(2 + halved));
  const steps = shares.flatMap((share) =>
    ranges.flatMap((knob) => [stepOf(knob, share), stepOf(knob, -share)]),
  );
  return [...choices, ...steps];
}

function hasChoices(knob: Knob): knob is ChoiceKnob {
  return "choices" in knob && knob.choices !== undefined;
}

function stepOf({ name, min, max, isWhole }: RangeKnob, share: number): Move {
  return {
    knob: name,
    to: (from) => {
      const wanted = Number(from) + share * (max - min);
      return Math.min(max, Math.max(min, isWhole ? Math.round(wanted) : Number(wanted.toPrecision(6))));
    },
  };
}

function isBetter(tried: readonly number[], other: readonly number[], sign: number): boolean {
  const doubt = Math.hypot(deviation(tried), deviation(other)) / Math.sqrt(tried.length - 1);
  return sign * (mean(tried) - mean(other)) > Math.max(SURE * doubt, GAIN_MIN * Math.abs(mean(other)));
}
