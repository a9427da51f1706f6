/**
 * Predicts what a new app will make of a device's saved values. The board decides that itself during its trial,
 * because its values may have changed since. The plan keeps a device from a trial that would fail, and from a change
 * of meaning that the board could not notice.
 */
import type { FormField, Table, TableRow } from "../../../../../protocols/app-data.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { BuildNeeds, SavedDeclaration } from "../../../../../protocols/release-needs.ts";
import { misfitOf } from "../../../../model/app-data/forms.ts";
import { converted, spellingOf, ucumOf } from "../../../../model/units.ts";
import { type PresentValue, presentValue, savedNames } from "./present-values.ts";
import { change, leftOut, type Note, type Unit, unchecked } from "./unit.ts";

const MIGRATE = "give the app a `migrate` function";

interface Subject {
  readonly unit: Unit;
  readonly build: BuildNeeds;
  readonly isForced: boolean;
  /** The running app has noted the units and references of its values in the flash. */
  readonly isNoted: boolean;
}

/** `running` is what the release needs that the device runs. */
export function valueNotes(
  unit: Unit,
  running: BuildNeeds | undefined,
  build: BuildNeeds,
  isForced: boolean,
): readonly Note[] {
  const isNoted = unit.checksSavedValues === true || running?.checksSavedValues === true;
  const subject = { unit, build, isForced, isNoted };
  const notes = build.saved.flatMap((next) => {
    const present =
      presentValue(unit, running, next.name) ??
      (next.wasNamed === undefined ? undefined : presentValue(unit, running, next.wasNamed));
    return present === undefined ? [] : notesOfValue(subject, present, next);
  });
  const isUsed = (name: string): boolean =>
    build.saved.some((one) => one.name === name || one.wasNamed === name);
  const unused = savedNames(unit, running).filter((name) => !isUsed(name));
  if (build.checksSavedValues && (running !== undefined || build.saved.length > 0))
    notes.push(
      ...unused.map((name) => change(`\`${name}\` is no longer used. What is saved of it stays in flash.`)),
    );
  else if (!build.checksSavedValues && unused.length > 0)
    notes.push(unchecked("The new app does not describe or check its settings, so they are not compared."));
  return [...notes, ...gapsOf(subject, running)];
}

/** Returns what the gateway cannot know of this device. */
function gapsOf({ unit, build, isNoted }: Subject, running: BuildNeeds | undefined): readonly Note[] {
  const hasTotals = build.saved.some(({ kind }) => kind === "total");
  const hasSettings = build.saved.some(({ kind }) => kind !== "total");
  const gaps = [
    hasSettings &&
      unit.stopped !== undefined &&
      "The app is stopped, so its values are not known. The board checks them during the trial.",
    hasSettings &&
      !isNoted &&
      "The running app has not noted the units of its values, as apps of 0.6.0 and before do not. The plan relies on what the device reports.",
    hasTotals &&
      running === undefined &&
      "The gateway does not have the running app's release, so its totals are not compared.",
    hasTotals &&
      unit.checksSavedValues !== true &&
      "Firmware of 0.6.0 and before does not save its totals before it restarts, so the part that is not saved yet may be lost.",
  ];
  return gaps.flatMap((text) => (text ? unchecked(text) : []));
}

