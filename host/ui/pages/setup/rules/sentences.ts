/** Says a rule as a sentence, with the names that people have given to devices and values. */

import { stepText, triggerText } from "../../../../gateway/control/automations/wording.ts";
import type { Start, Step } from "../../../../model/service/automations.ts";
import { duration } from "../../../../model/wording/amounts.ts";
import type { Values } from "../../../forms/values.ts";
import { CLOCK, type Clause, COMPARISONS, clausesOf } from "./clauses.ts";
import { findValue, type KnownValue, labelOfDevice } from "./known-values.ts";

export const CLOCK_COMPARISONS: typeof COMPARISONS = { ">=": "is at or after", "<": "is before" };

export function valueOfClause({ device, name, limit }: Clause, scope: Values): KnownValue | undefined {
  return findValue(device ? { device } : scope, name, /^(["']|(on|off|open|closed)$)/.test(limit));
}

export function ruleSentence(rule: Values): string {
  const { metric, state, event, when, unless, forSeconds, count, withinSeconds, objective, severity } = rule;
  const value = findValue(rule, metric ?? state, state !== undefined);
  const limit = (key: string, before: string, after = ""): string[] =>
    key in rule ? [`${before} ${wordsOf(rule[key], value)}${after}`] : [];
  const tests = [
    ...limit("above", "is above"),
    ...limit("below", "is below"),
    ...limit("equals", "is"),
    ...limit("notEquals", "is not"),
    ...limit("risesPerMinute", "rises by more than", " a minute"),
    ...limit("fallsPerMinute", "falls by more than", " a minute"),
    ...(rule.staleSeconds ? [`is older than ${secondsText(rule.staleSeconds)}`] : []),
  ];
  const subject = event ? `the event ${event}` : (value?.label ?? metric ?? state);
  return sentence(rule, [
    `when ${when ? conditionText(when, rule) : `${subject} ${tests.join(" or ") || "comes"}`}`,
    count && withinSeconds && ` ${count} times in ${secondsText(withinSeconds)}`,
    forSeconds && ` for ${secondsText(forSeconds)}`,
    objective && ` too often for an objective of ${objective} %`,
    unless && `, unless ${conditionText(unless, rule)}`,
    `, raise an alert${severity ? ` (${severity})` : ""}`,
  ]);
}

export function automationSentence(rule: Values): string {
  const { triggers, onlyIf, steps = [] } = rule as { triggers?: Values[]; onlyIf?: string; steps?: Values[] };
  const starts = (triggers ?? [{ ...rule, device: undefined }]).map((one) => {
    const when = one.when && conditionText(one.when, one.device ? one : rule);
    return triggerText({ ...one, when } as Start) + (one.device ? ` on ${labelsOf(one.device)}` : "");
  });
  return sentence(rule, [
    starts.join(", or "),
    onlyIf && `, only if ${conditionText(onlyIf, rule)}`,
    `, ${steps.map((step) => stepSentence(step, rule)).join(", then ")}`,
  ]);
}

/** Describes an output that follows a condition, or an interlock. */
export function holderSentence(rule: Values, isInterlock: boolean): string {
  const { state, until, otherwise, value = !isInterlock } = rule;
  const known = findValue(rule, state, true);
  return sentence(rule, [
    `${until ? "when" : "while"} ${conditionText(rule.while, rule)}`,
    `, ${isInterlock ? "force" : "set"} ${known?.label ?? state} to ${wordsOf(value, known)}`,
    until && ` until ${conditionText(until, rule)}`,
    otherwise !== undefined && `, and otherwise to ${wordsOf(otherwise, known)}`,
  ]);
}

/** Makes a name for a rule from what it acts on. Every kind of rule accepts it. */
export function nameFor(rule: Values, taken: readonly unknown[]): string {
  const step = (rule.steps as Values[] | undefined)?.[0] ?? {};
  const device = step.device ?? rule.device;
  const what = rule.metric ?? rule.state ?? step.command ?? Object.keys(step.set ?? {})[0];
  const words = `${device ? labelsOf(device) : (rule.tag ?? "")} ${what ?? "rule"}`
    .toLowerCase()
    .normalize("NFD")
    .replace(/\p{M}/gu, "");
  const stem =
    words
      .match(/[a-z0-9]+/g)
      ?.join("-")
      .slice(0, 26)
      .replace(/-$/, "") ?? "rule";
  for (let number = 1; ; number += 1) {
    const name = number === 1 ? stem : `${stem}-${number}`;
    if (!taken.includes(name)) return name;
  }
}

function conditionText(expression: unknown, scope: Values): string {
  const clauses = clausesOf(String(expression));
  const textOf = (clause: Clause): string => {
    const { device, name, op, limit } = clause;
    if (device === CLOCK) return `the time ${CLOCK_COMPARISONS[op] ?? COMPARISONS[op]} ${limit}`;
    const value = valueOfClause(clause, scope);
    const owner = device && device !== "computed" ? ` of ${labelOfDevice(device)}` : "";
    return `${value?.label ?? name}${owner} ${COMPARISONS[op]} ${wordsOf(limit.replace(/^"([^"]*)"$/, "$1"), value)}`;
  };
  return clauses?.list.map(textOf).join(` ${clauses.joiner} `) ?? String(expression);
}

function stepSentence(step: Values, rule: Values): string {
  const pairs = Object.entries(step.set ?? {}).map(([name, value]) => {
    const known = findValue(step.device ? step : rule, name, true);
    return [known?.label ?? name, wordsOf(value, known)];
  });
  const worded = {
    ...step,
    device: step.device && labelsOf(step.device),
    set: step.set && Object.fromEntries(pairs),
    if: step.if && conditionText(step.if, rule),
    waitUntil: step.waitUntil && conditionText(step.waitUntil, rule),
  };
  return stepText(worded as Step, scopeText(rule) ? "that device" : "the site");
}

function wordsOf(value: unknown, known: KnownValue | undefined): string {
  const word = known?.choices.find(([one]) => String(one) === String(value))?.[1];
  return word ?? (/^-?[\d.]+$/.test(String(value)) && known?.unit ? `${value} ${known.unit}` : String(value));
}

function sentence(rule: Values, parts: readonly unknown[]): string {
  const text = [scopeText(rule), ...parts].filter(Boolean).join("");
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}

function scopeText({ device, tag, place, app }: Values): string {
  const marks = [tag && `with the tag ${tag}`, app && `with the app ${app}`, place && `at ${place}`].filter(
    Boolean,
  );
  if (device)
    return `for ${labelOfDevice(device)}${marks.length > 0 ? `, but only ${marks.join(" ")}` : ""}: `;
  return marks.length > 0 ? `for each device ${marks.join(" ")}: ` : "";
}

const labelsOf = (devices: unknown): string => [devices].flat().map(labelOfDevice).join(" and ");
const secondsText = (seconds: unknown): string => duration(Number(seconds) * 1000);
