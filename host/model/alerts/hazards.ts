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
