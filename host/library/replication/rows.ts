/** A member's copy: a row for each key, on its disk and in its memory. Only what is on the disk is shown. */
import { TardigradeError } from "../../../protocols/error.ts";
import { below, entriesOf, type Store } from "../../cluster/records/store.ts";
import { KeyedTurns } from "../../core/keyed-turns.ts";
import { KEYS_MAX } from "./replicated.ts";

export class Rows<Row> {
  readonly #store: Store;
  readonly #prefix: string;
  readonly #texts = new Map<string, string>();
  readonly #turns = new KeyedTurns();
  readonly #listeners: ((key: string, text: string | undefined) => void)[] = [];

  private constructor(store: Store, prefix: string) {
    this.#store = store;
    this.#prefix = prefix;
  }

  /** Those below a prefix that ends in a slash. */
  static async open<Row>(store: Store, prefix: string): Promise<Rows<Row>> {
    const rows = new Rows<Row>(store, prefix);
    for await (const [key, text] of entriesOf(store, below(prefix)))
      rows.#texts.set(key.slice(prefix.length), text);
    return rows;
  }

  get(key: string): Row | undefined {
    const text = this.#texts.get(key);
    return text === undefined ? undefined : JSON.parse(text);
  }

  /** Its JSON: equal rows have equal texts. */
  text(key: string): string | undefined {
    return this.#texts.get(key);
  }

  get size(): number {
    return this.#texts.size;
  }

  keys(): string[] {
    return [...this.#texts.keys()].sort();
  }

  /** Tells of each row that is there, and then of each change. */
  follow(listener: (key: string, text: string | undefined) => void): void {
    for (const [key, text] of this.#texts) listener(key, text);
    this.#listeners.push(listener);
  }

  /** Before a write that begins here; rows of others are always taken. Throws POOL_FULL. */
  checkRoom(key: string): void {
    if (this.#texts.size >= KEYS_MAX && !this.#texts.has(key))
      throw new TardigradeError(
        "POOL_FULL",
        `A member can hold at most ${KEYS_MAX} keys, including deleted ones. Reuse existing keys.`,
      );
  }

  /** One change of a key after the other. Resolves with the new row when that is on the disk. */
  change<Next extends Row | undefined>(key: string, next: (row: Row | undefined) => Next): Promise<Next> {
    const write = async (): Promise<Next> => {
      const row = next(this.get(key));
      const [before, text] = [this.#texts.get(key), row === undefined ? undefined : JSON.stringify(row)];
      if (text === before) return row;
      if (!(await this.#store.swap(this.#prefix + key, before, text)))
        throw new TardigradeError("LOG_LOCKED", "Another member writes to this store; give each its own.");
      if (text === undefined) this.#texts.delete(key);
      else this.#texts.set(key, text);
      for (const listener of this.#listeners) listener(key, text);
      return row;
    };
    return this.#turns.run(key, write);
  }
}
