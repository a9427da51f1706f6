/**
 * Keeps a feature's entries, such as notes, as small records with versions. A removed entry leaves its version behind,
 * so a restored node does not bring it back.
 */
import type { Store } from "../../cluster/records/store.ts";
import type { GatewayHost } from "./feature.ts";
import { SmallRecords } from "./small-records.ts";

/** A writer may die before it marks its change, so everything is compared this often anyway. */
const COMPARE_ALL_MS = 3_600_000;

export interface Entry<Content> {
  readonly version: number;
  /** It is absent once the entry has been removed. */
  readonly content?: Content | undefined;
}

type Parts = Pick<GatewayHost, "disk" | "clock" | "random">;

export class RecordBook {
  readonly #name: string;
  /** Its value changes with each write, so that an idle node reads only this key. */
  readonly #changedKey: string;
  readonly #parts: Parts;
  readonly #records: SmallRecords;
  readonly #shared: Store | undefined;
  /** It rises whenever this node's copies may have changed. */
  revision = 0;
  #compared: { readonly mark: string | undefined; readonly untilMs: number } | undefined;

  constructor(name: string, parts: Parts, shared: Store | undefined) {
    this.#name = name;
    this.#changedKey = `${name}-changed`;
    this.#parts = parts;
    this.#records = new SmallRecords(name, parts, shared, (text) => JSON.parse(text).version);
    this.#shared = shared;
  }

  /** Returns this node's copies of the entries whose keys begin with `group/`. */
  async read<Content>(group: string): Promise<Map<string, Entry<Content>>> {
    const prefix = `${this.#name}/${group}/`;
    const texts = await this.#records.copies(prefix);
    return new Map([...texts].map(([key, text]) => [key.slice(prefix.length), JSON.parse(text)]));
  }

  /** Resolves with false unless the entry's version follows the stored one. Call compare() first. */
  async write(path: string, entry: Entry<unknown>): Promise<boolean> {
    const isWritten = await this.#records.writeNext(`${this.#name}/${path}`, JSON.stringify(entry));
    this.revision += 1;
    if (isWritten) await this.#markChange();
    return isWritten;
  }

  /** Makes the folder and the store agree on a group, or on everything. Rejects without a majority. */
  async compare(group?: string): Promise<void> {
    const hasLacked = await this.#records.compare(
      group === undefined ? `${this.#name}/` : `${this.#name}/${group}/`,
    );
    if (this.#shared !== undefined) this.revision += 1;
    if (hasLacked) await this.#markChange();
  }

  async followStore(): Promise<void> {
    const mark = await this.#shared?.get(this.#changedKey);
    const nowMs = this.#parts.clock.monotonicMs();
    if (this.#compared && this.#compared.mark === mark && nowMs < this.#compared.untilMs) return;
    await this.compare();
    this.#compared = { mark, untilMs: nowMs + COMPARE_ALL_MS };
  }

  close(): Promise<void> {
    return this.#records.close();
  }

  /** If the swap fails, another writer has changed the key meanwhile, which does as well. */
  async #markChange(): Promise<void> {
    await this.#shared?.swap(
      this.#changedKey,
      await this.#shared.get(this.#changedKey),
      String(this.#parts.random.u32()),
    );
  }
}
