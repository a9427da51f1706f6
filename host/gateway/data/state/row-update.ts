/**
 * What a checkpoint saves of a row whose metrics are described as before. A short update has only the fields
 * that differ from the saved row, and the latest values without their names. Version 0.4.0 reads only the
 * long one, which has all fields.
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

/** The names in a row, and then each field. Objects are hashed, because a fleet's rows are large. */
export type Fingerprint = readonly unknown[];

export function longUpdate(row: DeviceRow): LongUpdate {
  const seenMs = Math.floor(row.lastSeenMs);
  const values = Object.entries(row.values).map(
    ([metric, { value, timeMs, unit }]) => [metric, value, seenMs - timeMs, unit] as const,
  );
  return Object.assign(fieldsOf(row), { values });
}

export function fingerprintOf(row: DeviceRow): Fingerprint {
  const units = Object.values(row.values).map(({ unit }) => unit);
  const names = [Object.keys(row), Object.keys(row.counts), Object.keys(row.values), units];
  return [names, ...Object.values(fieldsOf(row))].map((one) => (typeof one === "object" ? hashOf(one) : one));
}

/** Returns undefined if the row has other fields, metrics or units than the saved one. */
export function shortUpdate(row: DeviceRow, saved: Fingerprint | undefined): ShortUpdate | undefined {
  const now = saved && fingerprintOf(row);
  if (now === undefined || now[0] !== saved?.[0]) return undefined;
  const changed = Object.entries(fieldsOf(row)).filter(
    ([name], at) => name !== "counts" && now[at + 1] !== saved?.[at + 1],
  );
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

/** Returns 53 bits from two multiplicative hashes of the value's JSON. */
function hashOf(value: unknown): number {
  const text = JSON.stringify(value);
  let low = text.length;
  let high = 0;
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    low = Math.imul(low ^ (low >>> 15) ^ code, 0x9e37_79b1);
    high = Math.imul(high ^ (high >>> 13) ^ code, 0x85eb_ca77);
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}
