/** Reads the short forms in an automation's settings: lists of devices, `site.NAME`, and durations. */

import { secondsOf } from "../../../core/durations.ts";
import { hasSelector } from "../../../model/alerts/match.ts";
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import {
  type Automation,
  DEFAULTS,
  type Seconds,
  type Start,
  type Step,
  type TriggerSettings,
  type Variable,
  type Written,
  type WrittenAutomation,
  type WrittenTriggers,
} from "../../../model/service/automations.ts";
import { compile } from "../expressions/expression.ts";
import { Formula, type FormulaOptions } from "../expressions/formula.ts";
import type { Sources } from "../expressions/sources.ts";
import { keyOfName } from "../expressions/translation.ts";
import { expressionIn } from "./templates.ts";

export const SITE_PREFIX = "site.";

/** Returns the automation with one device in each trigger and step. */
export function spelledOut(written: WrittenAutomation, variables: readonly Variable[] = []): Automation {
  const steps = written.steps
    .flatMap((step, list) => perDevice<Step>(typeof step.device === "object" ? { ...step, list } : step))
    .map((step) => withDevice(step, written, variables));
  return { ...withSingleTriggers(written), name: written.name, steps };
}

export function withSingleTriggers({ triggers, ...rest }: WrittenTriggers): TriggerSettings {
  return { ...rest, ...(triggers && { triggers: triggers.flatMap(perDevice<Start>) }) };
}

export function perDevice<One extends Start | Step>(one: Written<One>): readonly One[] {
  return (typeof one.device === "object" ? one.device.map((device) => ({ ...one, device })) : [one]) as One[];
}

/** A device can have a state named `site.x`, which is meant unless the site declares a variable x. */
export function isSiteVariable(name: string, own: DeviceMatch, variables: readonly Variable[]): boolean {
  const declares = (one: Variable): boolean =>
    (!hasSelector(one) || one.device === DEFAULTS.virtualDevice) &&
    keyOfName(SITE_PREFIX + one.name) === keyOfName(name);
  return name.startsWith(SITE_PREFIX) && (!hasSelector(own) || variables.some(declares));
}

/** Turns a step that sets the site's variables into one for the site's device. */
export function withDevice(step: Step, own: DeviceMatch, variables: readonly Variable[] = []): Step {
  const entries = Object.entries(step.set ?? {});
  if (
    step.device !== undefined ||
    entries.length === 0 ||
    !entries.every(([name]) => isSiteVariable(name, own, variables))
  )
    return step;
  const set = Object.fromEntries(entries.map(([name, value]) => [name.slice(SITE_PREFIX.length), value]));
  return { ...step, device: DEFAULTS.virtualDevice, set };
}

/** Returns by how much a trigger or a step of this automation may be late. */
export function lateMsOf({ lateSeconds = DEFAULTS.lateSeconds }: Pick<Automation, "lateSeconds">): number {
  return 1000 * lateSeconds;
}

/** Returns NaN for a duration that is an expression. */
export function fixedSeconds(given: Seconds = 0): number {
  return typeof given === "number" ? given : secondsOf(given);
}

/** Returns undefined while the duration is unknown. A negative result counts as 0. */
export function presentSeconds(
  given: Seconds | undefined,
  sources: Sources,
  options: FormulaOptions,
): number | undefined {
  const fixed = fixedSeconds(given);
  if (!Number.isNaN(fixed)) return fixed;
  using formula = new Formula(sources, compile(expressionIn(String(given)), "seconds"), options);
  const value = formula.live();
  return typeof value === "number" ? Math.max(Math.round(value), 0) : undefined;
}
