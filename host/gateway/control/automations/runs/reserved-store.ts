/**
 * The store of a single gateway's runs. A record counts as written when its folder or the reserve has it, and stays
 * in the reserve until the folder has it too.
 */
import {
  DISK_FAILURES,
  handledElsewhere,
  ignoring,
  OUTAGES,
} from "../../../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { FolderStore } from "../../../../cluster/records/folder-store.ts";
import type { KeyRange, Store } from "../../../../cluster/records/store.ts";
import { KeyedTurns } from "../../../../core/keyed-turns.ts";
import { codeOf } from "../../../../model/ports.ts";
import { RUNS_FOLDER } from "../../../../model/service/automations.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import type { Reserve } from "../../reserve.ts";

export class ReservedStore implements Store {
  readonly #host: GatewayHost;
  readonly #reserve: Reserve;
  readonly #moving = new KeyedTurns();
  /** It is opened at its first use, so a gateway without automations has none. */
  #folder: Promise<FolderStore> | undefined;
  #isClosed = false;

  constructor(host: GatewayHost, reserve: Reserve) {
    this.#host = host;
    this.#reserve = reserve;
  }

  async get(key: string): Promise<string | undefined> {
    const { runs } = this.#reserve;
    return runs.has(key) ? (runs.get(key) ?? undefined) : (await this.#open()).get(key);
  }

  /** It may return more entries than `limit`. */
  async range(range: KeyRange): Promise<readonly (readonly [string, string])[]> {
    const folder = await this.#open();
    const own = [...this.#reserve.runs].filter(([key]) => key >= range.from && key < range.to);
    const stored = await folder.range(own.length > 0 ? { ...range, limit: Number.MAX_SAFE_INTEGER } : range);
    const all = [...new Map([...stored, ...own])].sort(([a], [b]) => (a < b ? -1 : 1));
    return all.filter((entry): entry is [string, string] => entry[1] !== null);
  }

  async swap(key: string, expected: string | undefined, value: string | undefined): Promise<boolean> {
    const { runs } = this.#reserve;
    const folder = await this.#open();
    if ((await this.get(key)) !== expected) return false;
    const isNowhere = value === undefined && !this.#moving.has(key) && (await folder.get(key)) === undefined;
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
      this.#move(key).catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await (await this.#folder?.catch(handledElsewhere))?.close();
  }

  #open(): Promise<Store> {
    if (this.#isClosed) throw new TardigradeError("LINK_DOWN", "The gateway is shutting down.");
    const { disk, clock, random } = this.#host;
    this.#folder ??= FolderStore.open({ disk, clock, random, folder: RUNS_FOLDER }).catch((error: Error) => {
      this.#folder = undefined;
      if (codeOf(error) !== "LOG_CORRUPT") throw error;
      const message = `The folder ${RUNS_FOLDER} in the data folder is damaged. Put the devices into a safe state, and delete it.`;
      throw new TardigradeError("LOG_CORRUPT", message, { cause: error });
    });
    return this.#folder;
  }

  #move(key: string): Promise<void> {
    const { runs } = this.#reserve;
    return this.#moving.run(key, async () => {
      const folder = await this.#open();
      for (let value = runs.get(key); value !== undefined; value = runs.get(key)) {
        await folder.swap(key, await folder.get(key), value ?? undefined);
        if (runs.get(key) === value) runs.delete(key);
      }
    });
  }
}
