/**
 * Keeps numbers meaningful when a new version of a board's app declares another unit.
 *
 * A metric stays in the unit that it had first, as that of a third-party device does. Its readings are converted when
 * they are read from the log, so the history, the rules and the uplink all see one unit. Readings in a unit that does
 * not convert become a metric of their own.
 *
 * A state is shown as the app declares it, because people set it. So the row notes since when it has had each unit.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { StateDescription } from "../../../../protocols/state-descriptions.ts";
import { convertedAsSaved, type Place } from "../../../model/temperatures.ts";
import { converted } from "../../../model/units.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import type { MetricNames } from "../ingest/record-context.ts";

/** Beyond this, a state forgets its second oldest unit. The first stays, because rules count in it. */
const STATE_UNITS_MAX = 8;

interface UnitSince {
  readonly unit: string;
  readonly fromMs: number;
}

export interface UnitChanges {
  /** The first unit of each metric that an app has declared in another one since. */
  metricUnits?: Readonly<Record<string, string>>;
  /** The units that each of a board's states has had. The oldest comes first. */
  stateUnits?: Readonly<Record<string, readonly UnitSince[]>>;
}

/** What this needs of a device's row. */
interface Row extends UnitChanges {
  readonly helloBoot: number;
  readonly boots: readonly { readonly boot: number; readonly metrics: MetricNames }[];
  readonly values: Readonly<Record<string, { readonly unit: string }>>;
  readonly reported: { readonly states?: readonly StateDescription[] };
}

interface Reporting {
  readonly reported: Row["reported"] & { readonly entries: Readonly<Record<string, Value>> };
}

type Metric = MetricNames[number];

/** Returns the name and the unit under which the readings of a board's metric are stored. */
export function storedMetric(row: Row, declared: Metric): Metric {
  const { name, unit } = declared;
  const first = entryOf(row.metricUnits, name) ?? row.values[name]?.unit;
  // A number without a unit is taken as it is.
  if (!first || !unit || first === unit) return declared;
  if (converted(1, unit, first) !== undefined) return { name, unit: first };
  return { name: [name, ...(unit.replace("%", "pct").match(/[a-z\d]+/gi) ?? ["other"])].join("-"), unit };
}

/** Returns a board's reading in the unit in which it is stored. */
export function storedValue(value: number, declared: Metric, stored: Metric): number {
  return stored === declared ? value : (converted(value, declared.unit, stored.unit) ?? value);
}

/** Returns the metrics as the newest hello declares them. */
export function declaredMetrics({ boots, helloBoot }: Pick<Row, "boots" | "helloBoot">): MetricNames {
  return boots.find(({ boot }) => boot === helloBoot)?.metrics ?? [];
}

/** Returns the metrics of the newest hello as they are stored. */
export function presentMetrics(row: Row): MetricNames {
  const declared = declaredMetrics(row);
  return isAdapterBoot(row.helloBoot) ? declared : declared.map((one) => storedMetric(row, one));
}

/** Takes the metrics of a board's hello, before the row does. A row that is rebuilt has no values to tell their units. */
export function noteMetricUnits(row: Row, metrics: MetricNames): void {
  const before = declaredMetrics(row);
  for (const { name, unit } of metrics) {
    const first = row.values[name]?.unit ?? before.find((one) => one.name === name)?.unit;
    if (first && unit && first !== unit) row.metricUnits = { [name]: first, ...row.metricUnits };
  }
}

/** Notes the units of the states that the row describes now. */
export function noteStateUnits(row: Row, wallMs: number): void {
  for (const { name, unit } of row.reported.states ?? []) {
    const units = unitsOfState(row, name);
    if (!unit || units.at(-1)?.unit === unit) continue;
    const all = [...units, { unit, fromMs: units.length === 0 ? 0 : Math.floor(wallMs) }];
    row.stateUnits = { ...row.stateUnits, [name]: all.length > STATE_UNITS_MAX ? all.toSpliced(1, 1) : all };
  }
}

/** Returns the unit that a board's state had at a time. Without a time, it returns the last one. */
export function unitOfState(
  row: UnitChanges,
  state: string,
  atMs = Number.POSITIVE_INFINITY,
): string | undefined {
  return unitsOfState(row, state).findLast(({ fromMs }) => fromMs <= atMs)?.unit;
}

/** Returns the first unit of a board's state, if numbers mean something else in its last one. */
export function formerUnitOf(row: UnitChanges, state: string): string | undefined {
  const [first] = unitsOfState(row, state);
  return first && converted(1, first.unit, unitOfState(row, state) ?? "", false) !== 1
    ? first.unit
    : undefined;
}

/** Returns a state's earlier value in its last unit, or null if the two units do not convert. */
export function inLastUnit(
  row: UnitChanges & Reporting,
  state: string,
  value: Value | null,
  atMs: number,
): Value | null {
  if (typeof value !== "number") return value;
  const place = { ...placeOfState(row, state), unit: unitOfState(row, state) };
  return convertedAsSaved(value, unitOfState(row, state, Math.ceil(atMs)) ?? "", place) ?? null;
}

/** Returns the unit, the range and the present value of a state. */
export function placeOfState({ reported }: Reporting, state: string): Place {
  const { unit, accepts } = reported.states?.find(({ name }) => name === state) ?? {};
  return { ...accepts, unit, usual: entryOf(reported.entries, state) };
}

/** Adds what another node's row knows. The longer past of a state wins. */
export function takeUnitChanges(row: UnitChanges, told: UnitChanges): void {
  if (told.metricUnits !== undefined) row.metricUnits = { ...told.metricUnits, ...row.metricUnits };
  for (const [state, units] of Object.entries(told.stateUnits ?? {}))
    if (units.length > unitsOfState(row, state).length)
      row.stateUnits = { ...row.stateUnits, [state]: units };
}

function unitsOfState({ stateUnits }: UnitChanges, state: string): readonly UnitSince[] {
  return entryOf(stateUnits, state) ?? [];
}

function entryOf<Entry>(all: Readonly<Record<string, Entry>> | undefined, name: string): Entry | undefined {
  return all !== undefined && Object.hasOwn(all, name) ? all[name] : undefined;
}
