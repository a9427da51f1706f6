/** Describes triggers and steps for the dashboard, alerts and the audit log. */

import type {
  Automation,
  Seconds,
  Start,
  Step,
  TriggerSettings,
} from "../../../model/service/automations.ts";
import { duration } from "../../../model/wording/amounts.ts";

export function triggersText(settings: TriggerSettings): string {
  const texts = settings.triggers?.map((one) => `${triggerText(one)}${one.device ? ` (${one.device})` : ""}`);
  return texts?.join(", or ") ?? triggerText(settings);
}

export function triggerText(start: Start): string {
  const { when, change, goes, forSeconds, event, equals, at, everyMinutes = 0, days } = start;
  const held = forSeconds ? ` for ${secondsText(forSeconds)}` : "";
  const side = (key: "from" | "to"): string =>
    key in start ? ` ${key} ${[start[key]].flat().join(" or ")}` : "";
  if (when !== undefined) return `when ${when.trim()}${held}`;
  if (change !== undefined) return `when ${change.trim()} changes${side("from")}${side("to")}${held}`;
  if (goes !== undefined) return `when the device goes ${goes}${held}`;
  if (start.gateway !== undefined) return "when the gateway starts";
  if (event !== undefined) return `on the event ${event}${equals === undefined ? "" : ` ${equals}`}`;
  return `${at ? `at ${at.join(", ")}` : `every ${everyMinutes} min`}${days ? ` on ${days.join(", ")}` : ""}`;
}

/** It leaves out arguments and payloads, which may be secret. */
export function stepText(step: Step, ownDevice: string): string {
  const condition = step.if === undefined ? "" : `if ${step.if.trim()}, `;
  return `${step.else ? "otherwise, " : ""}${condition}${actionText(step, ownDevice)}`;
}

function secondsText(given: Seconds): string {
  return typeof given === "number" ? duration(given * 1000) : given;
}

function actionText(step: Step, ownDevice: string): string {
  const { set, command, publish, notify, waitSeconds = 0, waitUntil, device = ownDevice } = step;
  if (set !== undefined)
    return `set ${Object.entries(set)
      .map(([name, value]) => `${name} to ${value}`)
      .join(" and ")} on ${device}`;
  if (command !== undefined) return `send ${command} to ${device}`;
  if (publish !== undefined) return `publish on ${publish}`;
  if (notify !== undefined) return step.receiver ? `notify ${step.receiver}` : "notify";
  if (step.withdraw !== undefined) return `withdraw the notice ${step.withdraw}`;
  if (step.stop !== undefined) return `stop the automation ${step.stop}${step.device ? ` of ${device}` : ""}`;
  if (step.note !== undefined) return `add a note to ${device}`;
  if (step.startPeriod !== undefined) return `start a period of ${device}`;
  if (step.endPeriod) return `end the period of ${device}`;
  const held = step.forSeconds ? ` for ${secondsText(step.forSeconds)}` : "";
  return waitUntil === undefined
    ? `wait ${secondsText(waitSeconds)}`
    : `wait until ${waitUntil.trim()}${held}`;
}

/**
 * Names an automation as the writer of a value. One that has a tag or a place is a writer for each device.
 */
export function writerText({ name, tag, place }: Omit<Automation, "steps">, device: string): string {
  return `automation ${name}${(tag ?? place) === undefined ? "" : ` of ${device}`}`;
}

/** Says that a condition has no result, and names the first inputs that have no value. */
export function unknownText(key: "if" | "onlyIf", inputs: Readonly<Record<string, unknown>>): string {
  const names = Object.keys(inputs).filter((name) => inputs[name] === null);
  const listed = names.slice(0, 3).join(", ");
  return `The result of ${key} is unknown.${listed && ` These values are missing or too old: ${listed}.`}`;
}
