/**
 * The messages of an external broker that this node has stored, and that the broker may still repeat.
 * devices/links/receipts.ts writes their records.
 */
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";

const KEY = "gateway/receipts";
/** The oldest is forgotten beyond this. It is far below the 65,535 ids after which a digest can recur. */
const MESSAGES_MAX = 20_000;

export class StoredReceipts {
  /** By a message's digest, the digests of the devices whose parts of it are stored. */
  #parts = new Map<number, readonly number[]>();
  #hasChanged = false;

  get digests(): Iterable<number> {
    return this.#parts.keys();
  }

  has(digest: number, part: number): boolean {
    return this.#parts.get(digest)?.includes(part) === true;
  }

  add([digest = 0, part = 0]: readonly number[]): void {
    if (this.has(digest, part)) return;
    if (this.#parts.size >= MESSAGES_MAX) this.#parts.delete(this.#parts.keys().next().value as number);
    this.#parts.set(digest, [...(this.#parts.get(digest) ?? []), part]);
    this.#hasChanged = true;
  }

  keepOnly(digests: readonly number[]): void {
    const open = new Set(digests);
    this.#parts = new Map([...this.#parts].filter(([digest]) => open.has(digest)));
    this.#hasChanged = true;
  }

  load(state: StateReader): void {
    this.#parts = new Map(decodeJson(state.get(KEY)) as [number, number[]][] | undefined);
  }

  save(transaction: StateTransaction): void {
    if (this.#hasChanged) transaction.put(KEY, encodeJson([...this.#parts]));
    this.#hasChanged = false;
  }
}
