/**
 * Keeps a feature's small records, such as dashboards or notes, as texts by key. A gateway that runs alone has
 * them in a folder, which it creates at the first write.
 *
 * A site has them in its store, and each node also copies them into its folder. Backups contain only that folder,
 * and it can be read without a majority. Where the two differ, the higher version wins, and otherwise the store.
 * So a restored node fills an empty store.
 */

import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { FolderStore } from "../../cluster/records/folder-store.ts";
import { below, entriesOf, type Store } from "../../cluster/records/store.ts";
import type { GatewayHost } from "./feature.ts";

const ATTEMPTS = 5;

type Parts = Pick<GatewayHost, "disk" | "clock" | "random">;

export class SmallRecords {
  /** The name of the folder. It is also the key of a feature that has only one record. */
  readonly #name: string;
  readonly #parts: Parts;
  readonly #shared: Store | undefined;
  readonly #versionOf: (text: string) => number;
  #folder: Promise<FolderStore> | undefined;
  #isClosed = false;

  constructor(
    name: string,
    parts: Parts,
    shared: Store | undefined,
    versionOf: (text: string) => number = () => 1,
  ) {
    this.#name = name;
    this.#parts = parts;
    this.#shared = shared;
    this.#versionOf = versionOf;
  }

  /** Returns the copy in the folder if the store does not answer. */
  read(): Promise<string | undefined> {
    return this.readShared().catch(() => this.readFolder());
  }

  /** Rejects if the store does not answer. */
  async readShared(): Promise<string | undefined> {
    const own = await this.readFolder();
    return this.#shared ? this.#agree(this.#name, own, await this.#shared.get(this.#name)) : own;
  }

  async readFolder(): Promise<string | undefined> {
    return (await this.#presentFolder())?.get(this.#name);
  }

  async change(edit: (before: string | undefined) => string): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      const before = await this.readShared();
      const after = edit(before);
      const store = this.#shared ?? (await this.#openFolder());
      if (await store.swap(this.#name, before, after)) return void (await this.read());
    }
    throw new TardigradeError("QUEUE_FULL", `Too many ${this.#name} are being saved at once; try again.`);
  }

  /** Returns this node's copies of the records whose keys begin with a prefix that ends in a slash. */
  async copies(prefix: string): Promise<Map<string, string>> {
    return textsIn(await this.#presentFolder(), prefix);
  }

  /** Writes the record's next version. Resolves with false if the text has any other version. */
  async writeNext(key: string, text: string): Promise<boolean> {
    const folder = await this.#openFolder();
    const store = this.#shared ?? folder;
    const before = await store.get(key);
    const isNext = this.#version(before) + 1 === this.#version(text);
    if (!isNext || !(await store.swap(key, before, text))) return false;
    if (store !== folder) await folder.swap(key, before, text);
    return true;
  }

  /** Makes the folder and the store agree below a prefix. Resolves with true if the store lacked something. */
  async compare(prefix: string): Promise<boolean> {
    if (this.#shared === undefined) return false;
    const own = await this.copies(prefix);
    const shared = await textsIn(this.#shared, prefix);
    let hasLacked = false;
    for (const key of new Set([...own.keys(), ...shared.keys()]))
      if ((await this.#agree(key, own.get(key), shared.get(key))) !== shared.get(key)) hasLacked = true;
    return hasLacked;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await (await this.#folder?.catch(handledElsewhere))?.close();
  }

  /** Copies the text that wins to the side that lacks it, and returns that text. */
  async #agree(
    key: string,
    own: string | undefined,
    shared: string | undefined,
  ): Promise<string | undefined> {
    if (this.#version(own) > this.#version(shared)) {
      await this.#shared?.swap(key, shared, own);
      return own;
    }
    if (own !== shared) await (await this.#openFolder()).swap(key, own, shared);
    return shared;
  }

  #version(text: string | undefined): number {
    return text === undefined ? 0 : this.#versionOf(text);
  }

  async #presentFolder(): Promise<FolderStore | undefined> {
    const isAbsent = this.#folder === undefined && (await this.#parts.disk.list(this.#name)).length === 0;
    return isAbsent ? undefined : this.#openFolder();
  }

  #openFolder(): Promise<FolderStore> {
    if (this.#isClosed) throw new TardigradeError("LINK_DOWN", "The gateway is shutting down.");
    const { disk, clock, random } = this.#parts;
    this.#folder ??= FolderStore.open({ disk, clock, random, folder: this.#name }).catch((error: unknown) => {
      this.#folder = undefined;
      throw error;
    });
    return this.#folder;
  }
}

async function textsIn(store: Store | undefined, prefix: string): Promise<Map<string, string>> {
  const texts = new Map<string, string>();
  if (store !== undefined)
    for await (const [key, text] of entriesOf(store, below(prefix))) texts.set(key, text);
  return texts;
}
