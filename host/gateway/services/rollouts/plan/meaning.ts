/**
 * Finds the changes of meaning that a board could not notice. An app that checks its values takes a saved number in the
 * unit that is noted beside it, or else in `wasUnit`, or else in its own unit. Any other app takes it as it is.
 */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { SavedDeclaration } from "../../../../../protocols/release-needs.ts";
import { convertedAsSaved, type Place } from "../../../../model/temperatures.ts";
import { spellingOf, ucumOf } from "../../../../model/units.ts";
import type { PresentValue } from "./present-values.ts";
import { change, leftOut, type Note, unchecked } from "./unit.ts";

export interface ValueChange {
  readonly present: PresentValue;
  readonly next: SavedDeclaration;
  /** The running app has noted the units and references of its values in the flash. */
  readonly isNoted: boolean;
  /** The new app converts, migrates and checks this value. */
  readonly isChecked: boolean;
}

interface Measured {
  readonly unit?: string | undefined;
  readonly wasUnit?: string | undefined;
  readonly min?: number | undefined;
  readonly max?: number | undefined;
  readonly initial?: Value | undefined;
  readonly default?: Value | undefined;
}

/** The units of a value, or of one field of a table. They are empty if there is none. */
export interface Units {
  readonly field: string | undefined;
  readonly present: Measured;
  /** The unit from which the new app converts. */
  readonly from: string;
  readonly to: string;
  /** The range and the defaults, which show whether a number is a difference of temperatures. */
  readonly place: Place;
}

export function unitsOf({ present, next, isNoted }: ValueChange): readonly Units[] {
  // If the value has a former name, `wasUnit` describes what is saved under that.
  const takesFormer = (next.wasNamed ?? next.name) === present.name;
  const of = (field: string | undefined, old: Measured, measured: Measured): Units => {
    const { unit = "", wasUnit, min, max } = measured;
    const usual = measured.initial ?? measured.default ?? min;
    return {
      field,
      present: old,
      from: (isNoted && old.unit) || (takesFormer && wasUnit) || unit,
      to: unit,
      place: { unit, min, max, usual, formerUsual: old.initial ?? old.default },
    };
  };
  return [
    of(undefined, { ...present.declared, unit: present.unit }, next),
    ...(next.fields ?? []).flatMap((field) => {
      const old = present.fields?.find(({ name }) => name === field.name);
      return old === undefined ? [] : of(field.name, old, field);
    }),
  ];
}

export function meaningNotes(subject: ValueChange, units: readonly Units[]): readonly Note[] {
  return [...units.flatMap((one) => unitNote(subject, one) ?? []), ...(referenceNote(subject) ?? [])];
}

export function nameOf({ name }: SavedDeclaration, { field }: Pick<Units, "field">): string {
  return field === undefined ? `\`${name}\`` : `\`${field}\` in \`${name}\``;
}

/** A value that only gains or loses a unit keeps its number. */
export function isOtherUnit(from = "", to = ""): boolean {
  return from !== "" && to !== "" && from !== to && ucumOf(from) !== ucumOf(to);
}

/** Returns undefined if the units do not convert. */
export function inNewUnit(
  value: number,
  { from, to, place }: Pick<Units, "from" | "to" | "place">,
): number | undefined {
  return isOtherUnit(from, to) ? convertedAsSaved(value, from, place) : value;
}

function unitNote({ present, next, isNoted, isChecked }: ValueChange, units: Units): Note | undefined {
  const { unit = "", wasUnit } = units.present;
  const name = nameOf(next, units);
  if (!isChecked) {
    // An app that converts has left the flash in the unit of the app before it.
    const former = [unit, wasUnit].find((one) => isOtherUnit(one, units.to));
    return former === undefined
      ? undefined
      : leftOut(
          `${name} was saved in ${spellingOf(former)}, and the new app would read that number as ${spellingOf(units.to)}, because ${whyUnchecked(next)}. Keep the unit, or give the value a new name.`,
        );
  }
  const isMigrated = next.migrates === true && present.name !== next.name;
  const from = unit || units.from;
  if (inNewUnit(1, { ...units, from }) === undefined)
    return isMigrated && !isOtherUnit(unit, units.from)
      ? undefined
      : leftOut(
          `${name} is in ${spellingOf(from)}, which does not convert to ${spellingOf(units.to)}. Give the value a new name, with \`wasNamed\`, \`wasUnit\` and \`migrate\`.`,
        );
  if (isOtherUnit(unit, units.from))
    return leftOut(
      `${name} is in ${spellingOf(unit)}, which the running app has not noted, so the new app would read it as ${spellingOf(units.from)}. Declare it with \`wasUnit: "${unit}"\`.`,
    );
  return !isNoted && unit === "" && units.from !== ""
    ? unchecked(
        `The device does not report the unit of ${name}. The new app reads it as ${spellingOf(units.from)}.`,
      )
    : undefined;
}

function referenceNote({ present, next, isNoted, isChecked }: ValueChange): readonly Note[] | undefined {
  const { references } = present;
  if (next.references === undefined) return undefined;
  const name = `\`${next.name}\``;
  if (references === undefined)
    return isNoted ? [] : [unchecked(`The references with which ${name} was calibrated are not known.`)];
  const [was, is] = [references.join(" and "), next.references.join(" and ")];
  const assumed = isNoted ? was : (next.wasReferences ?? next.references).join(" and ");
  if (!isChecked && was !== is)
    return [
      leftOut(
        `${name} was calibrated at ${was}, and the new app would apply that at ${is}, because ${whyUnchecked(next)}. Keep the references, or give the calibration a new name.`,
      ),
    ];
  if (assumed !== was)
    return [
      leftOut(
        `${name} was calibrated at ${was}, which the running app has not noted, so the new app would apply that at ${assumed}. Declare it with \`wasReferences: [${references.join(", ")}]\`.`,
      ),
    ];
  return was === is
    ? []
    : [change(`The references of ${name} change from ${was} to ${is}, and its calibration is converted.`)];
}

function whyUnchecked({ isShared }: SavedDeclaration): string {
  return isShared ? "a value that boards share is never converted" : "it does not check its values";
}
