/**
 * Tunes desired values of devices by one of their own readings. A device has one trial at a time, a reading
 * counts when the device reports the value, and an alert about it takes the trial back.
 */

import { type Knob, type KnobValue, type Tuner, tuner } from "../../../insight/tuner.ts";
import { isSameMetric } from "../../../model/metric-names.ts";
import { reportError } from "../../../model/ports.ts";
import type { TuningRule, TuningView } from "../../../model/service/insight.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { SavedLists } from "../../data/state/saved-lists.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

export const TRIALS_KEPT = 20;

/** A value that is on trial, for a gateway that ends meanwhile. */
export interface OnTrial {
  readonly kept: KnobValue;
  readonly tried: KnobValue;
}

interface Run {
  readonly rule: TuningRule;
  readonly name: string;
  tuner?: Tuner | undefined;
  /** What was last written, or found. */
  value?: KnobValue;
  isWriting: boolean;
  state: string;
}

export class Tuning {
  readonly #host: GatewayHost;
  readonly #trials: SavedLists<TuningView["trials"][0]>;
  readonly #open: SavedLists<OnTrial>;
  readonly #runs: readonly Run[];

  constructor(
    host: GatewayHost,
    rules: readonly TuningRule[],
    lists: <Item>(prefix: string) => SavedLists<Item>,
  ) {
    this.#host = host;
    this.#trials = lists("trials");
    this.#open = lists("on-trial");
    this.#runs = rules.map((rule) => ({
      rule,
      name: `${rule.device}/${rule.setting}`,
      isWriting: false,
      state: "Waiting for readings.",
    }));
  }

  get views(): readonly TuningView[] {
    return this.#runs.map(({ rule, name, state }) => ({ ...rule, state, trials: this.#trials.get(name) }));
  }

  applied(applied: readonly Applied[]): void {
    if (this.#runs.length === 0) return;
    for (const one of applied)
      if (one.type === "readings" && !one.isBacklog)
        for (const run of this.#runs.filter(({ rule }) => rule.device === one.row.id)) {
          for (const { metric, value } of one.readings)
            if (isSameMetric(metric, run.rule.metric)) this.#measure(run, value);
          if (run.tuner?.isDone === false) break;
        }
  }

  /** A device that a trial has silenced sends no reading. */
  tick(): void {
    for (const run of this.#runs)
      if (run.tuner !== undefined && this.#host.ownership.serves(run.rule.device))
        this.#measure(run, Number.NaN);
  }

  #measure(run: Run, figure: number): void {
    const { queries, clock } = this.#host;
    const { device, setting, choices, better, readings } = run.rule;
    if (run.isWriting || queries.device(device) === undefined) return;
    const { desired, reported } = queries.shadow(device);
    const found = desired[setting] ?? reported[setting];
    const knob = knobOf(run.rule, found);
    if (knob === undefined) {
      const lacks =
        choices === undefined
          ? "not a number between min and max"
          : `not one of the choices ${JSON.stringify(choices)}`;
      Object.assign(run, {
        tuner: undefined,
        state: `Stopped: ${setting} is ${JSON.stringify(found) ?? "not set"}, ${lacks}.`,
      });
      return;
    }
    const { value } = knob;
    const [open] = this.#open.get(run.name);
    if (run.tuner === undefined && open?.tried === value) return this.#write(run, open.kept, open.kept);
    // Whoever sets it by hand begins anew from there.
    if (run.tuner === undefined || value !== run.value) {
      run.tuner = tuner({ knobs: [knob], better, samples: readings });
      run.value = value;
      if (open !== undefined) this.#open.set(run.name, []);
    }
    const isSafe = !queries
      .alerts()
      .some(({ clearedMs, devices }) => clearedMs === undefined && devices?.includes(device));
    // Not so where the trial's value could not be written.
    const isInForce = reported[setting] === value && value === run.tuner.values[setting];
    const trial = run.tuner.measure(isInForce ? figure : Number.NaN, isSafe);
    if (trial !== undefined)
      this.#trials.set(
        run.name,
        [{ ...trial, timeMs: clock.wallMs() }, ...this.#trials.get(run.name)].slice(0, TRIALS_KEPT),
      );
    const [wanted, kept] = [run.tuner.values[setting] ?? value, run.tuner.kept[setting] ?? value];
    run.state = tunerText(run.tuner, setting);
    if (wanted !== value) this.#write(run, wanted, kept);
  }

  #write(run: Run, value: KnobValue, kept: KnobValue): void {
    const { queries, monitor } = this.#host;
    const write = async (): Promise<void> => {
      if (value !== kept) this.#open.set(run.name, [{ kept, tried: value }]);
      await this.#open.save();
      await queries.setDesired(run.rule.device, { [run.rule.setting]: value }, { by: "the tuning" });
      run.value = value;
      if (value === kept) this.#open.set(run.name, []);
    };
    run.isWriting = true;
    void write()
      .catch((error: unknown) => reportError(monitor, "tuning", error))
      .finally(() => Object.assign(run, { isWriting: false }));
  }
}

export function tunerText({ isDone, values, kept }: Tuner, setting: string): string {
  const [wanted, best] = [values[setting], kept[setting]];
  if (isDone) return `Done: ${best}.`;
  return wanted === best ? `Measuring the current value ${best}.` : `Trying ${wanted} instead of ${best}.`;
}

/** Undefined for a value that the rule does not allow. */
export function knobOf(
  { setting: name, min = 0, max = 0, choices }: Omit<TuningRule, "device" | "better">,
  found: unknown,
): Knob | undefined {
  if (choices !== undefined) {
    const value = choices.find((choice) => choice === found);
    return value === undefined ? undefined : { name, value, choices };
  }
  if (typeof found !== "number" || found < min || found > max) return undefined;
  return { name, value: found, min, max, isWhole: [found, min, max].every(Number.isInteger) };
}