function notesOfValue(subject: Subject, present: PresentValue, next: SavedDeclaration): readonly Note[] {
  const name = `\`${next.name}\``;
  // The board takes the noted unit, or else the former one that the app names, or else its own.
  const assumed = subject.isNoted ? present.unit : (next.wasUnit ?? next.unit ?? "");
  const meaning = [
    ...unitNotes(subject, present, next, assumed),
    ...columnNotes(subject, present, next),
    ...referenceNotes(subject, present, next),
  ];
  if (meaning.some(({ kind }) => kind === "left-out")) return meaning;
  const notes = present.name === next.name ? [] : [change(`\`${present.name}\` is renamed to ${name}.`)];
  if (isOtherUnit(assumed, next.unit)) notes.push(...ruleNotes(subject, present, next));
  const convert = (value: Value): Value | undefined =>
    typeof value === "number" ? inUnit(value, assumed, next.unit) : value;
  const { initial } = present.declared ?? {};
  const isUntouched = !present.isDecided && initial !== undefined && present.value === initial;
  if (isUntouched && convert(initial) !== next.initial)
    return [
      ...notes,
      change(
        `The default of ${name} changes from ${shown(initial, assumed)} to ${shown(next.initial, next.unit)}, and nobody has set this value.`,
      ),
    ];
  const misfit = misfitNote(subject, present, next, assumed);
  if (misfit !== undefined) return [...notes, misfit];
  const { value } = present;
  if (isOtherUnit(assumed, next.unit))
    notes.push(
      change(
        `${name} is converted from ${spellingOf(assumed)} to ${spellingOf(next.unit ?? "")}.`,
        typeof value === "number"
          ? `${shown(value, assumed)} becomes ${shown(convert(value), next.unit)}`
          : undefined,
      ),
    );
  const mayBeDefault = present.declared === undefined && !present.isDecided && typeof value !== "object";
  if (mayBeDefault && value !== undefined && next.initial !== undefined && convert(value) !== next.initial)
    notes.push(
      unchecked(
        `Nobody has set ${name} at the gateway. Unless the board has saved it, it takes the new default of ${shown(next.initial, next.unit)}.`,
        `now ${shown(value, assumed)}`,
      ),
    );
  if (next.hasCheck)
    notes.push(unchecked(`The app checks ${name} with a function, which only the board can run.`));
  return [...notes, ...meaning];
}

/** Says whether the board would read the saved number in the unit that it has. */
function unitNotes(
  { build, isNoted }: Subject,
  present: PresentValue,
  next: SavedDeclaration,
  assumed: string,
): readonly Note[] {
  const name = `\`${next.name}\``;
  // An app that converts has left the flash in the unit of the app before it.
  const former = [present.unit, present.declared?.wasUnit].find((one) => isOtherUnit(one, next.unit));
  if (!build.checksSavedValues && former !== undefined)
    return [
      leftOut(
        `${name} was saved in ${spellingOf(former)}, and the new app would read that number as ${spellingOf(next.unit ?? "")}, because it does not check its values. Keep the unit, or give the value a new name.`,
      ),
    ];
  if (isOtherUnit(present.unit, assumed))
    return [
      leftOut(
        `${name} is in ${spellingOf(present.unit)}, which the running app has not noted, so the new app would read it as ${spellingOf(assumed)}. Declare it with \`wasUnit: "${present.unit}"\`.`,
      ),
    ];
  return !isNoted &&
    present.unit === "" &&
    present.declared === undefined &&
    assumed !== "" &&
    next.type === "number"
    ? [
        unchecked(
          `The device does not report the unit of ${name}. The new app reads it as ${spellingOf(assumed)}.`,
        ),
      ]
    : [];
}

function columnNotes(
  _subject: Subject,
  { fields = [] }: PresentValue,
  next: SavedDeclaration,
): readonly Note[] {
  return (next.fields ?? []).flatMap(({ name, unit }) => {
    const former = fields.find((one) => one.name === name)?.unit;
    return isOtherUnit(former, unit)
      ? leftOut(
          `The field \`${name}\` of \`${next.name}\` changes from ${spellingOf(former ?? "")} to ${spellingOf(unit ?? "")}, which the board cannot convert. Give the field a new name, and ${MIGRATE}.`,
        )
      : [];
  });
}

