/**
 * No run starts in a site that cannot store it, as without a majority, or on a value that is in doubt. But switching
 * off twice does no harm, so a node then takes the first steps of an automation by itself, if they only switch off.
 */

import { decide, isOff } from "../../../../model/arbiter/arbiter.ts";
import type { Automation, Start, Step } from "../../../../model/service/automations.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import { TICK_MS, type Watcher } from "../../expressions/watchers.ts";
import type { OffWithoutRun } from "../../outputs/device-reconciler.ts";
import { inDeviceTerms, isLock } from "../../outputs/device-terms.ts";
import { splitVariables } from "../../shadows/variable-store.ts";
import { HeldFor } from "../../site-time.ts";
import { DAY_SECONDS } from "../config.ts";
import { decideBranches, isConditional } from "../runs/branches.ts";
import { isAboutNotes } from "../runs/note-steps.ts";
import type { StepRecord } from "../runs/records.ts";
import { endsOf, isWait, LEFT_OUT, type Steps, switchesOff } from "../runs/timed-steps.ts";
import { presentSeconds } from "../short-forms.ts";
import { areHarmless } from "../triggers/harmless-steps.ts";
import { scopeOf } from "../triggers/settings.ts";
import { writerText } from "../wording.ts";
import type { ConditionParts } from "./holder.ts";

/** A node takes some time to find that no run can start, so a trigger from so long before counts too. */
const NOTICE_MS = 60_000;

/** Leaves out an "off" that a later step is meant to undo, and the steps whose branch is not taken. */
function cutOffStepsOf(
  host: GatewayHost,
  automation: Automation,
  device: string,
  evaluate: (expression: string) => unknown,
): readonly Step[] {
  const records = automation.steps.map((step): StepRecord => ({ step, state: "pending" }));
  const own: Omit<Steps, "steps"> = { device, isLock: (id, state) => isLock(host, id, state) };
  const steps = records.map(({ step }) => withoutVariables(host, step, device));
  const offs: number[] = [];
  for (const [at, step] of steps.entries()) {
    decideBranches(records, at, evaluate);
    const { verdict } = records[at] as StepRecord;
    if (verdict === false || step === LEFT_OUT || (step.notify ?? step.publish) !== undefined) continue;
    if (!switchesOff(own, step)) break;
    if (verdict === true) offs.push(at);
  }
  // The later branches stay undecided, because a run would find other values when it reaches them.
  const run = { ...own, steps: steps.map((step, at) => (records[at]?.verdict === false ? LEFT_OUT : step)) };
  return steps.filter((_step, at) => offs.includes(at) && endsOf(run, at).length === 0);
}

function withoutVariables(host: GatewayHost, step: Step, device: string): Step {
  if (step.set === undefined) return isAboutNotes(step) ? LEFT_OUT : step;
  const { others } = splitVariables(host.row(step.device ?? device), step.set);
  return others ? { ...step, set: others } : LEFT_OUT;
}

/** Returns whether an "off" comes before the first wait that every run takes. Otherwise no CutOff is needed. */
export function mayCutOff({ steps }: Automation): boolean {
  const wait = steps.findIndex((step) => isWait(step) && !isConditional(step));
  return steps.slice(0, wait < 0 ? undefined : wait).some(({ set = {} }) => Object.values(set).some(isOff));
}

export class CutOff implements Watcher {
  readonly formulas: readonly Formula[];
  readonly #automation: Automation;
  readonly #device: string;
  readonly #watched: string;
  readonly #parts: ConditionParts;
  /** The formulas of `onlyIf` and of each `if`, by their expressions. */
  readonly #conditions: ReadonlyMap<string, Formula>;
  readonly #held: HeldFor;
  /** As for the trigger itself, a condition counts only after it has been false. */
  #isArmed = false;
  /** When the trigger has fired, by the monotonic clock. */
  #firedMs = Number.NEGATIVE_INFINITY;
  #lastOff: OffWithoutRun | undefined;

  constructor(automation: Automation, start: Start, device: string, parts: ConditionParts) {
    const { sources } = parts;
    const { onlyIf = "true", steps, maxAgeSeconds } = automation;
    const { when = "", device: watched = device, forSeconds } = start;
    const options = { ...scopeOf(start, watched), maxAgeSeconds, onNews: () => sources.watchers.wake(this) };
    const open = (text: string, id: string): Formula =>
      new Formula(sources, compile(text, "truth"), { ...options, device: id });
    const seconds = () => presentSeconds(forSeconds, sources, { device: watched, maxAgeSeconds });
    const texts = new Set([onlyIf, ...steps.flatMap((step) => step.if ?? [])]);
    this.#conditions = new Map([...texts].map((text) => [text, open(text, device)]));
    this.formulas = [open(when, watched), ...this.#conditions.values()];
    this.#held = new HeldFor(sources.time, () => 1000 * (seconds() ?? DAY_SECONDS));
    this.#automation = automation;
    this.#device = device;
    this.#watched = watched;
    this.#parts = parts;
  }

  look(): number | undefined {
    const { reconciler } = this.#parts;
    const [when, onlyIf] = this.formulas as readonly [Formula, Formula];
    const nowMs = reconciler.host.clock.monotonicMs();
    const value = when.present();
    const isInDoubt =
      when.doubted.length > 0 && when.live() !== value && !areHarmless(this.#automation.steps);
    const hasNoRuns = isInDoubt || reconciler.isCutOff || reconciler.book.reserve.isInUse;
    if (hasNoRuns && this.#lastOff !== undefined && nowMs < this.#lastOff.untilMs)
      this.#lastOff.untilMs = nowMs + NOTICE_MS;
    const leftMs = this.#held.leftMs(value === true && this.#isArmed);
    this.#isArmed = value === false || (this.#isArmed && leftMs > 0);
    if (leftMs <= 0 && this.#lastOff !== undefined) this.#lastOff.untilMs = 0;
    if (leftMs <= 0 && this.#mayFire() && onlyIf.present() === true) this.#firedMs = nowMs + leftMs;
    if (hasNoRuns && nowMs - this.#firedMs <= NOTICE_MS + TICK_MS) this.#switchOff(nowMs - this.#firedMs);
    return leftMs > 0 ? leftMs : undefined;
  }

  #mayFire(): boolean {
    const { sources, isPaused } = this.#parts;
    const isOutOfService = [this.#device, this.#watched].some((id) => sources.host.row(id)?.isOutOfService);
    return !isOutOfService && !isPaused(this.#automation.name);
  }

  #switchOff(agoMs: number): void {
    const { reconciler } = this.#parts;
    const { host } = reconciler;
    const by = writerText(this.#automation, this.#device);
    const atMs = Math.floor(host.clock.wallMs() - agoMs);
    const decision = { id: by, by, rank: "ordinary", source: "automation", atMs } as const;
    const evaluate = (text: string): unknown => this.#conditions.get(text)?.present();
    this.#lastOff = { atMs, untilMs: host.clock.monotonicMs() + NOTICE_MS };
    this.#firedMs = Number.NEGATIVE_INFINITY;
    for (const step of cutOffStepsOf(host, this.#automation, this.#device, evaluate)) {
      const { device: id = this.#device, set = {} } = step;
      if (host.row(id) === undefined || reconciler.roleFor(id) === "none") continue;
      const device = reconciler.open(id);
      for (const [state, value] of Object.entries(inDeviceTerms(host, device.row, set))) {
        device.offsWithoutRun.set(`${by} ${state}`, this.#lastOff);
        device.change(state, (output, nowMs) => decide(output, { ...decision, value }, nowMs));
      }
      device.passSoon();
    }
  }
}
