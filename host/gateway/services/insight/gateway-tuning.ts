/**
 * Tunes the gateway's own settings for syncs to disk, one setting at a time. Each tick is a measurement. The
 * configuration is never written: a value on trial is only in memory, and a kept one is remembered together
 * with its rule and the configured value, so that a change of either brings the configured value back.
 */
import { type Knob, type Trial, type Tuner, tuner } from "../../../insight/tuner.ts";
import type { GatewayTuningRule, TuningView } from "../../../model/service/insight.ts";
import type { SavedLists } from "../../data/state/saved-lists.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { knobOf, TRIALS_KEPT, tunerText } from "./tuning.ts";

/** Fewer messages than this are added to those of the next tick. */
const MESSAGES_MIN = 10;
/** So many measurements in a row above `storeMsMax` undo the values that were kept. */
const SLOW_MAX = 3;
const STORE_MS_MAX = 1000;

interface Kept {
  readonly basis: string;
  readonly value: number;
}

interface Run {
  readonly rule: GatewayTuningRule;
  readonly set: (value: number) => void;
  readonly configured: number;
  tuner: Tuner | undefined;
  slowCount: number;
  state: string;
}

export class GatewayTuning {
  readonly #host: GatewayHost;
  readonly #trials: SavedLists<TuningView["trials"][0]>;
  readonly #kept: SavedLists<Kept>;
  readonly #runs: readonly Run[];
  #sums = { syncs: 0, messages: 0, waitedMs: 0 };

  constructor(
    host: GatewayHost,
    rules: readonly GatewayTuningRule[],
    lists: <Item>(prefix: string) => SavedLists<Item>,
  ) {
    const { appender, log, clock } = host;
    this.#host = host;
    this.#trials = lists("own-trials");
    this.#kept = lists("own-kept");
    this.#runs = rules.map((rule) => {
      const isDelay = rule.setting === "store.syncDelayMs";
      const configured = isDelay ? appender.syncs.delayMs : log.syncPauseMs;
      const set = (value: number): void => {
        if (isDelay) appender.syncs.delayMs = value;
        else log.syncPauseMs = value;
      };
      const run: Run = { rule, set, configured, tuner: undefined, slowCount: 0, state: "" };
      begin(
        run,
        this.#kept.get(rule.setting).find(({ basis }) => basis === basisOf(run))?.value ?? configured,
      );
      return run;
    });
    if (rules.length === 0) return;
    appender.onDurable((entries) => {
      const nowMs = clock.wallMs();
      this.#sums.syncs += 1;
      for (const { origin, body, wallMs } of entries) {
        if (origin !== undefined || body.type !== "message") continue;
        // A report can have the time of its readings, and not that of its arrival.
        if (body.message.kind === "shadow") continue;
        this.#sums.messages += 1;
        this.#sums.waitedMs += Math.max(0, nowMs - wallMs);
      }
    });
  }

  get views(): readonly TuningView[] {
    return this.#runs.map(({ rule, state }) => ({
      ...rule,
      device: "this gateway",
      better: "less",
      isOfGateway: true,
      state,
      trials: this.#trials.get(rule.setting),
    }));
  }

  tick(): void {
    if (this.#runs.length === 0) return;
    const { syncs, messages, waitedMs } = this.#sums;
    const count = messages < MESSAGES_MIN ? Number.NaN : messages;
    if (count > 0) this.#sums = { syncs: 0, messages: 0, waitedMs: 0 };
    const figures = { syncs: (1000 * syncs) / count, storeMs: waitedMs / count };
    const isSlow = ({ rule }: Run): boolean => figures.storeMs > (rule.storeMsMax ?? STORE_MS_MAX);
    const alert = this.#host.queries
      .alerts()
      .find(({ clearedMs, devices }) => clearedMs === undefined && !devices?.length);
    const slow = `messages took ${Math.round(figures.storeMs)} ms to reach the disk, which is above storeMsMax`;
    const problem = this.#runs.some(isSlow) ? slow : alert && `the alert ${alert.code} is open`;
    const current = this.#runs.find((run) => run.tuner?.isDone === false);
    if (current?.tuner !== undefined)
      this.#measure(current, current.tuner, figures[current.rule.metric], problem);
    for (const run of count > 0 ? this.#runs : []) {
      run.slowCount = isSlow(run) ? run.slowCount + 1 : 0;
      if (run.slowCount >= SLOW_MAX) this.#undo(run, slow);
    }
  }

  #measure(run: Run, tuning: Tuner, figure: number, problem: string | undefined): void {
    const { setting } = run.rule;
    const trial = tuning.measure(figure, problem === undefined);
    run.set(Number(tuning.values[setting]));
    run.state =
      problem === undefined || tuning.isDone ? tunerText(tuning, setting) : `Paused, because ${problem}.`;
    if (trial !== undefined)
      this.#note(
        run,
        problem === undefined ? trial : { ...trial, why: `The trial was stopped, because ${problem}.` },
      );
  }

  /** The load has changed since the value was kept. */
  #undo(run: Run, problem: string): void {
    const { configured, rule } = run;
    const kept = run.tuner?.kept[rule.setting] ?? configured;
    // Going back to a longer wait would only slow messages down further.
    if (Number(kept) <= configured) return;
    begin(run, configured);
    const why = `The configured value is back, because ${problem}.`;
    this.#note(run, { knob: rule.setting, from: configured, to: kept, isKept: false, why });
  }

  #note(run: Run, trial: Trial): void {
    const { knob, from, to, isKept, why } = trial;
    const { clock, logger } = this.#host;
    this.#trials.set(
      knob,
      [{ ...trial, timeMs: clock.wallMs() }, ...this.#trials.get(knob)].slice(0, TRIALS_KEPT),
    );
    this.#kept.set(knob, [{ basis: basisOf(run), value: Number(isKept ? to : from) }]);
    logger.info(`tuning has ${isKept ? "kept" : "undone"} the change of ${knob} from ${from} to ${to}`, {
      why,
    });
  }
}

function begin(run: Run, value: number): void {
  const { rule } = run;
  const knob: Knob | undefined = knobOf(rule, value);
  run.set(value);
  run.tuner = knob && tuner({ knobs: [knob], better: "less", samples: rule.readings });
  run.state = knob
    ? `Waiting, with the value ${value}.`
    : `Stopped: ${rule.setting} is ${value}, which the rule does not allow.`;
}

function basisOf({ rule, configured }: Run): string {
  return JSON.stringify([rule, configured]);
}
