/**
 * Saves and loads the devices' rows. Most of a row describes the device's metrics, which seldom change. While
 * they stay the same, a checkpoint saves only the rest of the row, under a key of its own.
 */
import { handOver, type StateReader, type StateTransaction } from "../../store/state-store.ts";
import type { BootClock } from "./boot-clocks.ts";
import { appliedEnd, DEVICE_END, DEVICE_PREFIX, decodeJson, encodeJson } from "./checkpoint.ts";
import { type DeviceRow, decodeRow, encodeRow } from "./device-row.ts";

const UPDATE_PREFIX = "gateway/device-update/";
const UPDATE_END = "gateway/device-update0";
/**
 * The place in the log at which the updates were saved. Version 0.2.0 does not know them. If it has run on
 * the folder since, the state is at another place, and the updates are older than the rows.
 */
const UPDATED_KEY = "gateway/devices-updated";

interface RowUpdate extends Omit<DeviceRow, "model" | "boots" | "values"> {
  readonly boots: readonly Omit<BootClock, "metrics">[];
  readonly values: readonly (readonly [metric: string, value: number, ageMs: number, unit: string])[];
}

/**
 * Returns the keys without which a saved row may be out of date, its own update first. Other keys have none.
 */
export function updateKeysOf(key: string): readonly string[] {
  return key.startsWith(DEVICE_PREFIX) ? [UPDATE_PREFIX + key.slice(DEVICE_PREFIX.length), UPDATED_KEY] : [];
}

export class SavedRows {
  /** The descriptions that each saved row has. They are replaced and never changed, so identity counts. */
  readonly #descriptions = new Map<DeviceRow, readonly unknown[]>();
  /** The rows that have an update. */
  readonly #updated = new Set<DeviceRow>();
  readonly #outdated: DeviceRow[] = [];

  load(state: StateReader): Map<string, DeviceRow> {
    const rows = new Map<string, DeviceRow>();
    const updates = new Map(state.range({ from: UPDATE_PREFIX, to: UPDATE_END }));
    const areCurrent = decodeJson(state.get(UPDATED_KEY)) === appliedEnd(state);
    for (const [, value] of state.range({ from: DEVICE_PREFIX, to: DEVICE_END })) {
      const saved = decodeRow(value);
      const update = decodeJson(updates.get(UPDATE_PREFIX + saved.id)) as RowUpdate | undefined;
      const row = update !== undefined && areCurrent ? withUpdate(saved, update) : saved;
      rows.set(row.id, row);
      this.#descriptions.set(row, descriptionsOf(row));
      if (update !== undefined) this.#updated.add(row);
      if (update !== undefined && !areCurrent) this.#outdated.push(row);
    }
    return rows;
  }

  /** The transaction must already have the checkpoint's place in the log. */
  save(transaction: StateTransaction, rows: Iterable<DeviceRow>): void {
    for (const row of this.#outdated.splice(0)) this.#saveInFull(transaction, row);
    for (const row of rows) {
      const [saved, now] = [this.#descriptions.get(row), descriptionsOf(row)];
      if (saved?.length === now.length && saved.every((one, at) => one === now[at])) {
        handOver(transaction, UPDATE_PREFIX + row.id, encodeJson(updateOf(row)));
        this.#updated.add(row);
      } else this.#saveInFull(transaction, row);
    }
    handOver(transaction, UPDATED_KEY, encodeJson(appliedEnd(transaction)));
  }

  /** Saves these rows and all that have an update in full, as version 0.2.0 reads them. */
  saveInFull(transaction: StateTransaction, rows: Iterable<DeviceRow> = []): void {
    for (const row of new Set([...rows, ...this.#updated])) this.#saveInFull(transaction, row);
    transaction.delete(UPDATED_KEY);
  }

  #saveInFull(transaction: StateTransaction, row: DeviceRow): void {
    handOver(transaction, DEVICE_PREFIX + row.id, encodeRow(row));
    this.#descriptions.set(row, descriptionsOf(row));
    if (this.#updated.delete(row)) transaction.delete(UPDATE_PREFIX + row.id);
  }
}

function descriptionsOf({ model, boots }: DeviceRow): readonly unknown[] {
  return [model, ...boots.map(({ metrics }) => metrics)];
}

function updateOf({ model: _, boots, values, ...rest }: DeviceRow): RowUpdate {
  const seenMs = Math.floor(rest.lastSeenMs);
  return Object.assign(rest, {
    boots: boots.map(({ metrics: _, ...clock }) => clock),
    values: Object.entries(values).map(
      ([metric, { value, timeMs, unit }]) => [metric, value, seenMs - timeMs, unit] as const,
    ),
  });
}

function withUpdate({ model, boots }: DeviceRow, update: RowUpdate): DeviceRow {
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
