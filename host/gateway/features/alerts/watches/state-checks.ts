/** What is asked of a reported state: the rules that name it, and the built-in alert of its class. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { StateModel } from "../../../device-model.ts";
import type { Rule } from "../settings.ts";
import type { Finding } from "./findings.ts";
import { MINUTE_MS } from "./watch.ts";

export interface StateCheck {
  /** The group of its conditions. It begins with "state ". */
  readonly group: string;
  /** The state must be bad for this long before it raises an alert. */
  readonly forMs: number;
  /** The state must be good for this long before its alert ends, so that one that flickers is one alert. */
  readonly calmMs: number;
  isBad(value: Value): boolean;
  finding(about: { readonly device: string; readonly id: string; readonly value: Value }): Finding;
}

/** By Home Assistant's classes of binary sensors. */
const HAZARDS = new Map<string, readonly [code: Finding["code"], detected: string]>([
  ["moisture", ["WATER_LEAK", "a water leak"]],
  ["smoke", ["SMOKE", "smoke"]],
  ["gas", ["GAS_LEAK", "gas"]],
  ["carbon_monoxide", ["CARBON_MONOXIDE", "carbon monoxide"]],
]);
/** Rain and soil sensors have the class moisture too, and are meant to get wet. */
const OUTDOORS = /(^|[^a-z])(rain|soil)/i;

export function builtInCheck({ name, class: named = "", isInverted }: StateModel): StateCheck | undefined {
  const isBad = (value: Value): boolean => value === !isInverted;
  if (named === "battery")
    return {
      group: "state of battery",
      forMs: 0,
      calmMs: 10 * MINUTE_MS,
      isBad,
      finding: ({ device, id }) => ({
        code: "BATTERY_LOW",
        summary: `${device} reports a low battery`,
        ofMany: "have low batteries",
        explains: [`low battery ${id}`],
      }),
    };
  const [code, detected] = HAZARDS.get(named) ?? [];
  if (code === undefined || (named === "moisture" && OUTDOORS.test(name))) return undefined;
  return {
    group: `state of ${named}`,
    forMs: 0,
    calmMs: MINUTE_MS,
    isBad,
    finding: ({ device }) => ({
      code,
      summary: `${device} detects ${detected}`,
      ofMany: `detect ${detected}`,
      isUrgent: true,
    }),
  };
}

export function ruleCheck(rule: Rule, state: string): StateCheck {
  const { name, forSeconds = 60, severity = "error", advice } = rule;
  return {
    group: `state ${name}`,
    forMs: forSeconds * 1000,
    calmMs: MINUTE_MS,
    isBad: (value) => fits(rule, value),
    finding: ({ device, value }) => ({
      code: "STATE",
      severity,
      summary: `${state} of ${device} is ${shownValue(value)} (${name})`,
      ofMany: `break the rule ${name}`,
      ...(advice && { advice }),
    }),
  };
}

/** Returns the state that a rule applies to. A rule on a metric also applies to a state of that name. */
export function stateOf({ state, metric, above, below, objective }: Rule): string | undefined {
  return state ?? ((above ?? below) !== undefined && objective === undefined ? metric : undefined);
}

/** Returns whether a value of a state or an event is what the rule asks for. True is 1, and false is 0. */
export function fits({ equals, notEquals, above, below }: Rule, value: Value | undefined): boolean {
  if ((equals ?? notEquals ?? above ?? below) === undefined) return true;
  if (value === undefined) return false;
  if (equals !== undefined) return plainOf(value) === plainOf(equals);
  if (notEquals !== undefined) return plainOf(value) !== plainOf(notEquals);
  const plain = plainOf(value);
  return typeof plain === "number" && (plain > (above ?? Number.NaN) || plain < (below ?? Number.NaN));
}

/** Returns false if no value of this one's type can be what the rule asks for. */
export function canCompare(rule: Rule, value: Value): boolean {
  if (typeof value === "boolean") return fits(rule, true) || fits(rule, false);
  if (rule.notEquals !== undefined) return true;
  if (rule.equals === undefined) return typeof plainOf(value) === "number";
  return typeof value === "string" || typeof plainOf(rule.equals) === "number";
}

export function shownValue(value: Value): string {
  return typeof value === "string" ? `"${value.slice(0, 60).toWellFormed()}"` : String(value);
}

/** Devices differ in how they write the same value, so "ON" is true, "1" is 1, and case does not count. */
function plainOf(value: Value): number | string {
  if (typeof value !== "string") return Number(value);
  const text = value.trim().toLowerCase();
  if (text === "on" || text === "true") return 1;
  if (text === "off" || text === "false") return 0;
  return /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text;
}
