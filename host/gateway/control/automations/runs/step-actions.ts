/** Makes one attempt at a step of a run. run.ts decides when, and what follows from the result. */

import { crc32 } from "../../../../../protocols/crc.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { codeOf } from "../../../../model/ports.ts";
import type { NoteService } from "../../../../model/schemas/notes.ts";
import {
  type Action,
  type ActionResult,
  DEFAULTS,
  type Step,
  type StepDecision,
  type Values,
} from "../../../../model/service/automations.ts";
import type { CommandTicket } from "../../../../model/service/commands.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import { VIRTUAL_APP } from "../../expressions/sources.ts";
import type { ValueType } from "../../expressions/translation.ts";
import { isLock } from "../../outputs/device-terms.ts";
import { splitVariables, type VariableStore } from "../../shadows/variable-store.ts";
import { WEEK_SECONDS } from "../config.ts";
import { ACT, ATTEMPT_MS, TICKET } from "../operations.ts";
import { presentSeconds } from "../short-forms.ts";
import { filled, filledPayload, templatesIn } from "../templates.ts";
import { writerText } from "../wording.ts";
import { isAboutNotes, writeNotes } from "./note-steps.ts";
import { type Notice, noticeKeyOf, noticeOf, textOf } from "./notices.ts";
import {
  type IsSettled,
  isAboutRunners,
  type OtherRunner,
  stopRuns,
  withdrawEverywhere,
} from "./other-runners.ts";
import type { RunRecord, StepRecord } from "./records.ts";
import { endsOf, isWait, LEFT_OUT, type Steps, startsOf, statesEndedBy, switchesOff } from "./timed-steps.ts";
import { setsOnlyVariables } from "./variable-steps.ts";

export interface RunParts {
  readonly sources: Sources;
  readonly device: string;
  readonly isBrokerUp: () => boolean;
  readonly runners: () => Iterable<OtherRunner>;
  /** Resolves when the run is stored. Rejects with REPLACED. */
  readonly save: () => Promise<void>;
  /** The run is stored before it waits. */
  readonly changed: () => void;
  readonly problem: (what: string, cause: string) => void;
  readonly notify: (step: number, notice: Notice) => void;
  readonly wake: () => void;
}

/** A step with `always` is tried for this long. */
export const ALWAYS_MS = 86_400_000;
/** A device that does not confirm "off" holds up the next safe steps for this long. */
const OFF_ANSWER_MS = 1500;
export const NOTE_CHARS_MAX = 200;

export class StepActions {
  readonly #record: RunRecord;
  readonly #parts: RunParts;
  readonly #ageMs: () => number;
  /** The wait at whose start the ends of the earlier steps were last stated. */
  #timedAt: StepRecord | undefined;
  readonly #asked = new Map<StepRecord, IsSettled>();

  constructor(record: RunRecord, parts: RunParts, ageMs: () => number) {
    this.#record = record;
    this.#parts = parts;
    this.#ageMs = ageMs;
  }

