/** Lists for `tardi doctor` the steps of automations that behave otherwise than in version 0.7.0. */
import type { Config } from "../../config/load.ts";
import {
  type EffectOf,
  isStandstill,
  plainEffectOf,
} from "../../gateway/control/automations/runs/effects.ts";
import { type JudgedSteps, setBacksOf } from "../../gateway/control/automations/runs/set-backs.ts";
import { endsOf, runsHoweverLate, switchesOff } from "../../gateway/control/automations/runs/timed-steps.ts";
import { spelledOut, withSingleTriggers } from "../../gateway/control/automations/short-forms.ts";
import { triggersOf } from "../../gateway/control/automations/triggers/settings.ts";
import { stepText } from "../../gateway/control/automations/wording.ts";
import { DEFAULTS, type Step } from "../../model/service/automations.ts";
import { type Finding, finding } from "../finding.ts";

/** The devices are not asked, so only its name makes a state a lock. */
const isLock = (_device: string, state: string): boolean => /(?<![bc])lock/i.test(state);
const effectOf: EffectOf = (device, state, value) =>
  plainEffectOf(value, isLock(device, state) ? !/unlock/i.test(state) : undefined);

export function findChangedSteps({
  automations = [],
  variables,
}: Pick<Config, "automations" | "variables">): readonly Finding[] {
  return automations.flatMap((written) => {
    const automation = spelledOut(written, variables);
    const { name, steps, device = "its device" } = automation;
    const run = { ...automation, device, effectOf, isLock };
    const isVariable = ({ device, set = {} }: Step): boolean =>
      device === DEFAULTS.virtualDevice ||
      Object.keys(set).some((key) => variables?.some(({ name }) => name === key));
    const mayBeLate = triggersOf(withSingleTriggers(written)).some(
      (one) => one.at ?? one.everyMinutes ?? one.when,
    );
    const waiting = steps.find(
      (step, at) =>
        step.set &&
        isVariable(step) &&
        !switchesOff(run, step) &&
        steps.slice(0, at).some((one) => switchesOff(run, one) && !isVariable(one)),
    );
    const changes = [
      ...new Set(changesIn(run)),
      ...(mayBeLate && runsHoweverLate(run)
        ? ["it switches off however late it is, unless you give it lateSeconds"]
        : []),
      ...(waiting
        ? [
            `"${stepText(waiting, device)}" waits for the earlier off to be confirmed, if a rule reads that variable`,
          ]
        : []),
    ];
    return changes.map((text) => finding(`automation ${name}`, "ok", `unlike in 0.7.0, ${text}`));
  });
}

function* changesIn(run: JudgedSteps): Generator<string> {
  const { steps, device } = run;
  const quoted = (at: number): string => `"${stepText(steps[at] ?? {}, device)}"`;
  const endsIf = (isFormer: boolean): ReadonlySet<number> =>
    new Set([...steps.keys()].flatMap((at) => setBacksOf(run, at, () => isFormer)));
  const [sure, possible] = [endsIf(false), endsIf(true)];
  for (const at of possible)
    yield `${quoted(at)} counts as always${sure.has(at) ? "" : " if it restores the former value"}, unless you give it always: false`;
  for (const [at, { set = {} }] of steps.entries())
    for (const { state, value, isAlways } of endsOf(run, at))
      if (!isAlways && isStandstill(set[state] ?? true) && plainEffectOf(value) === "adjusts")
        yield `${state} does not return to ${value} after a failed run, unless that step has always: true`;
  const first = steps.findIndex(({ always }) => always);
  const late = steps.findIndex(({ always, set = {}, command, publish }, at) => {
    const starts = Object.values(set).some((value) => plainEffectOf(value) !== "stops");
    return first >= 0 && at > first && !always && !possible.has(at) && (starts || (command ?? publish));
  });
  if (late >= 0) yield `${quoted(late)} is skipped if an earlier step with always was late`;
}
