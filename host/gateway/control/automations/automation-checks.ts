/** Finds what the schema of automations cannot express, such as keys that do not go together. */

import { LIMITS } from "../../../../protocols/table.ts";
import { hasSelector } from "../../../model/alerts/match.ts";
import { problemOf } from "../../../model/outside-values.ts";
import {
  type Seconds,
  STEP_KINDS,
  type Step,
  TRIGGER_KINDS,
  type WrittenAutomation,
  type WrittenTriggers,
} from "../../../model/service/automations.ts";
import { expressionProblem } from "../expressions/expression.ts";
import { AUTOMATION_NAME, DAY_SECONDS, WEEK_SECONDS } from "./config.ts";
import { type Add, checkEach, type Report } from "./config-checks.ts";
import { isSameBranch } from "./runs/branches.ts";
import { isAboutNotes } from "./runs/note-steps.ts";
import { fixedSeconds, perDevice, withDevice, withSingleTriggers } from "./short-forms.ts";
import { OFFSET_MS_MAX, readTime, triggerNamesOf, triggersOf } from "./triggers/settings.ts";
import { startAdviceOf, usesOf } from "./uses.ts";

/** A run's record has a copy of its steps, and must fit into one value of the site's store. */
const AUTOMATION_BYTES_MAX = 8192;
/** The most steps, and the most triggers, when each device of a list counts. */
const PER_DEVICE_MAX = 64;
/** An event or a schedule counts as this many triggers, because its last firings are stored. */
const REMEMBERING_WEIGHT = 4;
const NOTE_KINDS = ["note", "startPeriod", "endPeriod"];
/** The keys that make sense only beside one of some others. */
const NEEDS: Readonly<Record<"trigger" | "step", Readonly<Record<string, readonly string[]>>>> = {
  trigger: {
    forSeconds: ["when", "change", "goes"],
    from: ["change"],
    to: ["change"],
    equals: ["event"],
    days: ["at", "everyMinutes"],
  },
  step: {
    device: ["set", "command", "stop", ...NOTE_KINDS],
    args: ["command"],
    payload: ["publish"],
    retain: ["publish"],
    title: ["notify"],
    link: ["notify"],
    picture: ["notify"],
    key: ["notify", "startPeriod", "endPeriod"],
    receiver: ["notify"],
    severity: ["notify"],
    waitUntil: ["timeoutSeconds"],
    timeoutSeconds: ["waitUntil"],
    forSeconds: ["waitUntil"],
    onTimeout: ["waitUntil"],
    onFailure: ["set", "command", "publish", ...NOTE_KINDS],
    always: ["set", "command", "publish", "notify", "withdraw", "stop", "waitSeconds", ...NOTE_KINDS],
  },
};

export function checkAutomations(all: readonly WrittenAutomation[], add: Add): void {
  checkEach("automations", all, add, (automation, report) => {
    report(["name"], nameProblem(automation.name));
    checkTriggers(automation, report);
    const groups = automation.steps.map(perDevice<Step>);
    const steps = groups.flat();
    const bytes = Math.max(
      ...[automation, steps].map((one) => new TextEncoder().encode(JSON.stringify(one)).length),
    );
    report([], bytes > AUTOMATION_BYTES_MAX && `has more than ${AUTOMATION_BYTES_MAX} bytes; split it`);
    report(
      ["steps"],
      steps.length > PER_DEVICE_MAX &&
        `has more than ${PER_DEVICE_MAX} steps, counted for each device; split it`,
    );
    for (const [at, [step = {}]] of groups.entries()) {
      const before = groups[at - 1]?.[0] ?? {};
      report(
        ["steps", at, "else"],
        step.else &&
          before.if === undefined &&
          !isSameBranch(step, before) &&
          "needs a step with if just before it",
      );
      checkStep(withDevice(step, automation), hasSelector(automation), (path, problem) =>
        report(["steps", at, ...path], problem),
      );
    }
  });
}

