/** Refuses the bare numbers that may be meant in either unit, after an update has changed that of a board's state. */
import type { Patch } from "../../../model/outside-values.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { formerUnitOf, unitOfState } from "../../data/state/unit-changes.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { formerNumberInDeviceTerms, nameInDeviceTerms } from "./device-terms.ts";
import { invalid, refusalOf } from "./refusals.ts";

/**
 * Head office repeats its numbers, whatever version a board runs. So this throws SHADOW_INVALID for a new number that
 * could be meant in the unit which its state had before an update.
 */
export function mustBeUnambiguous({ meanings }: GatewayHost, row: DeviceRow, patch: Patch): void {
  for (const [key, value] of Object.entries(patch)) {
    const former = formerUnitOf(row, key);
    if (former === undefined || typeof value !== "number" || value === row.reported.entries[key]) continue;
    const meant = formerNumberInDeviceTerms(row, key, value);
    if (meant === value || (typeof meant === "number" && refusalOf(meanings, row, key, meant))) continue;
    throw invalid(
      `"${key}" was in ${former} before an update, so give the number with its unit, as in "${value} ${unitOfState(row, key)}".`,
      row.id,
    );
  }
}

/** Throws SHADOW_INVALID if a step has computed a bare number for such a state, perhaps from that state itself. */
export function mustNameUnits(row: DeviceRow, templates: Patch, values: Patch): void {
  for (const [name, value] of Object.entries(values)) {
    const former = formerUnitOf(row, nameInDeviceTerms(row, name));
    if (former === undefined || typeof value !== "number" || typeof templates[name] !== "string") continue;
    throw invalid(
      `"${name}" was in ${former} before an update, so write the unit after the template.`,
      row.id,
    );
  }
}
