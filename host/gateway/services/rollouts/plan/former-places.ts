/** Groups of settings and totals have places of their own in the flash, where an app looks only if it is told to. */
import {
  type BuildNeeds,
  formerSettingOf,
  type SavedDeclaration,
} from "../../../../../protocols/release-needs.ts";
import type { ValueChange } from "./meaning.ts";
import { presentValue } from "./present-values.ts";
import { leftOut, type Note, type Unit, unchecked } from "./unit.ts";

/**
 * Returns the new app's values as the plan compares them. A record that takes over settings such as `dayFrom` counts as
 * one value for each field, such as `day.from`.
 */
export function comparedValues(
  unit: Unit,
  running: BuildNeeds | undefined,
  { saved }: BuildNeeds,
): readonly SavedDeclaration[] {
  return saved.flatMap((next) => {
    const { name, kind, type, wasNamed, fields = [], migrates } = next;
    if (kind !== "setting" || type !== "record" || wasNamed === undefined) return next;
    const has = (former: string): boolean =>
      presentValue(unit, running, { name: former, kind }) !== undefined;
    const taken = fields.map(
      (field): SavedDeclaration => ({
        ...field,
        name: `${name}.${field.name}`,
        kind,
        type: field.type === "number" || field.type === "boolean" ? field.type : "string",
        wasNamed: formerSettingOf(wasNamed, field.name),
        ...(migrates && { migrates }),
        ...(next.hasCheck && { hasCheck: true }),
      }),
    );
    const isMigrated = migrates && running?.saved.some(({ group }) => group === wasNamed);
    return !has(wasNamed) && (isMigrated || taken.some((one) => has(one.wasNamed as string))) ? taken : next;
  });
}

export function placeNote({ present: { declared }, next }: ValueChange): Note | undefined {
  if (declared === undefined || next.wasNamed !== undefined) return undefined;
  const hasLeftGroup = declared.group !== undefined && declared.group !== next.group;
  if (!hasLeftGroup && (next.kind !== "total" || declared.kind === "total")) return undefined;
  return leftOut(
    `\`${next.name}\` ${hasLeftGroup ? "leaves its group" : "becomes a total"}, so the new app would not find what is saved. Declare it with \`wasNamed: "${next.name}"\`.`,
  );
}

/** Only a record can take over a whole group, and comparedValues() has replaced such a record by its fields. */
export function formerGroupNote(
  running: BuildNeeds | undefined,
  { checksSavedValues }: BuildNeeds,
  { name, kind, group, wasNamed, fields }: SavedDeclaration,
): Note | undefined {
  const field = running?.saved.find((one) => one.group === (wasNamed ?? name));
  if (field === undefined || (wasNamed !== undefined && wasNamed === group)) return undefined;
  if (wasNamed !== undefined)
    return leftOut(
      `The \`wasNamed\` of \`${name}\` names the group \`${wasNamed}\`, which only a record with the same fields or with \`migrate\` can take over. Declare such a record, or name one field, such as \`${field.name}\`.`,
    );
  if (kind !== "setting" || (checksSavedValues && fields === undefined)) return undefined;
  const remedy = checksSavedValues
    ? `Declare it as a record with \`wasNamed: "${name}"\`.`
    : "The new app does not check its saved values, so it cannot take them over. Use a new name, and set the value after the update.";
  return leftOut(`\`${name}\` is a group of settings, whose values the new app would not find. ${remedy}`);
}

/**
 * Returns whether the value is a field of a group that a record with `migrate` gets as a whole, or for which
 * formerGroupNote() speaks. Without the running release, only a name such as "dayFrom" shows the group.
 */
export function isOfTakenGroup(
  running: BuildNeeds | undefined,
  { saved }: BuildNeeds,
  name: string,
): boolean {
  const { group } = running?.saved.find((one) => one.name === name) ?? {};
  return saved.some(({ name: taker, type, wasNamed, migrates }) => {
    if (wasNamed === undefined) return taker === group;
    if (type !== "record" || !migrates) return false;
    return running === undefined
      ? name === formerSettingOf(wasNamed, name.slice(wasNamed.length))
      : wasNamed === group;
  });
}

/** Names a setting whose value is, or may be, a number of `stored()` that the new app does not read. */
export function storedNote(
  unit: Unit,
  running: BuildNeeds | undefined,
  { saved, readsStored }: BuildNeeds,
  { name, kind, type, wasNamed }: SavedDeclaration,
): Note | undefined {
  const isNumber = kind === "setting" && (type === "number" || type === "boolean");
  if (!isNumber || wasNamed !== undefined || (readsStored?.includes(name) ?? true)) return undefined;
  if (saved.some((one) => one.name === name && one.kind === "total")) return undefined;
  const remedy = `\`wasStoredAs: "${name}"\``;
  const present = presentValue(unit, running, { name, kind });
  const isTotal =
    present === undefined
      ? unit.totals?.some((one) => one.name === name)
      : present.declared?.kind === "total";
  if (isTotal)
    return leftOut(
      `\`${name}\` is a total and becomes a setting, so the new app would not find what is saved. Declare it with ${remedy}.`,
    );
  const { declared, value, isDecided } = present ?? {};
  const mayBeStored = (running?.readsStored?.includes(name) ?? true) && !declared?.isShared && !isDecided;
  return mayBeStored && value !== undefined && declared?.initial !== undefined && value !== declared.initial
    ? unchecked(
        `The running app may have \`${name}\` from a \`stored()\` of an earlier version, which the new app does not read. If so, declare it with ${remedy}, or it takes its default.`,
        `now ${value}`,
      )
    : undefined;
}