/** Checks the triggers, and all expressions. */
export function checkTriggers(settings: WrittenTriggers, report: Report): void {
  const { triggers } = settings;
  checkKeys(settings, [...TRIGGER_KINDS, "triggers"], NEEDS.trigger, report);
  const weight = triggersOf(withSingleTriggers(settings)).reduce(
    (sum, { when, change, goes, gateway }) =>
      sum + ((when ?? change ?? goes ?? gateway) ? 1 : REMEMBERING_WEIGHT),
    0,
  );
  report(
    ["triggers"],
    weight > PER_DEVICE_MAX &&
      `has more than ${PER_DEVICE_MAX} triggers, counted for each device and ${REMEMBERING_WEIGHT} times for an event or a schedule; use a tag`,
  );
  for (const [at, start] of triggersOf(settings).entries()) {
    const inside: Report = (path, problem) => report(triggers ? ["triggers", at, ...path] : path, problem);
    if (triggers) checkKeys(start, TRIGGER_KINDS, NEEDS.trigger, inside);
    for (const key of ["event", "goes"])
      inside(
        [key],
        key in start && !start.device && !hasSelector(settings) && "needs device or tag or place beside it",
      );
    inside(["forSeconds"], durationProblem(start.forSeconds, 0, DAY_SECONDS));
    for (const [index, text] of start.at?.entries() ?? [])
      inside(
        ["at", index],
        !(Math.abs(readTime(text).offsetMs) <= (/^\d/.test(text) ? 1000 * DAY_SECONDS : OFFSET_MS_MAX)) &&
          `must be a time from 00:00 to 24:00, or one such as sunset - 30m with an offset of up to 12h, not "${text}"`,
      );
  }
  // The devices of a list share their expressions.
  const uses = new Map(usesOf(settings).map((use) => [JSON.stringify({ ...use, device: "" }), use]));
  for (const use of uses.values()) {
    if (!("expression" in use) || use.isImplied) continue;
    const { path, expression, type, device } = use;
    const names = path[0] === "steps" || path[0] === "onlyIf" ? triggerNamesOf(settings) : [];
    const problem = expressionProblem(expression, type, device !== undefined || hasSelector(settings), names);
    const advice = problem && startAdviceOf(use);
    report(path, advice ? `is not a time; ${advice}` : problem);
  }
}

function checkKeys(
  entry: object,
  kinds: readonly string[],
  needs: (typeof NEEDS)["step"],
  report: Report,
): void {
  report(
    [],
    kinds.filter((kind) => kind in entry).length !== 1 && `needs exactly one of ${kinds.join(", ")}`,
  );
  for (const [key, others] of Object.entries(needs))
    report(
      [key],
      key in entry && !others.some((other) => other in entry) && `needs ${others.join(" or ")} beside it`,
    );
}

function checkStep(step: Step, hasDevice: boolean, report: Report): void {
  const { set, command, device } = step;
  checkKeys(step, STEP_KINDS, NEEDS.step, report);
  const needsDevice = (set ?? command) !== undefined || isAboutNotes(step);
  report(["endPeriod"], step.endPeriod === false && "must be true; remove the step to let the period go on");
  report([], needsDevice && device === undefined && !hasDevice && "needs a device");
  report(
    ["onFailure"],
    step.always &&
      step.onFailure === "continue" &&
      "cannot be continue beside always, which tries the step for a day; keep one",
  );
  for (const key of ["link", "picture"] as const)
    report(
      [key],
      key in step &&
        !/^(https?:\/\/|\{\{[^{}]*\}\}$)/i.test(step[key] ?? "") &&
        "must begin with https:// or http://, or be one {{ expression }}",
    );
  report(["command"], command && problemOf(command, true));
  for (const key of ["waitSeconds", "timeoutSeconds"] as const)
    report([key], durationProblem(step[key], 1, WEEK_SECONDS));
  report(
    ["payload"],
    hasBareTemplate(step.payload) && 'needs quotes around an expression, as in "{{ level }}"',
  );
  report(
    ["forSeconds"],
    Number(step.forSeconds) >= fixedSeconds(step.timeoutSeconds) && "must be shorter than timeoutSeconds",
  );
  report(["set"], set && Object.keys(set).length === 0 && "needs a state, such as { power: false }");
  for (const key of ["set", "args"] as const) {
    const entries = Object.entries(step[key] ?? {});
    report(
      [key],
      entries.length > LIMITS.COMMAND_ARGS_MAX && `can have at most ${LIMITS.COMMAND_ARGS_MAX} values`,
    );
    for (const [name, value] of entries)
      report([key, name], problemOf(name, String(value).includes("{{") || value));
  }
}

function durationProblem(given: Seconds | undefined, least: number, most: number): string | false {
  const seconds = fixedSeconds(given ?? least);
  if (/^\d+:\d+$/.test(String(given))) return "could be hours or minutes; write it like 1h30m or 90s";
  return (
    (seconds < least || seconds > most || seconds % 1 > 0) &&
    `must be a whole number of seconds from ${least} to ${most}, not ${given}`
  );
}

function nameProblem(name: string): string | false {
  if (new RegExp(AUTOMATION_NAME.pattern).test(name)) return false;
  const words = name
    .normalize("NFD")
    .replace(/\p{M}/gu, "")
    .toLowerCase()
    .match(/[a-z0-9]+/g);
  const proposal = words?.join("-").slice(0, 31).replace(/-$/, "") ?? "hall-light";
  return `must have at most 31 letters, digits, spaces and hyphens, because it is part of URLs; write ${proposal}`;
}

/** YAML reads {{ name }} without quotes as a map whose key is a map. */
function hasBareTemplate(payload: unknown): boolean {
  return (
    typeof payload === "object" &&
    Object.entries(payload ?? {}).some(([key, one]) => /^(\{|\[object)/.test(key) || hasBareTemplate(one))
  );
}
