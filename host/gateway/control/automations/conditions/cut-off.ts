/**
 * No run starts in a site that cannot store it, as without a majority. But switching off twice does no harm, so a node
 * then takes the first steps of an automation by itself, if they only switch something off.
 */

import { decide, isOff } from "../../../../model/arbiter/arbiter.ts";
import type { Automation, Start, Step, Variable } from "../../../../model/service/automations.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { TICK_MS, type Watcher } from "../../expressions/watchers.ts";
import type { OffWithoutRun } from "../../outputs/device-reconciler.ts";
import { inDeviceTerms, isLock } from "../../outputs/device-terms.ts";
import { splitVariables } from "../../shadows/variable-store.ts";
import { HeldFor } from "../../site-time.ts";
import { DAY_SECONDS } from "../config.ts";
import { decideBranches, isConditional } from "../runs/branches.ts";
import { isAboutNotes } from "../runs/note-steps.ts";
import type { StepRecord } from "../runs/records.ts";
import { endsOf, LEFT_OUT, type Steps, switchesOff } from "../runs/timed-steps.ts";
import { presentSeconds } from "../short-forms.ts";
import { scopeOf } from "../triggers/settings.ts";
import { writerText } from "../wording.ts";
import type { ConditionParts } from "./holder.ts";

/** A node takes some time to find that no run can start, so a trigger from so long before counts too. */
const NOTICE_MS = 60_000;

/** Leaves out an "off" that a later step is meant to undo, and the steps whose branch is not taken. */
function cutOffStepsOf(
  host: GatewayHost,
  automation: Automation,
  device = "",
  evaluate: (expression: string) => unknown = () => undefined,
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

/** Which branches are taken, and which names are variables of a device, is known only at the trigger. */
export function mayCutOff(
  host: GatewayHost,
  automation: Automation,
  variables: readonly Variable[] = [],
): boolean {
  const { steps, device = "" } = automation;
  const values = steps.flatMap((step) => Object.entries(step.set ?? {}));
  const keys = new Set(values.map(([name]) => keyOfName(name)));
  return steps.some(isConditional) || variables.some(({ name }) => keys.has(keyOfName(name)))
    ? values.some(([, value]) => isOff(value))
    : cutOffStepsOf(host, automation, device).length > 0;
}

export class CutOff implements Watcher {
  readonly formulas: readonly Formula[];
  readonly #automation: Automation;
  readonly #device: string;
  readonly #parts: ConditionParts;
  readonly #isPaused: () => boolean;
  /** The formulas of `onlyIf` and of each `if`, by their expressions. */
  readonly #conditions: ReadonlyMap<string, Formula>;
  readonly #held: HeldFor;
  /** As for the trigger itself, a condition counts only after it has been false. */
  #isArmed = false;
  /** When the trigger has fired, by the monotonic clock. */
  #firedMs = Number.NEGATIVE_INFINITY;
  #lastOff: OffWithoutRun | undefined;

  constructor(
    automation: Automation,
    start: Start,
    device: string,
    parts: ConditionParts,
    isPaused: () => boolean,
  ) {
    const { onlyIf = "true", steps, maxAgeSeconds } = automation;
    const { when = "", device: watched = device, forSeconds } = start;
    const options = {
      ...scopeOf(start, watched),
      device,
      maxAgeSeconds,
      onNews: () => parts.sources.watchers.wake(this),
    };
    const open = (text: string, id = device): Formula =>
      new Formula(parts.sources, compile(text, "truth"), { ...options, device: id });
    const texts = new Set([onlyIf, ...steps.flatMap((step) => step.if ?? [])]);
    this.#conditions = new Map([...texts].map((text) => [text, open(text)]));
    this.formulas = [open(when, watched), ...this.#conditions.values()];
    this.#held = new HeldFor(
      parts.sources.time,
      () =>
        1000 * (presentSeconds(forSeconds, parts.sources, { device: watched, maxAgeSeconds }) ?? DAY_SECONDS),
    );
    this.#automation = automation;
    this.#device = device;
    this.#parts = parts;
    this.#isPaused = isPaused;
  }

  look(): number | undefined {
    const { reconciler } = this.#parts;
    const [when, onlyIf] = this.formulas as readonly [Formula, Formula];
    const nowMs = reconciler.host.clock.monotonicMs();
    const value = when.live();
    const hasNoRuns = reconciler.isCutOff || reconciler.book.reserve.isInUse;
    if (hasNoRuns && this.#lastOff !== undefined && nowMs < this.#lastOff.untilMs)
      this.#lastOff.untilMs = nowMs + NOTICE_MS;
    const leftMs = this.#held.leftMs(value === true && this.#isArmed);
    this.#isArmed = value === false || (this.#isArmed && leftMs > 0);
    if (leftMs <= 0 && this.#lastOff !== undefined) this.#lastOff.untilMs = 0;
    if (leftMs <= 0 && !this.#isPaused() && onlyIf.live() === true) this.#firedMs = nowMs + leftMs;
    if (hasNoRuns && nowMs - this.#firedMs <= NOTICE_MS + TICK_MS) this.#switchOff(nowMs - this.#firedMs);
    return leftMs > 0 ? leftMs : undefined;
  }

  #switchOff(agoMs: number): void {
    const { reconciler } = this.#parts;
    const { clock } = reconciler.host;
    const by = writerText(this.#automation, this.#device);
    const off = { atMs: Math.floor(clock.wallMs() - agoMs), untilMs: clock.monotonicMs() + NOTICE_MS };
    this.#lastOff = off;
    this.#firedMs = Number.NEGATIVE_INFINITY;
    for (const { device: id = this.#device, set = {} } of cutOffStepsOf(
      reconciler.host,
      this.#automation,
      this.#device,
      (text) => this.#conditions.get(text)?.live(),
    )) {
      if (reconciler.host.row(id) === undefined || reconciler.roleFor(id) === "none") continue;
      const device = reconciler.open(id);
      for (const [state, value] of Object.entries(inDeviceTerms(reconciler.host, device.row, set))) {
        device.offsWithoutRun.set(`${by} ${state}`, off);
        device.change(state, (output, nowMs) =>
          decide(
            output,
            { id: by, by, value, rank: "ordinary", source: "automation", atMs: off.atMs },
            nowMs,
          ),
        );
      }
      device.passSoon();
    }
  }
}
