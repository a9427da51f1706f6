/**
 * The lists of metric names that records refer to by checksum (ingest/record-context.ts). A list never
 * changes, and it is kept for as long as the log may have a record that needs it.
 *
 *   gateway/names/DEVICE/CHECKSUM   JSON
 */
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { checksumOfNames, type MetricNames } from "../ingest/record-context.ts";
import { interned } from "../interned.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";

/** A list that stays in use is saved again after this much log. */
const LEASE_BYTES = 1024 * 1024 * 1024;
/**
 * Each new list checks this many others, so that a device with many lists costs no more than one with few.
 */
const CHECKED_MAX = 8;

export interface SavedList {
  readonly names: MetricNames;
  /** No record beyond this offset refers to the list. */
  readonly until: number;
}

export class NameLists {
  readonly #state: StateReader;
  readonly #logStart: () => number;
  /** The list that each device has used last. */
  readonly #last = new Map<string, SavedList>();

  constructor(state: StateReader, logStart: () => number) {
    this.#state = state;
    this.#logStart = logStart;
  }

  find(device: string, checksum: number): MetricNames | undefined {
    return this.saved(device, checksum)?.names;
  }

  /** Notes that the record at `offset` defines or uses the list, and deletes the device's outdated lists. */
  keep(transaction: StateTransaction, device: string, names: MetricNames, offset: number): void {
    const checksum = checksumOfNames(names);
    if (offset <= (this.saved(device, checksum)?.until ?? -1)) return;
    const others = { from: keyOf(device, checksum), to: keyOf(device, "~"), limit: CHECKED_MAX };
    for (const [key, value] of [...transaction.range(others)])
      if ((decodeJson(value) as SavedList).until < this.#logStart()) transaction.delete(key);
    const saved = { names: interned(names), until: offset + LEASE_BYTES };
    transaction.put(keyOf(device, checksum), encodeJson(saved));
    this.#last.set(device, saved);
  }

  saved(device: string, checksum: number): SavedList | undefined {
    const last = this.#last.get(device);
    if (last !== undefined && checksumOfNames(last.names) === checksum) return last;
    const saved = decodeJson(this.#state.get(keyOf(device, checksum))) as SavedList | undefined;
    if (saved === undefined) return undefined;
    this.#last.set(device, { names: interned(saved.names), until: saved.until });
    return this.#last.get(device);
  }
}

function keyOf(device: string, checksum: number | string): string {
  return `gateway/names/${device}/${checksum}`;
}
