/**
 * The store of a single gateway's runs. A record counts as written when its folder or the reserve has it, and stays
 * in the reserve until the folder has it too.
 */
import type { KeyRange, Store } from "../../../../cluster/records/store.ts";
import type { Reserve } from "../../reserve.ts";

export class ReservedStore implements Store {
  readonly #folder: Store;
  readonly #reserve: Reserve;
  readonly #moving = new Map<string, Promise<void>>();

  constructor(folder: Store, reserve: Reserve) {
    this.#folder = folder;
    this.#reserve = reserve;
  }

  async get(key: string): Promise<string | undefined> {
    const { runs } = this.#reserve;
    return runs.has(key) ? (runs.get(key) ?? undefined) : this.#folder.get(key);
  }

  /** It may return more entries than `limit`. */
  async range(range: KeyRange): Promise<readonly (readonly [string, string])[]> {
    const own = [...this.#reserve.runs].filter(([key]) => key >= range.from && key < range.to);
    const stored = await this.#folder.range(
      own.length > 0 ? { ...range, limit: Number.MAX_SAFE_INTEGER } : range,
    );
    const all = [...new Map([...stored, ...own])].sort(([a], [b]) => (a < b ? -1 : 1));
    return all.filter((entry): entry is [string, string] => entry[1] !== null);
  }

  async swap(key: string, expected: string | undefined, value: string | undefined): Promise<boolean> {
    const { runs } = this.#reserve;
    if ((await this.get(key)) !== expected) return false;
    const isNowhere =
      value === undefined && !this.#moving.has(key) && (await this.#folder.get(key)) === undefined;
    if (isNowhere) runs.delete(key);
    else runs.set(key, value ?? null);
    try {
      await this.#reserve.keep(() => this.#move(key));
    } catch (error) {
      runs.set(key, expected ?? null);
      throw error;
    }
    return true;
  }

  /** Moves what the reserve has to the folder. A failure shows at the next swap(). */
  tick(): void {
    for (const key of this.#reserve.isInUse ? [] : this.#reserve.runs.keys())
      this.#move(key).catch(() => undefined);
  }

  #move(key: string): Promise<void> {
    const { runs } = this.#reserve;
    const move = async (): Promise<void> => {
      for (let value = runs.get(key); value !== undefined; value = runs.get(key)) {
        await this.#folder.swap(key, await this.#folder.get(key), value ?? undefined);
        if (runs.get(key) === value) runs.delete(key);
      }
    };
    const moved = (this.#moving.get(key) ?? Promise.resolve()).catch(() => undefined).then(move);
    this.#moving.set(key, moved);
    return moved.finally(() => this.#moving.get(key) === moved && this.#moving.delete(key));
  }
}
