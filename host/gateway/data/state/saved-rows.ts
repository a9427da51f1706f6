/**
 * Saves and loads the devices' rows. Most of a row describes the device's metrics, which seldom change. While
 * they stay the same, a checkpoint saves only an update (row-update.ts), under a key of its own.
 */

import { usesFiles } from "../../../store/history/format.ts";
import { handOver, type StateReader, type StateTransaction } from "../../../store/state-store.ts";
import { appliedEnd, DEVICE_END, DEVICE_PREFIX, decodeJson, encodeJson } from "./checkpoint.ts";
import { type DeviceRow, decodeRow, encodeRow } from "./device-row.ts";
import {
  type Fingerprint,
  fingerprintOf,
  longUpdate,
  type RowUpdate,
  shortUpdate,
  withUpdate,
} from "./row-update.ts";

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

/** What a checkpoint saves of one row. */
interface Encoded {
  /** The store takes short updates. */
  readonly isShort: boolean;
  readonly isUpdate: boolean;
  readonly bytes: Uint8Array;
  readonly fingerprint?: Fingerprint;
}

export class SavedRows {
  /** The descriptions that each saved row has. They are replaced and never changed, so identity counts. */
  readonly #descriptions = new Map<DeviceRow, readonly unknown[]>();
  /** The rows that this process has saved in full, as they were then. */
  readonly #fingerprints = new Map<DeviceRow, Fingerprint>();
  /** The rows that have an update. */
  readonly #updated = new Set<DeviceRow>();
  readonly #outdated: DeviceRow[] = [];
  readonly #prepared = new Map<DeviceRow, Encoded>();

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

  /** Encodes rows ahead of save(), and yields after each. Call changed() for any that changes afterwards. */
  *prepare(reader: StateReader, rows: Iterable<DeviceRow>): Generator<undefined> {
    const isShort = usesFiles(reader);
    for (const row of rows) {
      this.#prepared.set(row, this.#encode(row, isShort));
      yield;
    }
  }

  changed(row: DeviceRow): void {
    this.#prepared.delete(row);
  }

  /** The transaction must already have the checkpoint's place in the log. */
  save(transaction: StateTransaction, rows: Iterable<DeviceRow>): void {
    for (const row of this.#outdated.splice(0)) this.#saveInFull(transaction, row);
    // Version 0.4.0 never opens a store that uses files.
    const isShort = usesFiles(transaction);
    for (const row of rows) {
      const prepared = this.#prepared.get(row);
      const encoded = prepared?.isShort === isShort ? prepared : this.#encode(row, isShort);
      if (encoded.isUpdate) {
        handOver(transaction, UPDATE_PREFIX + row.id, encoded.bytes);
        this.#updated.add(row);
      } else {
        this.#saveInFull(transaction, row, encoded.bytes);
        if (encoded.fingerprint) this.#fingerprints.set(row, encoded.fingerprint);
      }
    }
    this.#prepared.clear();
    handOver(transaction, UPDATED_KEY, encodeJson(appliedEnd(transaction)));
  }

  /** Saves these rows and all that have an update in full, as version 0.2.0 reads them. */
  saveInFull(transaction: StateTransaction, rows: Iterable<DeviceRow> = []): void {
    for (const row of new Set([...rows, ...this.#updated])) this.#saveInFull(transaction, row);
    transaction.delete(UPDATED_KEY);
    this.#prepared.clear();
  }

  #encode(row: DeviceRow, isShort: boolean): Encoded {
    const [saved, now] = [this.#descriptions.get(row), descriptionsOf(row)];
    const isDescribed = saved?.length === now.length && saved.every((one, at) => one === now[at]);
    const update = isDescribed && (isShort ? shortUpdate(row, this.#fingerprints.get(row)) : longUpdate(row));
    if (update) return { isShort, isUpdate: true, bytes: encodeJson(update) };
    return {
      isShort,
      isUpdate: false,
      bytes: encodeRow(row),
      ...(isShort && { fingerprint: fingerprintOf(row) }),
    };
  }

  #saveInFull(transaction: StateTransaction, row: DeviceRow, bytes: Uint8Array = encodeRow(row)): void {
    handOver(transaction, DEVICE_PREFIX + row.id, bytes);
    this.#descriptions.set(row, descriptionsOf(row));
    this.#fingerprints.delete(row);
    if (this.#updated.delete(row)) transaction.delete(UPDATE_PREFIX + row.id);
  }
}

function descriptionsOf({ model, boots }: DeviceRow): readonly unknown[] {
  return [model, ...boots.map(({ metrics }) => metrics)];
}
