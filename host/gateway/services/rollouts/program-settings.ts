/**
 * Finds the settings of a C program that a new firmware has lost. A release does not describe them, so no plan can. The
 * firmware finds a setting by its name and unit, and takes `initial` for any other (firmware/component/states.c).
 */
import type { DeviceRow } from "../../data/state/device-row.ts";
import { unfitNamesOf } from "../../data/state/unfit-values.ts";

export interface ProgramSetting {
  readonly name: string;
  /** It is empty if the setting has none. */
  readonly unit: string;
}

/** Returns the settings whose saved values the running firmware can use. */
export function programSettingsOf(row: DeviceRow): readonly ProgramSetting[] {
  const unfit = unfitNamesOf(row);
  return (row.reported.states ?? []).flatMap(({ name, unit = "", isOfProgram, isReadOnly }) =>
    isOfProgram && isReadOnly === false && !unfit.includes(name) ? { name, unit } : [],
  );
}

/**
 * Works like lostSettingsOf(), as soon as a firmware on trial has described its program. The program runs with
 * `initial` meanwhile, and a final release has no way back after its trial.
 */
export function lostOnTrialOf(row: DeviceRow, before?: readonly ProgramSetting[]): string | undefined {
  const isDescribed = row.reported.states?.some(({ isOfProgram }) => isOfProgram);
  return isDescribed ? lostSettingsOf(row, before) : undefined;
}

/** Returns the problem if the running firmware cannot use one of the settings `before`. */
export function lostSettingsOf(row: DeviceRow, before: readonly ProgramSetting[] = []): string | undefined {
  const present = programSettingsOf(row);
  const lost = before.filter(
    ({ name, unit }) => !present.some((one) => one.name === name && one.unit === unit),
  );
  if (lost.length === 0) return undefined;
  return `The new firmware cannot use what was saved for ${lost.map(({ name }) => name).join(", ")}. Keep a setting's name and unit, and set a value within its new range. To give the value up, add --force.`;
}
