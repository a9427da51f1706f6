/** Finds the temperatures that a board would convert in one way, although they may be meant in the other. */
import type { Table, TableRow } from "../../../../../protocols/app-data.ts";
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { bothReadingsText, convertedFor, isOtherTemperatureUnit } from "../../../../model/temperatures.ts";
import { converted, spellingOf } from "../../../../model/units.ts";
import { inNewUnit, nameOf, type Units, type ValueChange } from "./meaning.ts";
import { change, leftOut, type Note, type Unit } from "./unit.ts";

/** Stands for the values of a stopped app. It is ambiguous unless the declaration alone decides. */
const UNKNOWN_VALUE = 1;

export function temperatureNote(
  { present, next }: ValueChange,
  units: Units,
  { totals }: Unit,
  isForced: boolean,
): Note | undefined {
  const { field, from, to, place } = units;
  // The app's function gets such a value in any case, so the release has said what to do.
  if (!isOtherTemperatureUnit(from, to) || (next.migrates && present.name !== next.name)) return undefined;
  const total = next.kind === "total" ? totals?.find(({ name }) => name === present.name) : undefined;
  const value = present.value ?? total?.value;
  const numbers = present.references ?? [
    ...(value === undefined ? [UNKNOWN_VALUE] : numbersIn(value, field)),
    ...numbersIn(present.asked, field),
  ];
  const takenOf = (number: number): number | undefined =>
    next.references === undefined ? inNewUnit(number, units) : converted(number, from, to, false);
  const meant = { ...place, usual: next.references?.at(-1) ?? place.usual };
  const doubtful = numbers.find((number) => convertedFor(number, from, meant) !== takenOf(number));
  if (doubtful === undefined) return undefined;
  const isPlain = takenOf(doubtful) === converted(doubtful, from, to, false);
  const [taken, other] = isPlain ? ["temperature", "difference"] : ["difference", "temperature"];
  const detail = value === undefined ? undefined : bothReadingsText(doubtful, from, to);
  const text = `${nameOf(next, units)} changes from ${spellingOf(from)} to ${spellingOf(to)}, and the new app takes it for a ${taken}.`;
  const remedy = isPlain
    ? "keep its unit, or declare it in K with a default below 100"
    : "give it a default above 100 K";
  return isForced
    ? change(text, detail)
    : leftOut(`${text} If that is right, add --force. If it is a ${other}, ${remedy}.`, detail);
}

function numbersIn(value: Value | Table | undefined, field: string | undefined): readonly number[] {
  const rows = typeof value === "object" ? ([value].flat() as readonly TableRow[]) : [];
  const values = field === undefined ? [value] : rows.map((row) => row[field]);
  return values.filter((one) => typeof one === "number");
}