  async perform(one: StepRecord): Promise<ActionResult | undefined> {
    const { set, command, args, publish, notify, always = false, device = this.#parts.device } = one.step;
    if (publish !== undefined) return void (await this.#publish(one, publish));
    if (isAboutNotes(one.step)) return void (await this.#writeNotes(one, device));
    if (notify !== undefined) {
      // A notice with a key stands, so a step with `always` must get to withdraw it.
      this.#record.hasActed ||= one.step.key !== undefined;
      const notice = noticeOf(one.step, (text) => this.#valueIfKnown(text));
      return void this.#parts.notify(this.#record.steps.indexOf(one) + 1, notice);
    }
    const isRepeated = one.state !== "pending";
    const { variables, others } = splitVariables(
      set && this.#parts.sources.host.row(device),
      set ?? args ?? {},
    );
    if (!isRepeated) {
      if (set && others) {
        if (
          device === DEFAULTS.virtualDevice &&
          (this.#parts.sources.host.row(device)?.app ?? VIRTUAL_APP) === VIRTUAL_APP
        )
          throw new TardigradeError("NOT_FOUND", `The site has no variable ${Object.keys(others)[0]}.`);
        this.#computeWaitsAfter(one);
      }
      one.values = this.#filled(others ?? {});
      if (command !== undefined) one.ticket = (await this.#call(TICKET, { device })) as CommandTicket;
      await this.#begin(one);
    }
    if (variables !== undefined && one.state === "begun") await this.#setVariables(one, device, variables);
    if (others === undefined) return undefined;
    const kind = command !== undefined ? "command" : one.state === "withdrawing" ? "withdraw" : "set";
    const action: Action = {
      device,
      kind,
      command,
      values: one.values ?? {},
      ticket: one.ticket,
      mayWait: always,
      isRepeated,
    };
    if (kind === "command") return this.#act(action);
    return this.#act({ ...action, decision: this.#decisionOf(one, isRepeated) }).catch((error: unknown) =>
      // A node of version 0.4.0 refuses the field.
      codeOf(error) === "REQUEST_INVALID" ? this.#act(action) : Promise.reject(error),
    );
  }

  /** Takes a step `withdraw` or `stop` at the first call. Returns whether it has had its whole effect. */
  askRunners(one: StepRecord): boolean {
    const { runners, device, sources } = this.#parts;
    const { withdraw } = one.step;
    const isSettled =
      this.#asked.get(one) ??
      (withdraw === undefined
        ? stopRuns(runners(), one.step, { limits: this.#record.limits, device }, () =>
            sources.host.clock.monotonicMs(),
          )
        : withdrawEverywhere(
            runners(),
            noticeKeyOf(withdraw, (text) => this.#valueIfKnown(text)),
          ));
    this.#asked.set(one, isSettled);
    return isSettled();
  }

  /** Returns the length of a wait, which is computed only once. Throws REQUEST_INVALID. */
  secondsOf(one: StepRecord): number {
    const { sources, device } = this.#parts;
    const { scope, limits } = this.#record;
    const given = one.step.waitSeconds ?? one.step.timeoutSeconds;
    if (typeof given === "number") return given;
    const seconds =
      one.seconds ??
      presentSeconds(given, sources, { ...scope, device, maxAgeSeconds: limits.maxAgeSeconds });
    if (seconds === undefined || seconds > WEEK_SECONDS)
      throw new TardigradeError(
        "REQUEST_INVALID",
        `The duration ${given} is ${seconds ? "longer than a week" : "unknown"}.`,
      );
    if (one.seconds === undefined) this.#parts.changed();
    one.seconds = seconds;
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
    if (this.#setsOnlyVariables(one)) return;
    const { device = this.#parts.device, set: values = {} } = one.step;
    this.#computeWaitsAfter(one);
    const ends = endsOf(this.steps, this.#record.steps.indexOf(one), from);
    await this.#act({ device, kind: "prolong", values, decision: { ...this.#decisionOf(one, true), ends } });
  }

  /** Each attempt computes the values again, and the owner applies a step once, so counters are exact. */
  async #setVariables(one: StepRecord, device: string, templates: Values): Promise<void> {
    const { host } = this.#parts.sources;
    const store = host.serviceOf("shadows") as VariableStore;
    const id = `${this.#record.startedMs.toString(36)}.${crc32(new TextEncoder().encode(this.#idOf(one))).toString(36)}`;
    const isApplied = (): boolean => host.row(device)?.variables?.steps.includes(id) === true;
    if (one.hasSetVariables || isApplied()) return;
    await store.inTurn(`steps of ${device}`, async () => {
      const read = Object.entries(host.row(device)?.reported.entries ?? {}).filter(
        ([name]) => templatesIn(templates[name]).length > 0,
      );
      await this.#act({
        device,
        kind: "variables",
        values: this.#filled(templates),
        step: { id, expected: Object.fromEntries(read) },
      });
      // The next step reads this node's row.
      await store.until(isApplied);
    });
    one.hasSetVariables = true;
    this.#parts.changed();
  }

  #setsOnlyVariables({ step }: StepRecord): boolean {
    return setsOnlyVariables(this.#parts.sources.host, step, this.#parts.device);
  }

  #idOf(one: StepRecord): string {
    const { limits, number, startedMs, steps } = this.#record;
    return `step ${limits.name}/${this.#parts.device} ${number}.${steps.indexOf(one)} ${startedMs.toString(36)}`;
  }

  async #act(action: Action): Promise<ActionResult> {
    return (await this.#call(ACT, { ...action })) as ActionResult;
  }

  get steps(): Steps {
    return {
      ...this.#record.limits,
      steps: this.#record.steps.map(decidedStep),
      device: this.#parts.device,
      isLock: (device, state) => isLock(this.#parts.sources.host, device, state),
    };
  }

  #decisionOf(one: StepRecord, isRepeated: boolean): StepDecision {
    const { limits, steps } = this.#record;
    const { device, sources } = this.#parts;
    const at = steps.indexOf(one);
    const dueForMs = this.#ageMs() - (one.dueMs ?? 0);
    const limitMs = one.step.always ? ALWAYS_MS : 1000 * (limits.lateSeconds ?? DEFAULTS.lateSeconds);
    // A device that goes ahead of another in its list must not reach its end while the run waits for that.
    const { list } = one.step;
    const isAhead =
      list !== undefined &&
      steps.slice(0, at).some(({ step, endedMs }) => step.list === list && endedMs === undefined);
    const aheadMs = isAhead ? 1000 * (limits.lateSeconds ?? DEFAULTS.lateSeconds) : 0;
    return {
      id: this.#idOf(one),
      by: writerText(limits, device),
      atMs: Math.max(Math.round(sources.host.clock.wallMs() - dueForMs), 0),
      leftMs: Math.max(Math.round(limitMs - dueForMs), ATTEMPT_MS),
      lasts: one.step.always
        ? "always"
        : (one.step.always ?? limits.lateSeconds) === undefined
          ? "if-off"
          : "never",
      ends: endsOf(this.steps, at).map((end) => ({ ...end, inMs: end.inMs + aheadMs })),
      isLast: this.steps.steps.slice(at + 1).every((step) => step.notify !== undefined || step === LEFT_OUT),
      setsBack: statesEndedBy(this.steps, at),
      ...(switchesOff(this.steps, one.step) && { answerMs: isRepeated ? 0 : OFF_ANSWER_MS }),
    };
  }

  /** The steps since an earlier `set` have taken less than their longest time, so its end comes sooner. */
  retime(wait: StepRecord, dueForMs: number): void {
    if (this.#timedAt === wait) return;
    this.#timedAt = wait;
    const from = this.#record.steps.indexOf(wait);
    for (const [at, one] of this.#record.steps.slice(0, from).entries()) {
      if (at === from - 1 && one.step.list === undefined) continue;
      const ends = endsOf(this.steps, at, from).map((end) => ({
        ...end,
        inMs: Math.max(Math.round(end.inMs - dueForMs), 0),
      }));
      if (ends.length === 0 || this.#setsOnlyVariables(one)) continue;
      const { device = this.#parts.device } = one.step;
      // If this is lost, the run still takes its last step in time, and the device keeps the later end.
      this.#act({
        device,
        kind: "retime",
        values: {},
        decision: { ...this.#decisionOf(one, true), ends },
      }).catch(() => undefined);
    }
  }

  async #publish(one: StepRecord, topic: string): Promise<void> {
    if (one.state === "begun")
      throw new TardigradeError(
        "COMMAND_OUTCOME_UNKNOWN",
        "Its node stopped, so the message may or may not have been published.",
      );
    if (!this.#parts.isBrokerUp())
      throw new TardigradeError("LINK_DOWN", "The MQTT broker cannot be reached.");
    const payload = filledPayload(one.step.payload ?? "", (text) => this.#valueOf(text));
    await this.#begin(one);
    this.#parts.sources.host.broker.publish(topic, payload, { qos: 1, retain: one.step.retain === true });
  }

  /** A note has the time at which its step was due, however long the attempts take. */
  async #writeNotes(one: StepRecord, device: string): Promise<void> {
    const { host } = this.#parts.sources;
    if (!host.time.isSet) throw new TardigradeError("CLOCK_DRIFT", "The gateway's clock is not set.");
    if (one.state === "pending") await this.#begin(one);
    await writeNotes(host.serviceOf("notes") as NoteService, one.step, {
      device,
      stepId: this.#idOf(one),
      by: `automation ${this.#record.limits.name}`,
      timeMs: Math.round(host.clock.wallMs() - this.#ageMs() + (one.dueMs ?? 0)),
      fill: (template, charsMax) => textOf(template, (text) => this.#valueIfKnown(text), charsMax),
    });
  }

  #begin(one: StepRecord): Promise<void> {
    one.state = "begun";
    this.#record.hasActed = true;
    return this.#parts.save();
  }

  #call(operation: typeof ACT | typeof TICKET, input: Readonly<Record<string, unknown>>): unknown {
    const by = `automation ${this.#record.limits.name}`;
    return this.#parts.sources.host.operations.run({ ...operation, feature: "automations" }, input, { by });
  }

  #filled(templates: Values): Values {
    return Object.fromEntries(
      Object.entries(templates).map(([name, one]) => [name, filled(one, (text) => this.#valueOf(text))]),
    );
  }

  #valueOf(text: string): Value {
    const value = this.#valueIfKnown(text);
    if (value === undefined)
      throw new TardigradeError("NOT_FOUND", `The value of ${text.trim()} is unknown.`);
    return value;
  }

  #valueIfKnown(text: string): Value | undefined {
    using formula = this.formulaOf(text, "any");
    const value = formula.live();
    return typeof value === "number" ? Number(value.toPrecision(12)) : value;
  }

  formulaOf(text: string, type: ValueType): Formula {
    const { sources, device, wake } = this.#parts;
    const onNews = (): void => void (formula.stepMs === 1 && wake());
    const formula: Formula = new Formula(sources, compile(text, type), {
      ...this.#record.scope,
      device,
      maxAgeSeconds: this.#record.limits.maxAgeSeconds,
      onNews,
    });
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
