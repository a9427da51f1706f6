/** One table as this node wants it: its own changes count at once, and reach the records when they can. */
import type { Records, Table, Tables } from "../../model/alerts/records.ts";

const WRITES_AT_ONCE = 32;
/** Most tables are empty most of the time, and each look reads them many times. */
const NONE: ReadonlyMap<string, never> = new Map<string, never>();

export class WriteBehind<T extends Table> {
  readonly #records: Records;
  readonly #table: T;
  readonly #onChange: () => void;
  readonly #wanted = new Map<string, Tables[T] | undefined>();
  #writing: Promise<void> | undefined;

  constructor(records: Records, table: T, onChange: () => void = () => undefined) {
    this.#records = records;
    this.#table = table;
    this.#onChange = onChange;
  }

  get(key: string): Tables[T] | undefined {
    return this.#wanted.has(key) ? this.#wanted.get(key) : this.#records.all(this.#table).get(key);
  }

  all(): ReadonlyMap<string, Tables[T]> {
    const stored = this.#records.all(this.#table);
    if (stored.size + this.#wanted.size === 0) return NONE;
    const all = new Map(stored);
    for (const [key, value] of this.#wanted)
      if (value === undefined) all.delete(key);
      else all.set(key, value);
    return all;
  }

  /** Undefined removes. */
  set(key: string, value: Tables[T] | undefined): void {
    if (value === this.get(key)) return;
    this.#wanted.set(key, value);
    this.#onChange();
    void this.write();
  }

  /** Never rejects: what the records did not take waits for the next call. */
  async write(): Promise<void> {
    if (this.#wanted.size === 0 || !this.#records.isLoaded) return;
    this.#writing ??= this.#drain();
    await this.#writing;
  }

  async #drain(): Promise<void> {
    for (let isTaken = true; isTaken && this.#wanted.size > 0;) {
      const some: [string, Tables[T] | undefined][] = [];
      for (const entry of this.#wanted) if (some.push(entry) === WRITES_AT_ONCE) break;
      const writes = some.map(async ([key, value]) => {
        await this.#records.write(this.#table, key, value);
        if (this.#wanted.get(key) === value) this.#wanted.delete(key);
      });
      isTaken = (await Promise.allSettled(writes)).every(({ status }) => status === "fulfilled");
    }
    this.#writing = undefined;
  }
}
