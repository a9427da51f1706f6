/** What follows from the settings of a computed value. */

import { hasSelector } from "../../../../model/alerts/match.ts";
import type { DeviceMatch } from "../../../../model/service/alerts.ts";
import { type Computed, DEFAULTS, INTEGRAL_MS } from "../../../../model/service/automations.ts";
import { ucumOf } from "../../../../model/units.ts";
import { compile } from "../../expressions/expression.ts";
import type { ValueType } from "../../expressions/translation.ts";

export function outputOf({ name, metric, state }: Computed): string {
  return state ?? metric ?? name;
}

export function typeOf({ state }: Computed): ValueType {
  return state === undefined ? "number" : "any";
}

/** Returns undefined for a value that belongs to real devices. */
export function virtualDeviceOf(entry: Computed): string | undefined {
  return hasSelector(entry) ? undefined : (entry.virtualDevice ?? DEFAULTS.virtualDevice);
}

/** Returns which devices get the value. */
export function ownersOf(entry: Computed): DeviceMatch {
  const device = virtualDeviceOf(entry);
  return device === undefined ? entry : { device };
}

/**
 * Returns the unit to which the formula's result is converted. There is none for an entry that converts by
 * hand, or for a plain copy, whose purpose may be to correct the unit that a device declares.
 */
export function resultUnitOf(entry: Computed): string | undefined {
  const { formula, unit, scale, offset, integrateOver } = entry;
  if (unit === undefined || (scale ?? offset) !== undefined) return undefined;
  const { root, inputs } = compile(formula, typeOf(entry));
  const { key, aggregate, window, sinceMs } = inputs[root.at ?? -1] ?? {};
  if (key && !(aggregate ?? window ?? sinceMs)) return undefined;
  if (integrateOver === undefined) return ucumOf(unit);
  return INTEGRAL_MS[integrateOver] === 3_600_000 ? /^(.+)\.h$/.exec(ucumOf(unit))?.[1] : undefined;
}