function referenceNotes(
  { build, isNoted }: Subject,
  { references }: PresentValue,
  next: SavedDeclaration,
): readonly Note[] {
  if (next.references === undefined) return [];
  const name = `\`${next.name}\``;
  if (references === undefined)
    return isNoted ? [] : [unchecked(`The references with which ${name} was calibrated are not known.`)];
  const [was, is] = [references.join(" and "), next.references.join(" and ")];
  const assumed = isNoted ? was : (next.wasReferences ?? next.references).join(" and ");
  if (!build.checksSavedValues && was !== is)
    return [
      leftOut(
        `${name} was calibrated at ${was}, and the new app would apply that at ${is}, because it does not check its values. Keep the references, or give the calibration a new name.`,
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

/** A rule's number has no unit, so it would mean something else as soon as the device runs the release. */
function ruleNotes(
  { unit, isForced }: Subject,
  present: PresentValue,
  next: SavedDeclaration,
): readonly Note[] {
  const rules = (unit.rules ?? []).filter(({ state }) => state === present.name || state === next.name);
  return [...new Set(rules.map(({ by }) => by))].map((by) => {
    const text = `The ${by} sets \`${next.name}\`, and its number will then mean ${spellingOf(next.unit ?? "")}.`;
    return isForced ? change(text) : leftOut(`${text} Pause or change it, and then add --force.`);
  });
}

/** Returns what happens if the present value, or the one that is on its way, does not fit the new declaration. */
function misfitNote(
  { build }: Subject,
  present: PresentValue,
  next: SavedDeclaration,
  from: string,
): Note | undefined {
  const name = `\`${next.name}\``;
  // The board moves a calibration to new references before it checks the range.
  if (next.references !== undefined && String(present.references) !== String(next.references))
    return undefined;
  const problem = problemOf(present.value, present, next, from);
  const asked = present.asked === undefined ? undefined : problemOf(present.asked, present, next, from);
  if (problem !== undefined && next.migrates && build.checksSavedValues)
    return change(
      `${name} does not fit as it is, so the app migrates it. Only the board can run that function.`,
      problem,
    );
  if (problem !== undefined)
    return leftOut(`${name} does not fit the new app. Set a value that fits, or ${MIGRATE}.`, problem);
  return asked === undefined
    ? undefined
    : leftOut(
        `A value of ${name} that has not reached the device yet does not fit the new app. Set a value that fits.`,
        asked,
      );
}

/** Returns the rest of a sentence, such as "must be a number from 0 to 200, not 250". */
function problemOf(
  value: Value | Table | undefined,
  present: PresentValue,
  next: SavedDeclaration,
  from: string,
): string | undefined {
  if (next.type === "number" && inUnit(1, from, next.unit) === undefined)
    return `is in ${spellingOf(from)}, which does not convert to ${spellingOf(next.unit ?? "")}`;
  const type = value === undefined ? present.declared?.type : typeOf(value);
  if (type !== undefined && type !== next.type) return `is a ${type}, and must be a ${next.type}`;
  if (value === undefined) return undefined;
  if (typeof value === "object") return problemOfTable(value, next.fields ?? []);
  const { initial: _initial, fields: _fields, ...field } = next;
  return misfitOf(field, typeof value === "number" ? inUnit(value, from, next.unit) : value);
}

function problemOfTable(table: Table, fields: readonly FormField[]): string | undefined {
  const rows = (Array.isArray(table) ? table : [table]) as readonly TableRow[];
  for (const [at, row] of rows.entries())
    for (const field of fields) {
      const misfit = misfitOf(field, Object.hasOwn(row, field.name) ? row[field.name] : undefined);
      if (misfit !== undefined)
        return `${field.name}${Array.isArray(table) ? ` in row ${at + 1}` : ""} ${misfit}`;
    }
  return undefined;
}

function typeOf(value: Value | Table): string {
  return Array.isArray(value) ? "list" : typeof value === "object" ? "record" : typeof value;
}

/** A value that only gains or loses a unit keeps its number. */
function isOtherUnit(from = "", to = ""): boolean {
  return from !== "" && to !== "" && from !== to && ucumOf(from) !== ucumOf(to);
}

function inUnit(value: number, from: string, to = ""): number | undefined {
  return isOtherUnit(from, to) ? converted(value, from, to) : value;
}

function shown(value: Value | undefined, unit = ""): string {
  return typeof value === "number" ? `${value} ${spellingOf(unit)}`.trim() : JSON.stringify(value);
}
