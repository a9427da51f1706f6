/** The sensors for leaks, smoke and gas, whose alerts need no rule. */
import type { Value } from "../../../protocols/messages.generated.ts";
import type { StateModel } from "../device-model.ts";
import { truthOfValue } from "../value-words.ts";
import type { Finding } from "./records.ts";

/** The keys are Home Assistant's classes of binary sensors. */
export const HAZARDS = new Map<string | undefined, readonly [code: Finding["code"], detected: string]>([
  ["moisture", ["WATER_LEAK", "a water leak"]],
  ["smoke", ["SMOKE", "smoke"]],
  ["gas", ["GAS_LEAK", "gas"]],
  ["carbon_monoxide", ["CARBON_MONOXIDE", "carbon monoxide"]],
]);
/** Rain and soil sensors have the class moisture too, and are meant to get wet. */
const OUTDOORS = /(^|[^a-z])(rain|soil)/i;
/** The words of names, as in `leakage_status`, `WaterLeak_1` and `LPGAlarm`. Short ones must begin a word. */
const IN_NAMES: readonly (readonly [hazard: string, pattern: RegExp])[] = [
  ["moisture", /(leak(age|ing)?|flood(ed|ing)?|(^|-)wet|water-?(alarm|detected))$/],
  ["smoke", /(smoke|(^|-|alarm)fire)$/],
  ["gas", /(^|-)(gas|lpg|methane)(-?leak(age)?)?$/],
  ["carbon_monoxide", /(monoxide|(^|-)co-?(alarm|detected))$/],
];
/** These may follow such a word. */
const ENDING = /-?(\d|status|state|alarm|alert|detected|detection|sensor|value)$/;
const IN_WORDS: readonly (readonly [hazard: string, pattern: RegExp])[] = [
  ["moisture", /^(no)?(water)?(leak(age|ing)?|flood(ed)?)(detected|alarm)?$/],
  ["smoke", /^(no)?(smoke|fire)(detected|alarm)?$/],
  ["gas", /^(no)?gas(leak|detected|alarm)$/],
];
/** Every look asks for all names of its devices. */
const hazardsOfNames = new Map<string, string | undefined>();
const NAMES_MAX = 10_000;

/** Returns the class that a name suggests, such as `moisture` for `leakage-status` but not for `leakage-current`. */
export function hazardInName(name: string): string | undefined {
  if (hazardsOfNames.size >= NAMES_MAX) hazardsOfNames.clear();
  return hazardsOfNames.getOrInsertComputed(name, () => {
    for (let rest = name.toLowerCase().replaceAll(/[^a-z\d]/g, "-"); ; rest = rest.replace(ENDING, "")) {
      const hazard = IN_NAMES.findLast(([, pattern]) => pattern.test(rest))?.[0];
      if (hazard === "moisture" && OUTDOORS.test(name)) return undefined;
      if (hazard !== undefined || !ENDING.test(rest)) return hazard;
    }
  });
}

/** Returns the class that a value suggests, such as `moisture` for "leak" or "NoLeak". */
export function hazardInWord(value: Value): string | undefined {
  const word = String(value).toLowerCase().replaceAll(/[ _-]/g, "");
  return IN_WORDS.find(([, pattern]) => pattern.test(word))?.[0];
}

/** Returns the code of the alert that a state raises if it is a sensor for leaks, smoke or gas. */
export function hazardOf({ name, class: named }: StateModel): Finding["code"] | undefined {
  return named === "moisture" && OUTDOORS.test(name) ? undefined : HAZARDS.get(named)?.[0];
}

/** Returns whether a state is such a sensor, and has detected something. */
export function isAlarm(state: StateModel, value: Value | undefined): boolean {
  return (
    value !== undefined && hazardOf(state) !== undefined && truthOfValue(value, state) === !state.isInverted
  );
}
