/** What follows from the settings of an automation's triggers. */
import { secondsOf } from "../../../../core/durations.ts";
import type { Start, Values, WrittenTriggers } from "../../../../model/service/automations.ts";
import { compile } from "../../expressions/expression.ts";
import type { FormulaOptions } from "../../expressions/formula.ts";
import { expressionIn } from "../templates.ts";

/** What `trigger.NAME` is in the expressions of a run. */
export type TriggerScope = Pick<FormulaOptions, "trigger" | "triggerValue">;

/** An entry of `at`. Without `sun` and `expression`, the offset counts from local midnight. */
export interface DayTime {
  readonly sun?: "sunrise" | "sunset";
  readonly expression?: string;
  /** It is NaN for what is no time. */
  readonly offsetMs: number;
}

export const OFFSET_MS_MAX = 12 * 3_600_000;

export function triggersOf<One = Start>(
  settings: Start & { readonly triggers?: readonly One[] },
): readonly (One | Start)[] {
  return settings.triggers ?? [settings];
}

export function isSchedule({ at, everyMinutes }: Start): boolean {
  return (at ?? everyMinutes) !== undefined;
}

/** Returns the names that can follow `trigger.` in this automation. */
export function triggerNamesOf(settings: WrittenTriggers): readonly string[] {
  const names = triggersOf(settings).flatMap(({ change, goes, event }) =>
    (change ?? goes) ? ["from", "to", "seconds"] : event ? ["value"] : [],
  );
  return ["id", "device", ...new Set(names)];
}

export function scopeOf({ id = "", change }: Start, device: string, details: Values = {}): TriggerScope {
  const [input, second] = change === undefined ? [] : compile(change, "any").inputs;
  const isOneValue = input?.key && second === undefined && input.text === change?.trim();
  return {
    trigger: { id, device, ...details },
    ...(isOneValue && { triggerValue: { device: input.device ?? device, name: input.key } }),
  };
}

/** Reads a time such as `06:30`, `sunset - 30m` or `site.wake + 1h`. */
export function readTime(given: string): DayTime {
  const text = expressionIn(given).trim();
  if (/^\d/.test(text)) return { offsetMs: msOfDay(text) };
  const [, first = text, sign, length = ""] = /^([\w.]+(?:\(\))?)\s*([+-])\s*(\d[\w .:]*)$/.exec(text) ?? [];
  const offsetMs = sign === undefined ? 0 : Math.round(secondsOf(length) * (sign === "-" ? -1000 : 1000));
  const sun = (["sunrise", "sunset"] as const).find((one) => one === first.toLowerCase().replace("()", ""));
  return sun ? { sun, offsetMs } : { expression: first, offsetMs };
}

/** Returns the expressions in `at`, such as `site.wake`. */
export function expressionsOfTimes({ at = [] }: Start): readonly string[] {
  return at.flatMap((text) => readTime(text).expression ?? []);
}

/** Returns the time since midnight of a string such as `06:30`, or NaN. */
export function msOfDay(text: string): number {
  const [, hours, minutes, seconds = 0] = /^(\d\d?):([0-5]\d)(?::([0-5]\d))?$/.exec(text) ?? [];
  const total = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
  return total <= 86_400 ? total * 1000 : Number.NaN;
}
