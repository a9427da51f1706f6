/** Lists what an automation reads, sets and waits for, so that it can be checked against the devices. */

import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Path } from "../../../io/yaml/path.ts";
import type {
  Seconds,
  Start,
  Step,
  Variable,
  Written,
  WrittenAutomation,
  WrittenTriggers,
} from "../../../model/service/automations.ts";
import { EXPRESSION_CHARS_MAX } from "../expressions/expression.ts";
import type { Input, ValueType } from "../expressions/translation.ts";
import { fixedSeconds, perDevice, SITE_PREFIX, withDevice } from "./short-forms.ts";
import { expressionIn, templatesIn } from "./templates.ts";
import { readTime, triggersOf } from "./triggers/settings.ts";

export type Use = {
  /** Where it is, inside the automation. */
  readonly path: Path;
  /** It is absent for the automation's own device. */
  readonly device?: string | undefined;
} & (
  | { readonly expression: string; readonly type: ValueType; readonly isImplied?: boolean }
  | { readonly set: string; readonly value: Value }
  | { readonly event: string; readonly value?: Value | undefined }
);

export function usesOf(
  automation: WrittenTriggers & { readonly steps?: readonly Written<Step>[] },
  variables: readonly Variable[] = [],
): readonly Use[] {
  const { triggers, onlyIf, steps = [] } = automation;
  return [
    ...triggersOf(automation).flatMap((written, at) =>
      perDevice<Start>(written).flatMap((start) =>
        usesOfTrigger(start).map((use) =>
          triggers ? { ...use, path: ["triggers", at, ...use.path], device: start.device } : use,
        ),
      ),
    ),
    ...read(["onlyIf"], onlyIf, "truth"),
    ...steps.flatMap((step, at) =>
      perDevice<Step>(step)
        .flatMap((one) => usesOfStep(one, withDevice(one, automation, variables)))
        .map((use) => ({ ...use, path: ["steps", at, ...use.path] })),
    ),
  ];
}

/** Returns what an entry of `at` such as `start` was probably meant to be. */
export function startAdviceOf(use: Use): string | undefined {
  const isStart = "expression" in use && /^((re)?start(up)?|(re)?boot)$/i.test(use.expression);
  return isStart && use.path.at(-2) === "at"
    ? 'write "gateway: starts" to run at the gateway\'s start'
    : undefined;
}

/** Returns what may have been meant by a bare name that the automation's device does not have. */
export function bareNameAdviceOf(
  { device = "the automation's device", steps }: Pick<WrittenAutomation, "device" | "steps">,
  use: Use,
  { text, key }: Input,
  hasValue: (device: string) => boolean,
): string | undefined {
  const step = use.path[0] === "steps" ? steps[Number(use.path[1])] : undefined;
  const target = [step?.device ?? []].flat().find(hasValue);
  if (target === undefined) return startAdviceOf(use);
  const name = /^\w+$/.test(text) ? text : key.replaceAll("-", "_");
  return `bare names belong to ${device}, so write device("${target}").${name}`;
}

function usesOfTrigger(start: Start): readonly Use[] {
  const { when, change, event, equals, at = [], forSeconds } = start;
  const subject = /^[\w.]+$/.test(change ?? "") ? change : `(${change})`;
  const compared = (key: "from" | "to"): readonly Use[] => {
    const given = start[key];
    const expression = `${subject} ${Array.isArray(given) ? "in" : "=="} ${JSON.stringify(given)}`;
    return given === undefined || expression.length > EXPRESSION_CHARS_MAX
      ? []
      : [{ path: [key], expression, type: "truth", isImplied: true }];
  };
  return [
    ...read(["when"], when, "truth"),
    ...read(["change"], change, "any"),
    ...(change === undefined ? [] : [...compared("from"), ...compared("to")]),
    ...(event === undefined ? [] : [{ path: ["event"], event, value: equals }]),
    ...at.flatMap((text, index) => read(["at", index], readTime(text).expression, "any")),
    ...duration("forSeconds", forSeconds),
  ];
}

function usesOfStep(step: Step, { device, set = {} }: Step): readonly Use[] {
  const prefix = device === step.device ? "" : SITE_PREFIX;
  return [
    ...(["if", "waitUntil"] as const).flatMap((key) => read([key], step[key], "truth")),
    ...(["waitSeconds", "timeoutSeconds"] as const).flatMap((key) => duration(key, step[key])),
    ...(
      [
        "set",
        "args",
        "payload",
        "notify",
        "title",
        "link",
        "picture",
        "key",
        "withdraw",
        "note",
        "startPeriod",
      ] as const
    ).flatMap((key) => templatesIn(step[key]).flatMap((text) => read([key], text, "any"))),
    ...Object.entries(set).map(([name, value]) => ({
      path: ["set", prefix + name],
      device,
      set: name,
      value,
    })),
  ];
}

function duration(key: string, given: Seconds | undefined): readonly Use[] {
  return Number.isNaN(fixedSeconds(given)) ? read([key], expressionIn(String(given)), "seconds") : [];
}

function read(path: Path, expression: string | undefined, type: ValueType): readonly Use[] {
  return expression === undefined ? [] : [{ path, expression, type }];
}
