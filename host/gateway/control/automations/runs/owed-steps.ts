/** Keeps track of the set-backs that one run owes. set-backs.ts says which steps those are. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Step } from "../../../../model/service/automations.ts";
import { isEqualAnswer } from "../../../../model/value-answers.ts";
import { isSameValue } from "../../../../model/value-words.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { nameInDeviceTerms, reportedIn, ruleValueInDeviceTerms } from "../../outputs/device-terms.ts";
import { splitVariables } from "../../shadows/variable-store.ts";
import { hasSameCondition, isConditional } from "./branches.ts";
import { plainEffectOf } from "./effects.ts";
import type { StepRecord } from "./records.ts";
import { isHarmlessAt, type JudgedSteps, runOnOf, setBacksOf } from "./set-backs.ts";
import { endsOf, startsOf } from "./timed-steps.ts";
import { setsOnlyVariables } from "./variable-steps.ts";

export class OwedSteps {
  readonly #host: GatewayHost;
  readonly #records: readonly StepRecord[];
  readonly #run: () => JudgedSteps;

  constructor(host: GatewayHost, records: readonly StepRecord[], run: () => JudgedSteps) {
    this.#host = host;
    this.#records = records;
    this.#run = run;
  }

  /** Marks the set-backs of a step that is about to begin. `fill` returns undefined for an unknown value. */
  add(start: StepRecord, fill: (template: Value) => Value | undefined): void {
    const records = this.#records;
    const at = records.indexOf(start);
    const run = this.#run();
    const set = { ...start.step.set, ...start.values };
    const steps = run.steps.with(at, { ...start.step, set });
    const isFormer = (device: string, state: string, value: Value): boolean =>
      this.#isPresent(device, state, fill(value));
    for (const end of setBacksOf({ ...run, steps }, at, isFormer).map((one) => records[one] as StepRecord)) {
      end.setsBack = true;
      if (isConditional(end.step) && hasSameCondition(records, start, end)) end.isOwed = true;
    }
  }

  /** Returns whether the run takes a step even if it is late, or the run has failed or was cancelled. */
  isAlways(one: StepRecord): boolean {
    if (one.step.always !== undefined) return one.step.always;
    if (one.setsBack) return this.lostBefore(one) === undefined;
    return this.isInRunOn(one) && isHarmlessAt(this.#run(), this.#records.indexOf(one));
  }

  /** Returns whether a set-back that can still come needs this step first. */
  isInRunOn(one: StepRecord): boolean {
    return this.#openEnds().some((end) => this.#runOnOf(end).includes(one) && !this.lostBefore(end));
  }

  /** Returns the step of a set-back's run-on that has ended without its effect. */
  lostBefore(end: StepRecord): StepRecord | undefined {
    return this.#runOnOf(end).find(({ state }) => state === "failed" || state === "skipped");
  }

  /** Returns whether an earlier step of the same run-on is still open. */
  isHeldBack(one: StepRecord): boolean {
    return this.#openEnds().some((end) => {
      const order = [...this.#runOnOf(end), end];
      return order.slice(0, Math.max(order.indexOf(one), 0)).some(({ endedMs }) => endedMs === undefined);
    });
  }

  /** Returns whether the arbiter has this step as the end of a timed decision, which comes without the run. */
  isTimed(end: StepRecord): boolean {
    const run = this.#run();
    const { device = run.device, set = {} } = end.step;
    const at = this.#records.indexOf(end);
    const hasEnds = startsOf(run, at).some((start) => endsOf(run, start).length > 0);
    return hasEnds && splitVariables(this.#host.row(device), set).variables === undefined;
  }

  /** Returns whether a set-back would be lost with the run. */
  get needsRun(): boolean {
    return this.#openEnds().some((end) => !this.isTimed(end));
  }

  #openEnds(): readonly StepRecord[] {
    return this.#records.filter(({ setsBack, endedMs }) => setsBack && endedMs === undefined);
  }

  #runOnOf(end: StepRecord): readonly StepRecord[] {
    if (!end.setsBack) return [];
    const run = this.#run();
    const isVariable = (step: Step): boolean => setsOnlyVariables(this.#host, step, run.device);
    return runOnOf(run, this.#records.indexOf(end), isVariable).map((at) => this.#records[at] as StepRecord);
  }

  #isPresent(device: string, name: string, given: Value | undefined): boolean {
    const row = this.#host.row(device);
    if (row === undefined || given === undefined) return false;
    const state = nameInDeviceTerms(row, name);
    const value = ruleValueInDeviceTerms(this.#host, row, state, given);
    const reported = reportedIn(row, state);
    // An expression may give true, which starts a load even if it ran before.
    if (reported === undefined || plainEffectOf(value) === "starts") return false;
    return isEqualAnswer(value, reported) || isSameValue(value, reported);
  }
}
