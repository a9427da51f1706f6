/** Lists what a board leaves to its replacement, and says what the new board can do with each value. */
import type { Total } from "../../../../protocols/app-data.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Forms } from "../../../model/app-data/exchange.ts";
import type { Inherited, StoredTable } from "../../../model/app-data/stored.ts";
import { tableFor, unitsOfTable } from "../../../model/app-data/table-units.ts";
import { bothReadingsText, convertedFor, readingOf } from "../../../model/temperatures.ts";
import { converted } from "../../../model/units.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import type { Meanings } from "../../data/state/meanings.ts";
import { placeOfState } from "../../data/state/unit-changes.ts";
import { reportedIn } from "../outputs/device-terms.ts";
import { refusalOf } from "../outputs/refusals.ts";

const MAY_START = "It may start something, so set it yourself.";

/** What the gateway knows of a board. */
export interface Board {
  readonly row: DeviceRow;
  readonly forms: Forms | undefined;
  readonly totals: readonly Total[] | undefined;
  table(text: string): StoredTable | undefined;
}

export interface Handover {
  /** The new board notes this number with each total that it takes, so that it takes it only once. */
  readonly ticket: number;
  /** The board has served as this device or as another one, so its own totals are not to be added to the old board's. */
  readonly hasServed: boolean;
  /** What the old board was still to get from the one before it. */
  readonly open: readonly Inherited[];
  /** Returns the last value of a state that the old board no longer reports, because its app is stopped. */
  earlier(state: string): Value | undefined;
}

export type Fit = { readonly value: Value; readonly json?: string } | { readonly problem: string };

/** Returns the old board's settings, calibrations and totals. Switches are left out, and so is what its group keeps. */
export function inheritanceOf(
  old: Board,
  { ticket, hasServed, open, earlier }: Handover,
): readonly Inherited[] {
  const { row, forms, totals = [] } = old;
  const settings = (row.reported.states ?? []).flatMap((state): Inherited | [] => {
    const { name, unit, isReadOnly, isPlainState } = state;
    if (isReadOnly !== false || state.switch || state.isShared) return [];
    const value = reportedIn(row, name) ?? earlier(name);
    const units = unitsOfTable(forms, name);
    const table = units && old.table(String(value));
    return {
      name,
      kind: units?.references ? "calibration" : "setting",
      ...(value !== undefined && (!units || table) && { value }),
      ...(unit && { unit }),
      ...(table && { table: { json: table.json, units: table.units ?? units } }),
      ...(isPlainState && { isPlainState }),
    };
  });
  const waiting = open.filter(
    (one) => one.value !== undefined && !hasTaken(totals, one) && !isChangeKept(one, row),
  );
  const counted = totals.flatMap(({ name, unit, value, initial, wasAddedTo, wasSet }): Inherited | [] => {
    const due = waiting.find((one) => one.kind === "total" && one.name === name);
    if (due !== undefined) {
      const since = due.isCount ? (differenceIn(value - initial, unit, due.unit) ?? 0) : 0;
      return { ...due, value: Number(due.value) + since };
    }
    const isCount = wasAddedTo && !wasSet;
    return value === initial ? [] : { name, kind: "total", value, ...(unit && { unit }), isCount };
  });
  const all = [...counted, ...waiting, ...settings];
  return all
    .filter((one, at) => all.findIndex((other) => isSameValue(one, other)) === at)
    .map(
      ({ isAsked: _asked, isWanted: _wanted, problem: _problem, found: _found, change: _change, ...one }) =>
        one.kind === "total" ? { ...one, ticket, isCount: one.isCount === true && !hasServed } : one,
    );
}

/** Returns whether the board still has a change that somebody has made there. */
export function isChangeKept({ name, change }: Inherited, row: DeviceRow): boolean {
  return change !== undefined && change.original !== reportedIn(row, name);
}

export function hasTaken(totals: readonly Total[] | undefined, { name, ticket }: Inherited): boolean {
  return totals?.some((one) => one.name === name && one.ticket === ticket) === true;
}

/** Returns the old value as the new board's app has it, or why it has no place there. */
export function fitOf(one: Inherited, board: Board, meanings: Meanings): Fit {
  const { name, value, table } = one;
  const { row, forms, totals } = board;
  if (value === undefined) return { problem: "The old board had not reported it." };
  if (one.formerName !== undefined && reportedIn(row, name) === undefined)
    return {
      problem: `Version ${row.version} of the app has it as ${one.formerName}, and cannot take this value. Update the board, or set ${one.formerName} yourself.`,
    };
  if (one.kind === "total" && totals === undefined)
    return { problem: "The new board has not reported its totals." };
  if (table !== undefined) {
    const fit = tableFor(forms, name, table);
    return "json" in fit ? { value, json: fit.json } : fit;
  }
  const place = (one.kind === "total" ? totals : row.reported.states)?.find((other) => other.name === name);
  if (place === undefined)
    return {
      problem: `Version ${row.version} of the app has no value of this name. If it was renamed, set it yourself.`,
    };
  const terms = "initial" in place ? { unit: place.unit, usual: place.initial } : placeOfState(row, name);
  const isConverted = typeof value === "number" && one.unit && place.unit;
  if (isConverted && readingOf(value, one.unit, terms) === "ambiguous")
    return { problem: `It was ${bothReadingsText(value, one.unit, place.unit)}. Set it yourself.` };
  const meant = isConverted ? convertedFor(value, one.unit, terms) : value;
  if (meant === undefined) return { problem: `It was in ${one.unit}, and is now in ${place.unit}.` };
  if (one.kind === "total") return { value: meant };
  if (typeof meant !== typeof reportedIn(row, name) || unitsOfTable(forms, name))
    return { problem: "It has another type now." };
  const refusal = refusalOf(meanings, row, name, meant);
  return refusal === undefined ? { value: meant } : { problem: refusal };
}

/**
 * Returns why a value must not be restored at all, true if a person must ask for it, or false. Only an app that checks
 * its saved values, or whose loads wait, also says which of its states are no settings.
 */
export function cautionOf(one: Inherited, { row }: Board, loadsWait: boolean): string | boolean {
  if (one.kind !== "setting") return one.isCount !== true;
  if (one.table !== undefined) return false;
  if (!isSetting(one, row)) return MAY_START;
  return row.checksSavedValues || loadsWait ? false : typeof one.value === "boolean" ? MAY_START : true;
}

/** Returns whether it is a setting or a calibration, and neither a total nor a state that may start something. */
export function isSetting(one: Inherited, row: DeviceRow): boolean {
  const state = row.reported.states?.find(({ name }) => name === one.name);
  return one.kind !== "total" && !(one.isPlainState || state?.isPlainState || state?.switch);
}

/** A total and a setting may have the same name. */
function isSameValue(one: Inherited, other: Inherited): boolean {
  return one.name === other.name && (one.kind === "total") === (other.kind === "total");
}

function differenceIn(
  value: number,
  fromUnit: string | undefined,
  toUnit: string | undefined,
): number | undefined {
  return fromUnit && toUnit ? converted(value, fromUnit, toUnit, true) : value;
}
