/** Makes one attempt at a step of a run. run.ts decides when, and what follows from the result. */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { readsOf } from "../../../../model/alerts/records.ts";
import type { NoteService } from "../../../../model/schemas/notes.ts";
import {
  type Action,
  type ActionResult,
  DEFAULTS,
  type End,
  type Step,
  type StepDecision,
  type Values,
} from "../../../../model/service/automations.ts";
import type { CommandTicket } from "../../../../model/service/commands.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula, type FormulaOptions } from "../../expressions/formula.ts";
import { type Sources, VIRTUAL_APP } from "../../expressions/sources.ts";
import type { ValueType } from "../../expressions/translation.ts";
import { isLock } from "../../outputs/device-terms.ts";
import { mustNameUnits } from "../../outputs/unit-refusals.ts";
import { splitVariables, type VariableStore } from "../../shadows/variable-store.ts";
import { WEEK_SECONDS } from "../config.ts";
import { ACT, ATTEMPT_MS, TICKET } from "../operations.ts";
import { lateMsOf, presentSeconds } from "../short-forms.ts";
import { filled, filledPayload, templatesIn } from "../templates.ts";
import { areHarmless } from "../triggers/harmless-steps.ts";
import { writerText } from "../wording.ts";
import { devicesOfNotice } from "./devices-named.ts";
import { effectsAt } from "./effects.ts";
import { digestOf, isAboutNotes, writeNotes } from "./note-steps.ts";
import { addNotice, noticeKeyOf, noticeOf, textOf } from "./notices.ts";
import {
  type IsSettled,
  isAboutRunners,
  type OtherRunner,
  stopRuns,
  withdrawEverywhere,
} from "./other-runners.ts";
import { OwedSteps } from "./owed-steps.ts";
import type { RunRecord, StepRecord } from "./records.ts";
import type { JudgedSteps } from "./set-backs.ts";
import { endsOf, isWait, LEFT_OUT, startsOf, statesEndedBy, switchesOff } from "./timed-steps.ts";
import { setsOnlyVariables } from "./variable-steps.ts";

/** What a run needs of its runner (runner.ts). */
export interface RunParts extends OtherRunner {
  readonly sources: Sources;
  readonly shared: { readonly isBrokerUp: () => boolean; readonly runners: ReadonlyMap<string, OtherRunner> };
  /** Resolves when the run is stored. Rejects with REPLACED. */
  save(): Promise<void>;
  problem(what: string, cause: string): void;
  wake(): void;
}

/** A step with `always` is tried for this long. */
export const ALWAYS_MS = 86_400_000;
/** A device that does not confirm "off" holds up the next safe steps for this long. */
const OFF_ANSWER_MS = 1500;

export class StepActions {
  readonly owed: OwedSteps;
  readonly #record: RunRecord;
  readonly #runner: RunParts;
  readonly #host: GatewayHost;
  readonly #ageMs: () => number;
  /** The wait at whose start the ends of the earlier steps were last stated. */
  #timedAt: StepRecord | undefined;
  readonly #asked = new Map<StepRecord, IsSettled>();

