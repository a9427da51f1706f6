/** Says why a state cannot be given a desired value. */

import type { Value } from "../../../../protocols/messages.generated.ts";
import type { StateDescription } from "../../../../protocols/state-descriptions.ts";
import type { DeviceRow } from "../../state/device-row.ts";
import type { Meanings } from "../../state/meanings.ts";

/**
 * Returns undefined if the value may be sent. A third-party device often accepts more than it declares, and
 * its adapter cannot set a sensor's state anyway, so only the setting `meanings` restricts such a device.
 */
export function refusalOf(meanings: Meanings, row: DeviceRow, key: string, value: Value): string | undefined {
  return refusalByState(meanings.ofState(withoutModel(row), key), value);
}

/** Returns the states for which refusalOf() refuses every value. */
export function lockedStatesOf(meanings: Meanings, row: DeviceRow): readonly string[] {
  return meanings.readOnlyOf(withoutModel(row));
}

function withoutModel({ model: _, ...rest }: DeviceRow): DeviceRow {
  return rest;
}

export function refusalByState(
  { name: key, isReadOnly, accepts }: StateDescription,
  value: Value,
): string | undefined {
  if (isReadOnly) return `"${key}" is read-only. Only the device can change it.`;
  if (accepts === undefined) return undefined;
  const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY, choices } = accepts;
  const given = JSON.stringify(value);
  if (choices !== undefined)
    return choices.some((choice) => choice === value)
      ? undefined
      : `"${key}" must be one of ${choices.join(", ")}, not ${given}.`;
  // The board has its range in single precision.
  const single = typeof value === "number" ? Math.fround(value) : Number.NaN;
  return single >= Math.fround(min) && single <= Math.fround(max)
    ? undefined
    : `"${key}" must be a number from ${min} to ${max}, not ${given}.`;
}
