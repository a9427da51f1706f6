/**
 * After a power cut, a board asks for its desired values before the interrupted runs have been continued. A
 * pump whose run should have ended hours ago would then start for some seconds.
 */
import type { DeviceRow } from "../../../state/device-row.ts";
import type { GatewayHost } from "../../feature.ts";
import type { Automation } from "../types.ts";
import { inDeviceTerms } from "./device-actions.ts";

/** By this time after a start, an overdue step has run, even if the device of the step before it is dead. */
export const CONTINUED_MS = 60_000;

/** Returns whether a step with `always` would change one of a board's desired values. */
export function mayBeTakenBack(
  host: GatewayHost,
  automations: readonly Automation[],
  row: DeviceRow,
): boolean {
  const { entries } = row.desired;
  return automations.some((automation) =>
    automation.steps.some(
      ({ always, set = {}, device = automation.device ?? row.id }) =>
        always &&
        device === row.id &&
        Object.entries(inDeviceTerms(host, row, set)).some(
          ([name, value]) => (entries[name] ?? value) !== value,
        ),
    ),
  );
}
