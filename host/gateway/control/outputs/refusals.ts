/** Says why a state cannot be given a desired value. */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { StateDescription } from "../../../../protocols/state-descriptions.ts";
import { rangeProblemOf } from "../../../model/announced-ranges.ts";
import { type Patch, problemOf } from "../../../model/outside-values.ts";
import { numberHint, textHint } from "../../../model/wording/hints.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Meanings } from "../../data/state/meanings.ts";
import { isVariable } from "../../data/state/variables.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Unsent } from "./channel.ts";
import { ambiguityOf, amountInDeviceTerms, reportedIn } from "./device-terms.ts";

/**
 * Returns undefined if the value may be sent. A third-party device often accepts more words than it declares, and
 * its adapter cannot set a sensor's state anyway, so only the setting `meanings` and its ranges (below) restrict it.
 */
export function refusalOf(meanings: Meanings, row: DeviceRow, key: string, value: Value): string | undefined {
  if (isVariable(row.reported, key))
    return `"${key}" is a variable, so only a desired value or the step set can change it.`;
  return refusalByState(meanings.ofState(withoutModel(row), key), value);
}

/** Returns why a number is outside the range of a third-party device's state, with the remedy. A board checks its own. */
export function outOfRange(
  meanings: Meanings,
  row: DeviceRow,
  key: string,
  value: Value | null | undefined,
): string | undefined {
  if (row.model === undefined || isVariable(row.reported, key)) return undefined;
  const problem = rangeProblemOf(meanings.ofState(row, key), value);
  const place = row.board === "modbus" ? "its register map" : "an entry of the setting meanings";
  return (
    problem && `${problem} If the device takes that number, widen the range with min or max in ${place}.`
  );
}

/** Works like outOfRange(), but allows the value that the device has, because that changes nothing. */
export function rangeRefusalOf(
  meanings: Meanings,
  row: DeviceRow,
  key: string,
  value: Value | null,
): string | undefined {
  return value === reportedIn(row, key) ? undefined : outOfRange(meanings, row, key, value);
}

/**
 * Returns why a decision must not be sent. Every write through an adapter passes here, whoever has decided it, and
 * whatever range the device had then.
 *
 * Many devices take 0 for off without announcing it. A refusal would leave their loads running, so the 0 of an interlock
 * is sent, and so is the 0 that ends a timed decision which the device has taken. For the same reason, nothing is begun
 * whose way back would be refused.
 */
export function decisionRefusalOf(
  meanings: Meanings,
  row: DeviceRow,
  { state, value, decision }: Pick<Unsent, "state" | "value" | "decision">,
): string | undefined {
  const { rank, source, outcome, wasApplied, after, otherwise } = decision;
  const isStop = value === 0 && (rank === "interlock" || (outcome === "ended" && wasApplied));
  if (isStop || source === "device" || value === reportedIn(row, state)) return undefined;
  const wayBack = outOfRange(meanings, row, state, after ?? otherwise);
  return outOfRange(meanings, row, state, value) ?? (wayBack && `${value} could not be set back: ${wayBack}`);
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
    const refusal =
      value !== null &&
      (ambiguityOf(row, key, value) ??
        refusalOf(host.meanings, row, key, value) ??
        rangeRefusalOf(host.meanings, row, key, value));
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