  constructor(record: RunRecord, runner: RunParts, ageMs: () => number) {
    this.#record = record;
    this.#runner = runner;
    this.#host = runner.sources.host;
    this.#ageMs = ageMs;
    this.owed = new OwedSteps(this.#host, record.steps, () => this.steps);
  }

  async perform(one: StepRecord): Promise<ActionResult | undefined> {
    const { set, command, args, publish, notify, device = this.#runner.device } = one.step;
    if (publish !== undefined) return void (await this.#publish(one, publish));
    if (isAboutNotes(one.step)) return void (await this.#writeNotes(one, device));
    if (notify !== undefined) return void this.#notify(one);
    const isRepeated = one.state !== "pending";
    const row = this.#host.row(device);
    const { variables, others } = splitVariables(set && row, set ?? args ?? {});
    if (!isRepeated) {
      if (set && others) {
        if (device === DEFAULTS.virtualDevice && (row?.app ?? VIRTUAL_APP) === VIRTUAL_APP)
          throw new TardigradeError("NOT_FOUND", `The site has no variable ${Object.keys(others)[0]}.`);
        this.#computeWaitsAfter(one);
      }
      one.values = this.#filled(others ?? {});
      if (set && row) mustNameUnits(row, set, one.values);
      if (set) this.owed.add(one, this.#filledIfKnown);
      if (command !== undefined) one.ticket = (await this.#call(TICKET, { device })) as CommandTicket;
      await this.#begin(one);
    }
    if (variables !== undefined && one.state === "begun") await this.#setVariables(one, device, variables);
    if (others === undefined) return undefined;
    const kind = command !== undefined ? "command" : one.state === "withdrawing" ? "withdraw" : "set";
    const { values = {}, ticket } = one;
    const action: Action = { device, kind, command, values, ticket };
    if (kind === "command") return this.#act(action);
    return this.#act({ ...action, decision: this.#decisionOf(one, isRepeated) });
  }

  /** Takes a step `withdraw` or `stop` at the first call. Returns whether it has had its whole effect. */
  askRunners(one: StepRecord): boolean {
    const { withdraw } = one.step;
    const runners = this.#runner.shared.runners.values();
    const by = { limits: this.#record.limits, device: this.#runner.device };
    const isSettled =
      this.#asked.get(one) ??
      (withdraw === undefined
        ? stopRuns(runners, one.step, by, () => this.#host.clock.monotonicMs())
        : withdrawEverywhere(runners, noticeKeyOf(withdraw, this.#valueIfKnown)));
    this.#asked.set(one, isSettled);
    return isSettled();
  }

  /** Returns the length of a wait, which is computed only once. Throws REQUEST_INVALID. */
  secondsOf(one: StepRecord): number {
    const given = one.step.waitSeconds ?? one.step.timeoutSeconds;
    if (typeof given === "number") return given;
    if (one.seconds !== undefined) return one.seconds;
    const seconds = presentSeconds(given, this.#runner.sources, this.#options);
    if (seconds === undefined || seconds > WEEK_SECONDS) {
      const flaw = seconds ? "longer than a week" : "unknown";
      throw new TardigradeError("REQUEST_INVALID", `The duration ${given} is ${flaw}.`);
    }
    one.seconds = seconds;
    this.#runner.touch();
    return seconds;
  }

  /** Nothing is switched on for an unknown time, so the waits up to a step's end are computed first. */
  #computeWaitsAfter(one: StepRecord): void {
    const { steps } = this.#record;
    if (steps.every(({ step }) => typeof (step.waitSeconds ?? step.timeoutSeconds) !== "string")) return;
    const run = this.steps;
    const at = steps.indexOf(one);
    const end = steps.findLastIndex((_other, later) => startsOf(run, later).includes(at));
    for (const wait of steps.slice(at, end + 1)) if (isWait(decidedStep(wait))) this.secondsOf(wait);
  }

  /** States the ends of a step again, because the branch of the step at `from` has been decided. */
  async prolong(one: StepRecord, from: number): Promise<void> {
    if (setsOnlyVariables(this.#host, one.step, this.#runner.device)) return;
    this.#computeWaitsAfter(one);
    await this.#restate("prolong", one, endsOf(this.steps, this.#record.steps.indexOf(one), from));
  }

  /** The steps since an earlier `set` have taken less than their longest time, so its end comes sooner. */
  retime(wait: StepRecord, dueForMs: number): void {
    if (this.#timedAt === wait) return;
    this.#timedAt = wait;
    const from = this.#record.steps.indexOf(wait);
    const sooner = (end: End): End => ({ ...end, inMs: Math.max(Math.round(end.inMs - dueForMs), 0) });
    for (const [at, one] of this.#record.steps.slice(0, from).entries()) {
      if (at === from - 1 && one.step.list === undefined) continue;
      const ends = endsOf(this.steps, at, from).map(sooner);
      if (ends.length === 0 || setsOnlyVariables(this.#host, one.step, this.#runner.device)) continue;
      // If this is lost, the run still takes its last step in time, and the device keeps the later end.
      this.#restate("retime", one, ends).catch(ignoring(OUTAGES, DISK_FAILURES, "COMMAND_TIMEOUT"));
    }
  }

  #restate(kind: "prolong" | "retime", one: StepRecord, ends: readonly End[]): Promise<ActionResult> {
    const { device = this.#runner.device, set = {} } = one.step;
    const values = kind === "prolong" ? set : {};
    return this.#act({ device, kind, values, decision: { ...this.#decisionOf(one, true), ends } });
  }

  /** Each attempt computes the values again, and the owner applies a step once, so counters are exact. */
  async #setVariables(one: StepRecord, device: string, templates: Values): Promise<void> {
    const host = this.#host;
    const store = host.serviceOf("shadows") as VariableStore;
    const id = `${this.#record.startedMs.toString(36)}.${digestOf(this.#idOf(one))}`;
    const isApplied = (): boolean => host.row(device)?.variables?.steps.includes(id) === true;
    if (one.hasSetVariables || isApplied()) return;
    await store.turns.run(`steps of ${device}`, async () => {
      const read = Object.entries(host.row(device)?.reported.entries ?? {}).filter(
        ([name]) => templatesIn(templates[name]).length > 0,
      );
      const step = { id, expected: Object.fromEntries(read) };
      await this.#act({ device, kind: "variables", values: this.#filled(templates), step });
      // The next step reads this node's row.
      await store.until(isApplied);
    });
    one.hasSetVariables = true;
    this.#runner.touch();
  }

  #idOf(one: StepRecord): string {
    const { limits, number, startedMs, steps } = this.#record;
    return `step ${limits.name}/${this.#runner.device} ${number}.${steps.indexOf(one)} ${startedMs.toString(36)}`;
  }

  async #act(action: Action): Promise<ActionResult> {
    return (await this.#call(ACT, { ...action })) as ActionResult;
  }

  get steps(): JudgedSteps {
    return {
      ...this.#record.limits,
      steps: this.#record.steps.map(decidedStep),
      device: this.#runner.device,
      isLock: (device, state) => isLock(this.#host, device, state),
      effectOf: effectsAt(this.#host),
    };
  }

  #decisionOf(one: StepRecord, isRepeated: boolean): StepDecision {
    const { limits, steps } = this.#record;
    const { list, always = this.owed.isAlways(one) || undefined } = one.step;
    const run = this.steps;
    const at = steps.indexOf(one);
    const dueForMs = this.#ageMs() - (one.dueMs ?? 0);
    // A device that goes ahead of another in its list must not reach its end while the run waits for that.
    const isAwaited = ({ step, endedMs }: StepRecord): boolean => step.list === list && endedMs === undefined;
    const aheadMs = list !== undefined && steps.slice(0, at).some(isAwaited) ? lateMsOf(limits) : 0;
    return {
      id: this.#idOf(one),
      by: writerText(limits, run.device),
      atMs: Math.max(Math.round(this.#host.clock.wallMs() - dueForMs), 0),
      leftMs: Math.max(Math.round((always ? ALWAYS_MS : lateMsOf(limits)) - dueForMs), ATTEMPT_MS),
      lasts: always ? "always" : (always ?? limits.lateSeconds) === undefined ? "if-off" : "never",
      ends: endsOf(run, at).map((end) => ({ ...end, inMs: end.inMs + aheadMs })),
      isLast: run.steps.slice(at + 1).every((step) => step.notify !== undefined || step === LEFT_OUT),
      setsBack: statesEndedBy(run, at),
      ...(switchesOff(run, one.step) && { answerMs: isRepeated ? 0 : OFF_ANSWER_MS }),
    };
  }

  #notify(one: StepRecord): void {
    // A notice with a key stands, so a step with `always` must get to withdraw it.
    this.#record.hasActed ||= one.step.key !== undefined;
    const number = this.#record.steps.indexOf(one) + 1;
    const { sources, device } = this.#runner;
    const reads = readsOf(devicesOfNotice(sources, one.step, this.#record.limits, device), [device]);
    const notice = { ...noticeOf(one.step, this.#valueIfKnown), reads };
    if (!addNotice(this.#runner.record.alerts, number, notice, this.#host.clock.wallMs()))
      this.#runner.problem("a notice was dropped", "Its notices came faster than they could be stored.");
  }

  async #publish(one: StepRecord, topic: string): Promise<void> {
    if (one.state === "begun")
      throw new TardigradeError(
        "COMMAND_OUTCOME_UNKNOWN",
        "Its node stopped, so the message may or may not have been published.",
      );
    if (!this.#runner.shared.isBrokerUp())
      throw new TardigradeError("LINK_DOWN", "The MQTT broker cannot be reached.");
    const payload = filledPayload(one.step.payload ?? "", this.#valueOf);
    await this.#begin(one);
    this.#host.broker.publish(topic, payload, { qos: 1, retain: one.step.retain === true });
  }

  /** A note has the time at which its step was due, however long the attempts take. */
  async #writeNotes(one: StepRecord, device: string): Promise<void> {
    const host = this.#host;
    if (!host.time.isSet) throw new TardigradeError("CLOCK_DRIFT", "The gateway's clock is not set.");
    if (one.state === "pending") await this.#begin(one);
    await writeNotes(host.serviceOf("notes") as NoteService, one.step, {
      device,
      stepId: this.#idOf(one),
      by: `automation ${this.#record.limits.name}`,
      timeMs: Math.round(host.clock.wallMs() - this.#ageMs() + (one.dueMs ?? 0)),
      fill: (template, charsMax) => textOf(template, this.#valueIfKnown, charsMax),
    });
  }

  #begin(one: StepRecord): Promise<void> {
    one.state = "begun";
    this.#record.hasActed = true;
    return this.#runner.save();
  }

  #call(operation: typeof ACT | typeof TICKET, input: Readonly<Record<string, unknown>>): unknown {
    const by = `automation ${this.#record.limits.name}`;
    return this.#host.operations.run({ ...operation, feature: "automations" }, input, { by });
  }

  #filled(templates: Values): Values {
    return Object.fromEntries(
      Object.entries(templates).map(([name, one]) => [name, filled(one, this.#valueOf)]),
    );
  }

  readonly #filledIfKnown = (template: Value): Value | undefined =>
    templatesIn(template).every((text) => this.#valueIfKnown(text) !== undefined)
      ? filled(template, this.#valueOf)
      : undefined;

  readonly #valueOf = (text: string): Value => {
    const value = this.#valueIfKnown(text);
    if (value !== undefined) return value;
    throw new TardigradeError("NOT_FOUND", `The value of ${text.trim()} is unknown.`);
  };

  readonly #valueIfKnown = (text: string): Value | undefined => {
    using formula = this.formulaOf(text, "any");
    const value = formula.live();
    return typeof value === "number" ? Number(value.toPrecision(12)) : value;
  };

  get #options(): FormulaOptions {
    const { scope, limits, steps } = this.#record;
    const takesDoubt = areHarmless(steps.map(({ step }) => step));
    return { ...scope, device: this.#runner.device, maxAgeSeconds: limits.maxAgeSeconds, takesDoubt };
  }

  formulaOf(text: string, type: ValueType): Formula {
    const onNews = (): void => void (formula.stepMs === 1 && this.#runner.wake());
    const formula = new Formula(this.#runner.sources, compile(text, type), { ...this.#options, onNews });
    return formula;
  }
}

/** Returns the step without its condition and with its computed duration, as far as those are decided. */
function decidedStep({ step, verdict, isOwed, seconds }: StepRecord): Step {
  // It sets no state and takes next to no time, so it must not put off the end of a timed decision.
  if (isAboutRunners(step) || isAboutNotes(step)) return LEFT_OUT;
  if ((verdict ?? isOwed ?? seconds) === undefined) return step;
  const { if: _if, else: _else, ...taken } = step;
  const isTaken = isOwed || verdict === true;
  if (!isTaken && verdict !== undefined) return LEFT_OUT;
  const key = step.waitUntil === undefined ? "waitSeconds" : "timeoutSeconds";
  return { ...(isTaken ? taken : step), ...(seconds !== undefined && { [key]: seconds }) };
}
