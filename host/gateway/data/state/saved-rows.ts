/**
 * Saves and loads the devices' rows. Most of a row describes the device's metrics, which seldom change. While
 * they stay the same, a checkpoint saves only an update (row-update.ts), under a key of its own.
 */

import {
  applyChanges,
  type Change,
  type StateReader,
  type StateTransaction,
  type Work,
} from "../../../store/state-store.ts";
import { appliedEnd, DEVICE_END, DEVICE_PREFIX, decodeJson, encodeJson } from "./checkpoint.ts";
import type { DeviceRow } from "./device-row.ts";
import {
  areSame,
  type RowUpdate,
  type SavedForm,
  savedFormOf,
  shortUpdate,
  withUpdate,
} from "./row-update.ts";
import { SharedModels } from "./shared-models.ts";
import { upgradeRow } from "./upgrade-row.ts";

const UPDATE_PREFIX = "gateway/device-update/";
const UPDATE_END = "gateway/device-update0";
/**
 * The place in the log at which the updates were saved. Version 0.2.0 does not know them. If it has run on
 * the folder since, the state is at another place, and the updates are older than the rows.
 */
const UPDATED_KEY = "gateway/devices-updated";

/**
 * Returns the keys without which a saved row may be out of date, its own update first. Other keys have none.
 */
export function updateKeysOf(key: string): readonly string[] {
  return key.startsWith(DEVICE_PREFIX) ? [UPDATE_PREFIX + key.slice(DEVICE_PREFIX.length), UPDATED_KEY] : [];
}

export class SavedRows {
  /** The descriptions that each saved row has. They are replaced and never changed, so identity counts. */
  readonly #descriptions = new Map<DeviceRow, readonly unknown[]>();
  /** The rows as they were saved in full, if only messages and hellos have changed them since. */
  readonly #savedForms = new Map<DeviceRow, SavedForm>();
  /** The rows that have an update. */
  readonly #updated = new Set<DeviceRow>();
  readonly #outdated: DeviceRow[] = [];
  /** The rows that the running checkpoint has not encoded yet. */
  #waiting = new Set<DeviceRow>();
  /** What is encoded, and not yet in the checkpoint. */
  readonly #encoded: Change[] = [];
  readonly #models = new SharedModels();
  readonly #inFull: boolean;

  /** With `inFull`, each row is saved whole and with its own lists, so that a repair can take it by itself. */
  constructor(inFull = false) {
    this.#inFull = inFull;
  }

  /** Loads the rows of all devices, or only of these. */
  load(state: StateReader, only?: Iterable<string>): Map<string, DeviceRow> {
    const rows = new Map<string, DeviceRow>();
    const entries = (from: string, to: string) =>
      only === undefined
        ? state.range({ from, to })
        : [...only].flatMap((id) => {
            const value = state.get(from + id);
            return value === undefined ? [] : [[from + id, value] as const];
          });
    const updates = new Map(entries(UPDATE_PREFIX, UPDATE_END));
    const areCurrent = decodeJson(state.get(UPDATED_KEY)) === appliedEnd(state);
    this.#models.load(state);
    for (const [, value] of entries(DEVICE_PREFIX, DEVICE_END)) {
      const saved = this.#models.decode(value);
      const update = decodeJson(updates.get(UPDATE_PREFIX + saved.id)) as RowUpdate | undefined;
      const row = upgradeRow(update !== undefined && areCurrent ? withUpdate(saved, update) : saved);
      rows.set(row.id, row);
      this.#descriptions.set(row, descriptionsOf(row));
      if (update === undefined || Array.isArray(update)) this.#savedForms.set(row, savedFormOf(saved));
      if (update !== undefined) this.#updated.add(row);
      if (update !== undefined && !areCurrent) this.#outdated.push(row);
    }
    return rows;
  }

  /** Call it before a row changes, so that a running checkpoint gets the row as it was at its start. */
  beforeChange(row: DeviceRow): void {
    if (this.#waiting.delete(row)) this.#encode(row);
  }

  /** Call it before anything but a message or a hello changes a row. Its next save is then a whole one. */
  beforeRevision(row: DeviceRow): void {
    this.beforeChange(row);
    this.#savedForms.delete(row);
  }

  /**
   * Takes the set of rows over, and returns a step for each. The transaction must already have the checkpoint's
   * place in the log.
   */
  setAside(transaction: StateTransaction, rows: Set<DeviceRow>): Iterable<Work> {
    this.#waiting = rows;
    for (const row of this.#outdated) this.#descriptions.delete(row);
    for (const row of this.#outdated.splice(0)) rows.add(row);
    if (!this.#inFull) transaction.put(UPDATED_KEY, encodeJson(appliedEnd(transaction)));
    return this.#steps();
  }

  *#steps(): Generator<Work> {
    const put: Work = (transaction) => applyChanges(transaction, this.#encoded.splice(-2));
    for (const row of this.#waiting)
      yield (transaction) => {
        this.beforeChange(row);
        put(transaction);
      };
    while (this.#encoded.length > 0) yield put;
    yield (transaction) => applyChanges(transaction, this.#models.takeUnused());
  }

  #encode(row: DeviceRow): void {
    const mayUpdate = !this.#inFull && areSame(this.#descriptions.get(row), descriptionsOf(row));
    const update = mayUpdate && shortUpdate(row, this.#savedForms.get(row));
    if (update) {
      this.#encoded.push([UPDATE_PREFIX + row.id, encodeJson(update)]);
      this.#updated.add(row);
      return;
    }
    const bytes = this.#models.encode(row, this.#encoded, !this.#inFull);
    this.#encoded.push([DEVICE_PREFIX + row.id, bytes]);
    if (this.#updated.delete(row)) this.#encoded.push([UPDATE_PREFIX + row.id, undefined]);
    this.#descriptions.set(row, descriptionsOf(row));
    this.#savedForms.set(row, savedFormOf(row));
  }
}

function descriptionsOf({ model, boots }: DeviceRow): readonly unknown[] {
  return [model, ...boots.map(({ metrics }) => metrics)];
}
