/**
 * Short lists in the state store, for what this gateway alone saw. They are not made from the log, so they
 * begin anew with a state that is built anew. What cannot be written now stays in memory for the next save.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import type { StateStore } from "../../../store/state-store.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";

export class SavedLists<Item> {
  readonly #state: StateStore;
  readonly #prefix: string;
  readonly #unsaved = new Map<string, readonly Item[]>();

  constructor(state: StateStore, prefix: string) {
    this.#state = state;
    this.#prefix = prefix;
  }

  get(name: string): readonly Item[] {
    try {
      const list = this.#unsaved.get(name) ?? decodeJson(this.#state.get(this.#prefix + name));
      return Array.isArray(list) ? list : [];
    } catch {
      // A damaged list is no reason to stop what it is about.
      return [];
    }
  }

  set(name: string, list: readonly Item[]): void {
    this.#unsaved.set(name, list);
  }

  /** Resolves when all that was set is durable. */
  async save(): Promise<void> {
    if (this.#unsaved.size === 0) return;
    let written: [string, readonly Item[]][] = [];
    await this.#state.transaction((transaction) => {
      written = [...this.#unsaved];
      for (const [name, list] of written)
        if (list.length === 0) transaction.delete(this.#prefix + name);
        else transaction.put(this.#prefix + name, encodeJson(list));
    });
    await this.#state.flush();
    for (const [name, list] of written) if (this.#unsaved.get(name) === list) this.#unsaved.delete(name);
  }

  /** Never rejects: a store that is full or has failed has an alert of its own. */
  trySave(): Promise<void> {
    return this.save().catch(ignoring(OUTAGES, DISK_FAILURES));
  }
}
