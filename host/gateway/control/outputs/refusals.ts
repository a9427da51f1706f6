/** Says why a state cannot be given a desired value. */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { StateDescription } from "../../../../protocols/state-descriptions.ts";
import { type Patch, problemOf } from "../../../model/outside-values.ts";
import { numberHint, textHint } from "../../../model/wording/hints.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Meanings } from "../../data/state/meanings.ts";
import { isVariable } from "../../data/state/variables.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { amountInDeviceTerms } from "./device-terms.ts";

export type OutputsHost = GatewayHost & { readonly enforcesRanges?: boolean };

/**
 * Returns undefined if the value may be sent. A third-party device often accepts more words than it declares, and
 * its adapter cannot set a sensor's state anyway, so only the setting `meanings` restricts such a device.
 */
export function refusalOf(meanings: Meanings, row: DeviceRow, key: string, value: Value): string | undefined {
  if (isVariable(row.reported, key))
    return `"${key}" is a variable, so only a desired value or the step set can change it.`;
  return refusalByState(meanings.ofState(withoutModel(row), key), value);
}

/**
 * Returns why a number is outside the range that a third-party device has announced. Only requests are checked. A rule
 * or an interlock gets a warning from the rule check instead, because an upgrade must not stop it from acting.
 */
function rangeProblemOf(row: DeviceRow, key: string, value: Value | null): string | undefined {
  const accepts = row.model?.states?.find(({ name }) => name === key)?.accepts;
  const number = typeof value === "string" && /^-?\d+(?:\.\d+)?$/.test(value) ? Number(value) : value;
  if (accepts === undefined || typeof number !== "number") return undefined;
  const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY } = accepts;
  // Zigbee's brightness ends at 254, but people write 255, and the bridge takes that.
  const isFull = number === 255 && max === 254;
  if ((number >= min && number <= max) || isFull || number === row.reported.entries[key]) return undefined;
  return `${key} must be ${number < min ? `at least ${min}` : `at most ${max}`}, not ${number}.`;
}

/**
 * Returns why the values must be refused for their announced ranges. Devices often take more than they announce, such as 0
 * for off, and programs rely on that. So without the setting `plain.enforceRanges`, this only logs a warning.
 */
export function rangeRefusalOf(host: OutputsHost, row: DeviceRow, values: Patch): string | undefined {
  const [problem] = Object.entries(values).flatMap(([key, value]) => rangeProblemOf(row, key, value) ?? []);
  if (problem === undefined || host.enforcesRanges) return problem;
  host.logger.warn(`${row.id} gets a number outside its announced range: ${problem}`, { device: row.id });
  return undefined;
}

/** Throws SHADOW_INVALID if rangeRefusalOf() refuses the values. */
export function mustBeInRange(host: OutputsHost, row: DeviceRow, values: Patch): void {
  const refusal = rangeRefusalOf(host, row, values);
  if (refusal !== undefined) throw invalid(refusal, row.id);
}

/** Returns the states for which refusalOf() refuses every value. */
export function lockedStatesOf(meanings: Meanings, row: DeviceRow): readonly string[] {
  return [
    ...meanings.readOnlyOf(withoutModel(row)),
    ...(row.reported.variables ?? []).map(({ name }) => name),
  ];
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

/** Throws SHADOW_INVALID if one of the values cannot be sent to the device. */
export function mustAccept(host: GatewayHost, row: DeviceRow, given: Patch): void {
  const patch = Object.fromEntries(
    Object.entries(given).map(([key, value]) => [key, value && amountInDeviceTerms(row, key, value)]),
  );
  for (const [key, value] of Object.entries(patch)) {
    const refusal = value !== null && refusalOf(host.meanings, row, key, value);
    if (refusal) throw invalid(refusal, row.id);
    const problem = problemOf(key, value);
    if (problem !== undefined) throw invalid(`"${key.slice(0, 40)}" ${problem}.`, row.id);
  }
  if (!host.isProxied(row.id) && row.model === undefined) refuseOtherTypes(patch, row);
}

/** A text for what the board reports as a number or a boolean would differ for ever, and vice versa. */
function refuseOtherTypes(patch: Patch, { id, reported }: DeviceRow): void {
  for (const [key, value] of Object.entries(patch)) {
    const now = reported.entries[key];
    if (typeof now === "string" && (typeof value === "number" || typeof value === "boolean"))
      throw invalid(`"${key}" must be a string.${textHint(key, value)}`, id);
    if (typeof value !== "string" || now === undefined || typeof now === "string") continue;
    const kind = typeof now === "number" ? "a number" : "true or false";
    throw invalid(`"${key}" must be ${kind}, not "${value}".${numberHint(key, value)}`, id);
  }
}

export function invalid(problem: string, device: string): TardigradeError {
  return new TardigradeError("SHADOW_INVALID", `The shadow of ${device} was not changed: ${problem}`, {
    context: { component: "shadows", device },
  });
}
