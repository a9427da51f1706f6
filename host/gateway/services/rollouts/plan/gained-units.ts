/** Finds the numbers that gain a unit. A board keeps such a number, which is right only if it was meant in that unit. */
import { spellingOf } from "../../../../model/units.ts";
import { nameOf, type Units, type ValueChange } from "./meaning.ts";
import { isSet } from "./orphans.ts";
import { leftOut, type Note, type Unit } from "./unit.ts";

export function gainedUnitNote(
  { present, next, isChecked }: ValueChange,
  { field, present: old, to }: Units,
  { states, totals }: Unit,
): Note | undefined {
  const measured = field === undefined ? next : next.fields?.find(({ name }) => name === field);
  if (old.unit || to === "" || measured?.wasUnit !== undefined) return undefined;
  // The app's own function says what the old number means.
  if (isChecked && next.migrates === true && present.name !== next.name) return undefined;
  const total = next.kind === "total" ? totals?.find(({ name }) => name === present.name) : undefined;
  // A device that has not described the value may have a unit after all. A calibration's is in its form.
  const description =
    next.kind === "calibration"
      ? present.references
      : (total ?? states?.find(({ name }) => name === present.name));
  const hasValue = total === undefined ? isSet(present) : total.value !== (present.declared?.initial ?? 0);
  if ((present.declared ?? description) === undefined || !hasValue) return undefined;
  const advice = isChecked
    ? `Declare the unit in which it was meant, as in \`wasUnit: "${to}"\`.`
    : "If it was meant so, add --force.";
  return leftOut(
    `${nameOf(next, { field })} was saved without a unit, and the new app would read that number as ${spellingOf(to)}. ${advice}`,
    field === undefined && typeof present.value === "number" ? `now ${present.value}` : undefined,
  );
}
