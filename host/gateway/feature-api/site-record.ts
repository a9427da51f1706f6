/**
 * Keeps one text in a folder of the gateway, or in the site's store. A node of a site also copies it into its
 * folder, because backups leave the store out and because it cannot be read without a majority. A store that
 * has never had the text, as after a restore, takes it from that folder.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import type { Store } from "../../cluster/records/store.ts";
import type { GatewayHost } from "./feature.ts";
import { LazyFolder } from "./lazy-folder.ts";

const ATTEMPTS = 5;

type Parts = Pick<GatewayHost, "disk" | "clock" | "random">;

export class SiteRecord {
  /** The name of the folder, and the key in the store. */
  readonly #name: string;
  readonly #shared: Store | undefined;
  readonly #folder: LazyFolder;

  constructor(name: string, parts: Parts, shared: Store | undefined) {
    this.#name = name;
    this.#folder = new LazyFolder(name, parts);
    this.#shared = shared;
  }

  read(): Promise<string | undefined> {
    return this.readShared().catch(() => this.readFolder());
  }

  close(): Promise<void> {
    return this.#folder.close();
  }

  async change(edit: (before: string | undefined) => string): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      const before = await this.readShared();
      const after = edit(before);
      const store = this.#shared ?? (await this.#folder.open());
      if (await store.swap(this.#name, before, after)) return void (await this.read());
    }
    throw new TardigradeError("QUEUE_FULL", `Too many ${this.#name} are being saved at once; try again.`);
  }

  /** Rejects if the store does not answer, whereas read() then returns the copy in the folder. */
  async readShared(): Promise<string | undefined> {
    const own = await this.readFolder();
    if (this.#shared === undefined) return own;
    const shared = await this.#shared.get(this.#name);
    if (shared === own) return own;
    if (shared === undefined) await this.#shared.swap(this.#name, undefined, own);
    else await (await this.#folder.open()).swap(this.#name, own, shared);
    return shared ?? own;
  }

  async readFolder(): Promise<string | undefined> {
    return (await this.#folder.openIfPresent())?.get(this.#name);
  }
}
