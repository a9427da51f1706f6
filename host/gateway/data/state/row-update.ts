/**
 * What a checkpoint saves of a row whose metrics are described as before. A short update has only the fields
 * that differ from the saved row, and the latest values without their names. A long update, as earlier
 * versions stored it, has all fields, and is only read.
 */
import type { BootClock } from "./boot-clocks.ts";
import type { DeviceRow } from "./device-row.ts";

interface Fields extends Omit<DeviceRow, "model" | "boots" | "values"> {
  readonly boots: readonly Omit<BootClock, "metrics">[];
}

interface LongUpdate extends Fields {
  readonly values: readonly (readonly [metric: string, value: number, ageMs: number, unit: string])[];
}

/** The last age also counts for all further values. */
type ShortUpdate = [changed: Partial<Fields>, counts: number[], values: number[], agesMs: number[]];

export type RowUpdate = LongUpdate | ShortUpdate;

/**
 * A row as it was saved in full. Messages and hellos replace most fields, so comparing references finds their
 * changes. A field that they change in place must be in FLATTENED or in ALWAYS_SAVED.
 */
export interface SavedForm {
  readonly fields: DeviceRow;
  readonly names: readonly unknown[];
  readonly parts: readonly (readonly unknown[])[];
}

/** These seldom change, so their parts are compared. */
const FLATTENED = ["boots", "recentSessions", "stateWords"];
/** These lists are short, and most messages change them. None is ever emptied in place. */
const ALWAYS_SAVED: ReadonlySet<string> = new Set(["numbers", "forwarded", "otherLives", "estimated"]);
/** An update has these in another form, or not at all. */
const APART: ReadonlySet<string> = new Set(["model", "values", "counts"]);

export function savedFormOf(row: DeviceRow): SavedForm {
  return { fields: { ...row }, names: namesOf(row), parts: partsOf(row) };
}

export function areSame(one: readonly unknown[] | undefined, other: readonly unknown[]): boolean {
  return one?.length === other.length && one.every((part, at) => part === other[at]);
}

/** Returns undefined if the row has other fields, metrics or units than the saved one. */
export function shortUpdate(row: DeviceRow, saved: SavedForm | undefined): ShortUpdate | undefined {
  const keys = Object.keys(row) as (keyof DeviceRow)[];
  if (!saved || !areSame(Object.keys(saved.fields), keys) || !areSame(saved.names, namesOf(row)))
    return undefined;
  const parts = partsOf(row);
  const changed = keys
    .filter((name) => {
      const at = FLATTENED.indexOf(name);
      if (at >= 0) return !areSame(saved.parts[at], parts[at] ?? []);
      if (ALWAYS_SAVED.has(name) && (row[name] as readonly unknown[] | undefined)?.length) return true;
      return !APART.has(name) && row[name] !== saved.fields[name];
    })
    .map((name) => [name, name === "boots" ? fieldsOf(row).boots : row[name]]);
  // JSON would leave such a field out.
  if (changed.some(([, value]) => value === undefined)) return undefined;
  const latest = Object.values(row.values);
  const agesMs = latest.map(({ timeMs }) => Math.floor(row.lastSeenMs) - timeMs);
  while (agesMs.length > 1 && agesMs.at(-1) === agesMs.at(-2)) agesMs.pop();
  return [Object.fromEntries(changed), Object.values(row.counts), latest.map(({ value }) => value), agesMs];
}

export function withUpdate(saved: DeviceRow, given: RowUpdate): DeviceRow {
  const { model, boots } = saved;
  const update = Array.isArray(given) ? lengthened(saved, given) : given;
  const seenMs = Math.floor(update.lastSeenMs);
  return {
    // The next short update needs the fields in the order of the saved row.
    ...(Array.isArray(given) && saved),
    ...update,
    ...(model && { model }),
    boots: update.boots.map((clock, at) => ({ ...clock, metrics: boots[at]?.metrics ?? [] })),
    values: Object.fromEntries(
      update.values.map(([metric, value, ageMs, unit]) => [metric, { value, timeMs: seenMs - ageMs, unit }]),
    ),
  };
}

function lengthened(saved: DeviceRow, [changed, counts, values, agesMs]: ShortUpdate): LongUpdate {
  return {
    ...fieldsOf(saved),
    ...changed,
    counts: Object.fromEntries(
      Object.keys(saved.counts).map((name, at) => [name, counts[at]]),
    ) as DeviceRow["counts"],
    values: Object.entries(saved.values).map(([metric, { unit }], at) => [
      metric,
      values[at] as number,
      agesMs[at] ?? agesMs.at(-1) ?? 0,
      unit,
    ]),
  };
}

function fieldsOf({ model: _, boots, values: _values, ...rest }: DeviceRow): Fields {
  return Object.assign(rest, { boots: boots.map(({ metrics: _, ...clock }) => clock) });
}

function namesOf({ counts, values }: DeviceRow): unknown[] {
  return Object.keys(counts).concat(
    Object.keys(values),
    Object.values(values).map(({ unit }) => unit),
  );
}

/** Returns the parts of the fields in FLATTENED. */
function partsOf({ boots, recentSessions, stateWords }: DeviceRow): unknown[][] {
  const clocks: unknown[] = [];
  for (const clock of boots) clocks.push(...Object.values(clock));
  return [clocks, [...recentSessions], stateWords ? [true, ...Object.entries(stateWords).flat()] : []];
}
