/** The sensors for leaks, smoke and gas, whose alerts need no rule. */
import type { Finding } from "../../model/alerts/records.ts";
import type { StateModel } from "../../model/device-model.ts";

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
