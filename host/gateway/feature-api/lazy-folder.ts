/** A store in the gateway's data, whose folder is created only when something is written. */
import { TardigradeError } from "../../../protocols/error.ts";
import { FolderStore } from "../../cluster/records/folder-store.ts";
import type { GatewayHost } from "./feature.ts";

export class LazyFolder {
  readonly #options: Parameters<typeof FolderStore.open>[0] & { readonly folder: string };
  #store: Promise<FolderStore> | undefined;
  #isClosed = false;

  constructor(folder: string, { disk, clock, random }: Pick<GatewayHost, "disk" | "clock" | "random">) {
    this.#options = { disk, clock, random, folder };
  }

  async openIfPresent(): Promise<FolderStore | undefined> {
    const { disk, folder } = this.#options;
    return this.#store === undefined && (await disk.list(folder)).length === 0 ? undefined : this.open();
  }

  open(): Promise<FolderStore> {
    if (this.#isClosed) throw new TardigradeError("LINK_DOWN", "The gateway is shutting down.");
    this.#store ??= FolderStore.open(this.#options).catch((error: unknown) => {
      this.#store = undefined;
      throw error;
    });
    return this.#store;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await (await this.#store?.catch(() => undefined))?.close();
  }
}
