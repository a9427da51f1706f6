/**
 * Predicts what a new app will make of a device's saved values, by the rule of firmware/typescript/app/versions.ts.
 * The board decides that itself during its trial, because its values may have changed since. The plan keeps a device
 * from a trial that would fail, and from a loss that the board could not notice.
 */
import type { FormField, Table, TableRow } from "../../../../../protocols/app-data.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { BuildNeeds, SavedDeclaration } from "../../../../../protocols/release-needs.ts";
import { misfitOf } from "../../../../model/app-data/forms.ts";
import { spellingOf } from "../../../../model/units.ts";
import { comparedValues, formerGroupNote, isOfTakenGroup, placeNote, storedNote } from "./former-places.ts";
import { gainedUnitNote } from "./gained-units.ts";
import {
  inNewUnit,
  isOtherUnit,
  meaningNotes,
  nameOf,
  type Units,
  unitsOf,
  type ValueChange,
} from "./meaning.ts";
import { droppedFieldNote, orphanNote } from "./orphans.ts";
import { presentValue, savedNames } from "./present-values.ts";
import { shapeNote } from "./shapes.ts";
import { temperatureNote } from "./temperature-units.ts";
import { change, leftOut, type Note, type Unit, unchecked } from "./unit.ts";

/** `running` is what the release needs that the device runs. */
export function valueNotes(
  unit: Unit,
  running: BuildNeeds | undefined,
  build: BuildNeeds,
  isForced: boolean,
): readonly Note[] {
  const isNoted = unit.checksSavedValues === true || running?.checksSavedValues === true;
  const values = comparedValues(unit, running, build);
  const changes = values.flatMap((next): ValueChange[] => {
    const isChecked = build.checksSavedValues && !next.isShared;
    const present =
      presentValue(unit, running, next) ??
      (next.wasNamed === undefined
        ? undefined
        : presentValue(unit, running, { ...next, name: next.wasNamed }));
    return present === undefined ? [] : [{ present, next, isNoted, isChecked }];
  });
  const isUsed = (name: string): boolean =>
    values.some((one) => one.name === name || one.wasNamed === name) ||
    build.readsStored?.includes(name) === true;
  // An app without storage has settings, but saves none of them.
  const unused =
    running === undefined && build.saved.length === 0 && !unit.checksSavedValues
      ? []
      : savedNames(unit, running).filter((name) => !isUsed(name));
  const hasSettings = build.saved.some(({ kind }) => kind !== "total");
  const hasTotals = (running ?? build).saved.some(({ kind }) => kind === "total");
  const gaps = [
    hasSettings && unit.stopped !== undefined && "The app is stopped, so its values are not known.",
    changes.length > 0 &&
      !isNoted &&
      "The device does not say that it has noted the units of its values. The plan relies on its reports.",
    changes.length > 0 &&
      !build.checksSavedValues &&
      "The new app does not check its saved values. If one does not fit after all, it takes its default.",
    hasTotals &&
      (running ?? unit.totals) === undefined &&
      "The running app has not reported its totals, so they are not compared.",
  ];
  return [
    ...changes.flatMap((subject) => notesOfValue(subject, unit, isForced)),
    ...values.flatMap(
      (next) => formerGroupNote(running, build, next) ?? storedNote(unit, running, build, next) ?? [],
    ),
    ...[...new Set(unused)].map((name) =>
      orphanNote(unit, running, name, isForced || isOfTakenGroup(running, build, name)),
    ),
    ...gaps.flatMap((text) => (text ? unchecked(text) : [])),
  ];
}

function notesOfValue(subject: ValueChange, unit: Unit, isForced: boolean): readonly Note[] {
  const { present, next } = subject;
  const name = `\`${next.name}\``;
  const units = unitsOf(subject);
  const meaning = meaningNotes(subject, units);
  if (meaning.some(({ kind }) => kind === "left-out")) return meaning;
  const gained = isForced ? [] : units.flatMap((one) => gainedUnitNote(subject, one, unit) ?? []);
  if (gained.length > 0) return gained;
  const [own] = units as readonly [Units];
  const converted = units.filter(({ from, to }) => isOtherUnit(from, to));
  const notes = [
    ...(present.name === next.name ? [] : [change(`\`${present.name}\` is renamed to ${name}.`)]),
    ...converted.flatMap((one) => ruleNotes(subject, one, unit)),
    ...meaning,
  ];
  const { value, declared, isDecided } = present;
  const after = typeof value === "number" ? inNewUnit(value, own) : value;
  // Without a unit of its own or `wasUnit`, the value is only assumed to be in the new one.
  const was = shown(value, own.present.unit || (isOtherUnit(own.from, own.to) ? own.from : ""));
  const isUnset = !isDecided && value !== undefined && value === declared?.initial;
  if (isUnset && after !== next.initial && (next.initial ?? next.fields) !== undefined) {
    const is = next.initial === undefined ? `a ${next.type}` : shown(next.initial, own.to);
    return [
      ...notes,
      change(`The default of ${name} changes from ${was} to ${is}, and nobody has set this value.`),
    ];
  }
  notes.push(...converted.flatMap((one) => temperatureNote(subject, one, unit, isForced) ?? []));
  const verdict = shapeNote(subject) ?? placeNote(subject) ?? fitNote(subject, units);
  if (verdict !== undefined) return [...notes, verdict];
  for (const one of converted) {
    const detail =
      one === own && typeof value === "number" ? `${was} becomes ${shown(after, own.to)}` : undefined;
    notes.push(
      change(
        `${nameOf(next, one)} is converted from ${spellingOf(one.from)} to ${spellingOf(one.to)}.`,
        detail,
      ),
    );
  }
  for (const field of droppedFields(subject)) notes.push(droppedFieldNote(subject, field, isForced));
  const mayBeDefault =
    declared === undefined && !isDecided && value !== undefined && typeof value !== "object";
  if (mayBeDefault && next.initial !== undefined && after !== next.initial)
    notes.push(
      unchecked(
        `Nobody has set ${name} at the gateway. Unless the board has saved it, it takes the new default of ${shown(next.initial, own.to)}.`,
        `now ${was}`,
      ),
    );
  if (next.hasCheck)
    notes.push(unchecked(`The app checks ${name} with a function, which only the board can run.`));
  return notes;
}

