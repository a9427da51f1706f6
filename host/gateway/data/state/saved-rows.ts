/**
 * Saves and loads the devices' rows. Most of a row describes the device's metrics, which seldom change. While
 * they stay the same, a checkpoint saves only an update (row-update.ts), under a key of its own.
 */

import { usesFiles } from "../../../store/history/format.ts";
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
  longUpdate,
  type RowUpdate,
  type SavedForm,
  savedFormOf,
  shortUpdate,
  withUpdate,
} from "./row-update.ts";
import { SharedModels } from "./shared-models.ts";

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

type Form = "full" | "long" | "short";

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
  #form: Form = "full";
  /** What is encoded, and not yet in the checkpoint. */
  readonly #encoded: Change[] = [];
  readonly #models = new SharedModels();
  readonly #mayShareModels: () => boolean;

  constructor(mayShareModels: () => boolean = () => false) {
    this.#mayShareModels = mayShareModels;
  }

  load(state: StateReader): Map<string, DeviceRow> {
    const rows = new Map<string, DeviceRow>();
    const updates = new Map(state.range({ from: UPDATE_PREFIX, to: UPDATE_END }));
    const areCurrent = decodeJson(state.get(UPDATED_KEY)) === appliedEnd(state);
    this.#models.load(state);
    for (const [, value] of state.range({ from: DEVICE_PREFIX, to: DEVICE_END })) {
      const saved = this.#models.decode(value);
      const update = decodeJson(updates.get(UPDATE_PREFIX + saved.id)) as RowUpdate | undefined;
      const row = update !== undefined && areCurrent ? withUpdate(saved, update) : saved;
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
   * place in the log. With `inFull`, no update is left, because version 0.2.0 reads none.
   */
  setAside(transaction: StateTransaction, rows: Set<DeviceRow>, inFull = false): Iterable<Work> {
    this.#waiting = rows;
    // Version 0.4.0 never opens a store that uses files.
    this.#form = inFull ? "full" : usesFiles(transaction) ? "short" : "long";
    for (const row of this.#outdated) this.#descriptions.delete(row);
    for (const row of [...this.#outdated.splice(0), ...(inFull ? this.#updated : [])]) rows.add(row);
    if (inFull) transaction.delete(UPDATED_KEY);
    else transaction.put(UPDATED_KEY, encodeJson(appliedEnd(transaction)));
    return this.#steps();
  }

  /** Saves all rows that have an update in full, at once. */
  saveInFull(transaction: StateTransaction): void {
    for (const step of this.setAside(transaction, new Set(), true)) step(transaction);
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
    const form = this.#form;
    const mayUpdate = form !== "full" && areSame(this.#descriptions.get(row), descriptionsOf(row));
    const update =
      mayUpdate && (form === "short" ? shortUpdate(row, this.#savedForms.get(row)) : longUpdate(row));
    if (update) {
      this.#encoded.push([UPDATE_PREFIX + row.id, encodeJson(update)]);
      this.#updated.add(row);
      return;
    }
    const bytes = this.#models.encode(row, this.#encoded, this.#mayShareModels());
    this.#encoded.push([DEVICE_PREFIX + row.id, bytes]);
    if (this.#updated.delete(row)) this.#encoded.push([UPDATE_PREFIX + row.id, undefined]);
    this.#descriptions.set(row, descriptionsOf(row));
    if (form === "short") this.#savedForms.set(row, savedFormOf(row));
    else this.#savedForms.delete(row);
  }
}

function descriptionsOf({ model, boots }: DeviceRow): readonly unknown[] {
  return [model, ...boots.map(({ metrics }) => metrics)];
}
