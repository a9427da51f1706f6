/** What follows from the settings of a computed value. */

import { hasSelector } from "../../alerts/match.ts";
import type { ValueType } from "../../expressions/translation.ts";
import { type Computed, DEFAULTS } from "../types.ts";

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