/** The gateway counts a rule's bare number in the setting's first unit, which a reader of the rule cannot see. */
function ruleNotes({ present, next }: ValueChange, units: Units, { rules = [] }: Unit): readonly Note[] {
  const setters = rules.filter(({ state }) => state === present.name || state === next.name);
  return [...new Set(setters.map(({ by }) => by))].map((by) =>
    change(
      `The ${by} sets ${nameOf(next, units)}. A number there keeps its present meaning, but one from a template is refused unless it names its unit.`,
    ),
  );
}

/** Says what happens if the present value, or the one that is on its way, is not taken as it is. */
function fitNote(subject: ValueChange, units: readonly Units[]): Note | undefined {
  const { present, next, isChecked } = subject;
  const name = `\`${next.name}\``;
  // The board moves a calibration to new references before it checks the range.
  if (next.references !== undefined && String(present.references) !== String(next.references))
    return undefined;
  const problem = problemOf(present.value, subject, units);
  const needsMigration =
    problem !== undefined || present.name !== next.name || droppedFields(subject).length > 0;
  const migrates = needsMigration && next.migrates === true && isChecked;
  if (problem !== undefined && !migrates)
    return leftOut(
      `${name} does not fit the new app. Set a value that fits${isChecked && next.kind !== "calibration" ? ", or give the app a `migrate` function" : ""}.`,
      problem,
    );
  const asked = present.asked === undefined ? undefined : problemOf(present.asked, subject, units);
  if (asked !== undefined)
    return leftOut(
      `A value of ${name} that has not reached the device yet does not fit the new app. Wait until it has arrived, or set one that fits.`,
      asked,
    );
  return migrates
    ? change(`${name} is migrated by the app, with a function that only the board can run.`, problem)
    : undefined;
}

function droppedFields({ present, next }: ValueChange): readonly string[] {
  if (present.fields === undefined || next.fields === undefined) return [];
  return present.fields
    .map(({ name }) => name)
    .filter((name) => !next.fields?.some((one) => one.name === name));
}

/** Returns the rest of a sentence, such as "must be a number from 0 to 200, not 250". */
function problemOf(
  value: Value | Table | undefined,
  { next, isChecked }: ValueChange,
  units: readonly Units[],
): string | undefined {
  // The release of an app that does not check its values describes a table only as the text that names it.
  if (value === undefined || (typeof value === "object" && next.fields === undefined && !isChecked))
    return undefined;
  const type = Array.isArray(value) ? "list" : typeof value === "object" ? "record" : typeof value;
  if (type !== next.type) return `is a ${type}, and must be a ${next.type}`;
  if (typeof value !== "object") return misfitIn(next, value, units[0]);
  for (const [at, row] of ([value].flat() as readonly TableRow[]).entries())
    for (const field of next.fields ?? []) {
      const cell = Object.hasOwn(row, field.name) ? row[field.name] : undefined;
      const misfit = misfitIn(
        field,
        cell,
        units.find((one) => one.field === field.name),
      );
      if (misfit !== undefined) return `${field.name}${type === "list" ? ` in row ${at + 1}` : ""} ${misfit}`;
    }
  return undefined;
}

function misfitIn(
  field: FormField | SavedDeclaration,
  value: Value | undefined,
  units: Units | undefined,
): string | undefined {
  if (typeof value !== "number") return misfitOf(field, value);
  const number = (units && inNewUnit(value, units)) ?? value;
  // Boards describe their limits in single precision.
  const limit = [field.min, field.max].find(
    (one) => one !== undefined && Math.fround(one) === Math.fround(number),
  );
  return misfitOf(field, limit ?? number);
}

function shown(value: Value | Table | undefined, unit: string): string {
  return typeof value === "number" ? `${value} ${spellingOf(unit)}`.trim() : JSON.stringify(value);
}
