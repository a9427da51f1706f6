/** Finds what the schema of automations cannot express, such as keys that do not go together. */

import { LIMITS } from "../../../../protocols/table.ts";
import { hasSelector } from "../../../model/alerts/match.ts";
import { problemOf } from "../../../model/outside-values.ts";
import {
  type AutomationSettings,
  type Seconds,
  STEP_KINDS,
  type Step,
  TRIGGER_KINDS,
  type WrittenAutomation,
  type WrittenTriggers,
} from "../../../model/service/automations.ts";
import { expressionProblem } from "../expressions/expression.ts";
import { AUTOMATION_NAME, DAY_SECONDS, WEEK_SECONDS } from "./config.ts";
import { type Add, checkEach, type Report, reportIn } from "./config-checks.ts";
import { isSameBranch } from "./runs/branches.ts";
import { isAboutNotes } from "./runs/note-steps.ts";
import { fixedSeconds, isSiteVariable, perDevice, withDevice, withSingleTriggers } from "./short-forms.ts";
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
type Needs = Readonly<Record<string, readonly string[]>>;
const NEEDS: Readonly<Record<"trigger" | "step", Needs>> = {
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

interface Site extends AutomationSettings {
  readonly location?: unknown;
  readonly alerts: { readonly receivers: readonly { readonly name: string }[] };
}

export function checkAutomations(all: readonly WrittenAutomation[], add: Add): void {
  checkEach("automations", all, add, (automation, report) => {
    report(["name"], nameProblem(automation.name));
    checkTriggers(automation, report);
    const groups = automation.steps.map(perDevice<Step>);
    const steps = groups.flat();
    const sizes = [automation, steps].map((one) => new TextEncoder().encode(JSON.stringify(one)).length);
    if (Math.max(...sizes) > AUTOMATION_BYTES_MAX)
      report([], `has more than ${AUTOMATION_BYTES_MAX} bytes; split it`);
    if (steps.length > PER_DEVICE_MAX)
      report(["steps"], `has more than ${PER_DEVICE_MAX} steps, counted for each device; split it`);
    for (const [at, [step = {}]] of groups.entries()) {
      const inside: Report = (path, problem) => report(["steps", at, ...path], problem);
      const before = groups[at - 1]?.[0] ?? {};
      if (step.else && before.if === undefined && !isSameBranch(step, before))
        inside(["else"], "needs a step with if just before it");
      checkStep(withDevice(step, automation), hasSelector(automation), inside);
    }
  });
}

/** Finds what automations need from other sections of the settings. */
export function checkAutomationNeeds(site: Site, add: Add): void {
  const { automations = [], variables = [], location, alerts } = site;
  const receivers = alerts.receivers.map(({ name }) => name);
  const listed = receivers.join(", ") || "none";
  for (const [index, automation] of automations.entries()) {
    const report = reportIn(add, "automations", index);
    const needsSun = triggersOf(automation).some(({ at }) => at?.some((text) => readTime(text).sun));
    if (needsSun && location === undefined)
      report(
        [automation.triggers ? "triggers" : "at"],
        "needs the setting location, with the site's latitude and longitude, to find sunrise and sunset",
      );
    for (const [at, { receiver, device, set = {} }] of automation.steps.entries()) {
      const kinds = new Set(Object.keys(set).map((name) => isSiteVariable(name, automation, variables)));
      if (device === undefined && kinds.size > 1)
        report(
          ["steps", at, "set"],
          "needs a step of its own for the site's variables, each of which must be declared",
        );
      if (receiver !== undefined && !receivers.includes(receiver))
        report(["steps", at, "receiver"], `is ${receiver}, but alerts.receivers has ${listed}`);
    }
  }
}

/** Checks the triggers, and all expressions. */
export function checkTriggers(settings: WrittenTriggers, report: Report): void {
  const { triggers } = settings;
  checkKeys(settings, [...TRIGGER_KINDS, "triggers"], NEEDS.trigger, report);
  const weights = triggersOf(withSingleTriggers(settings)).map(({ when, change, goes, gateway }) =>
    (when ?? change ?? goes ?? gateway) ? 1 : REMEMBERING_WEIGHT,
  );
  const counted = `counted for each device and ${REMEMBERING_WEIGHT} times for an event or a schedule`;
  if (weights.reduce((sum, weight) => sum + weight, 0) > PER_DEVICE_MAX)
    report(["triggers"], `has more than ${PER_DEVICE_MAX} triggers, ${counted}; use a tag`);
  for (const [at, start] of triggersOf(settings).entries()) {
    const inside: Report = (path, problem) => report(triggers ? ["triggers", at, ...path] : path, problem);
    if (triggers) checkKeys(start, TRIGGER_KINDS, NEEDS.trigger, inside);
    for (const key of start.device || hasSelector(settings) ? [] : ["event", "goes"])
      if (key in start) inside([key], "needs device or tag or place beside it");
    inside(["forSeconds"], durationProblem(start.forSeconds, 0, DAY_SECONDS));
    for (const [index, text] of start.at?.entries() ?? []) inside(["at", index], timeProblem(text));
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

function checkKeys(entry: object, kinds: readonly string[], needs: Needs, report: Report): void {
  if (kinds.filter((kind) => kind in entry).length !== 1)
    report([], `needs exactly one of ${kinds.join(", ")}`);
  for (const [key, others] of Object.entries(needs))
    if (key in entry && !others.some((other) => other in entry))
      report([key], `needs ${others.join(" or ")} beside it`);
}

function checkStep(step: Step, hasDevice: boolean, report: Report): void {
  const { set, command, device } = step;
  checkKeys(step, STEP_KINDS, NEEDS.step, report);
  const needsDevice = (set ?? command) !== undefined || isAboutNotes(step);
  if (step.endPeriod === false)
    report(["endPeriod"], "must be true; remove the step to let the period go on");
  if (needsDevice && device === undefined && !hasDevice) report([], "needs a device");
  if (step.always && step.onFailure === "continue")
    report(["onFailure"], "cannot be continue beside always, which tries the step for a day; keep one");
  for (const key of ["link", "picture"] as const)
    if (key in step && !/^(https?:\/\/|\{\{[^{}]*\}\}$)/i.test(step[key] ?? ""))
      report([key], "must begin with https:// or http://, or be one {{ expression }}");
  if (command) report(["command"], problemOf(command, true));
  for (const key of ["waitSeconds", "timeoutSeconds"] as const)
    report([key], durationProblem(step[key], 1, WEEK_SECONDS));
  if (hasBareTemplate(step.payload))
    report(["payload"], 'needs quotes around an expression, as in "{{ level }}"');
  if (Number(step.forSeconds) >= fixedSeconds(step.timeoutSeconds))
    report(["forSeconds"], "must be shorter than timeoutSeconds");
  if (set && Object.keys(set).length === 0) report(["set"], "needs a state, such as { power: false }");
  for (const key of ["set", "args"] as const) {
    const entries = Object.entries(step[key] ?? {});
    if (entries.length > LIMITS.COMMAND_ARGS_MAX)
      report([key], `can have at most ${LIMITS.COMMAND_ARGS_MAX} values`);
    for (const [name, value] of entries)
      report([key, name], problemOf(name, String(value).includes("{{") || value));
  }
}

function durationProblem(given: Seconds | undefined, least: number, most: number): string | undefined {
  const seconds = fixedSeconds(given ?? least);
  if (/^\d+:\d+$/.test(String(given))) return "could be hours or minutes; write it like 1h30m or 90s";
  const isWrong = seconds < least || seconds > most || seconds % 1 > 0;
  return isWrong ? `must be a whole number of seconds from ${least} to ${most}, not ${given}` : undefined;
}

function timeProblem(text: string): string | undefined {
  const mostMs = /^\d/.test(text) ? 1000 * DAY_SECONDS : OFFSET_MS_MAX;
  if (Math.abs(readTime(text).offsetMs) <= mostMs) return undefined;
  return `must be a time from 00:00 to 24:00, or one such as sunset - 30m with an offset of up to 12h, not "${text}"`;
}

function nameProblem(name: string): string | undefined {
  if (new RegExp(AUTOMATION_NAME.pattern).test(name)) return undefined;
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
