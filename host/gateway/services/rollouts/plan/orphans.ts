/**
 * Finds the values that the new app no longer reads. A board cannot tell a value that was removed from one that was renamed
 * without `wasNamed`, and would run with a default. So a device on which somebody has set such a value is left out.
 */
import type { BuildNeeds } from "../../../../../protocols/release-needs.ts";
import { nameOf, type ValueChange } from "./meaning.ts";
import { type PresentValue, presentValue } from "./present-values.ts";
import { change, leftOut, type Note, type Unit } from "./unit.ts";

const GIVE_UP = "To give the value up, add --force.";

/** `name` is that of a value which the device saves, and which the new app does not declare. */
export function orphanNote(
  unit: Unit,
  running: BuildNeeds | undefined,
  name: string,
  isForced: boolean,
): Note {
  const present = presentValue(unit, running, { name, kind: "setting" });
  const total = unit.totals?.find((one) => one.name === name);
  // The app of such a state may never have saved it, and then the release does not describe it.
  const mayBeUnsaved =
    present?.declared === undefined &&
    (!unit.checksSavedValues || unit.states?.find((one) => one.name === name)?.isPlainState);
  const isLost =
    total === undefined
      ? present !== undefined && !mayBeUnsaved && isSet(present)
      : total.value !== (present?.declared?.initial ?? 0);
  if (!isLost || isForced)
    return change(`\`${name}\` is no longer used. What is saved of it stays in flash.`);
  const value = total?.value ?? present?.asked ?? present?.value;
  return leftOut(
    `\`${name}\` has a value that the new app would not find. If it has a new name, declare that with \`wasNamed: "${name}"\`. ${GIVE_UP}`,
    value === undefined || typeof value === "object" ? undefined : `now ${value}`,
  );
}

/** `field` is a column of a list or a record that the new app does not declare. */
export function droppedFieldNote({ present, next }: ValueChange, field: string, isForced: boolean): Note {
  const name = nameOf(next, { field });
  return isForced || !isSet(present)
    ? change(`${name} is no longer used.`)
    : leftOut(
        `${name} has a value that the new app would not find. If it has a new name, give the app a \`migrate\` function. ${GIVE_UP}`,
      );
}

/** Somebody may have set a value at the board, so it counts as set unless it is known to be the default, or an empty list. */
export function isSet({ declared, value, asked, isDecided }: PresentValue): boolean {
  if (Array.isArray(value)) return value.length > 0 || asked !== undefined;
  return isDecided || value === undefined || value !== declared?.initial;
}
