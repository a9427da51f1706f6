/**
 * Keeps versioned entries in the site's store, and a copy of all of them in the gateway's folder. The copy
 * exists because backups contain only the folder, and because it can be read without a majority. Of two copies
 * the higher version wins, and a removed entry leaves its version behind. So a restored node fills an empty
 * store, but does not bring back a removed entry.
 */
import { below, entriesOf, type Store } from "../../../cluster/records/store.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { LazyFolder } from "../../feature-api/lazy-folder.ts";

const NAME = "notes";
/** Its value changes with each write, so that an idle node reads only this key. */
const CHANGED_KEY = "notes-changed";
/** A writer may die before it changes that key, so everything is compared this often anyway. */
const COMPARE_ALL_MS = 3_600_000;

export interface Entry<Content> {
  readonly version: number;
  /** It is absent once the entry has been removed. */
  readonly content?: Content | undefined;
}

type Parts = Pick<GatewayHost, "disk" | "clock" | "random">;

export class NoteBook {
  readonly #parts: Parts;
  readonly #folder: LazyFolder;
  readonly #shared: Store | undefined;
  #compared: { readonly mark: string | undefined; readonly untilMs: number } | undefined;

  constructor(parts: Parts, shared: Store | undefined) {
    this.#parts = parts;
    this.#folder = new LazyFolder(NAME, parts);
    this.#shared = shared;
  }

  /** Returns this node's copies of the entries whose keys begin with `group/`. */
  async read<Content>(group: string): Promise<Map<string, Entry<Content>>> {
    const prefix = `${NAME}/${group}/`;
    const texts = await textsIn(await this.#folder.openIfPresent(), prefix);
    return new Map([...texts].map(([key, text]) => [key.slice(prefix.length), JSON.parse(text)]));
  }

  /** Resolves with false unless the entry's version follows the stored one. Call compare() first. */
  async write(path: string, entry: Entry<unknown>): Promise<boolean> {
    const key = `${NAME}/${path}`;
    const text = JSON.stringify(entry);
    const folder = await this.#folder.open();
    const store = this.#shared ?? folder;
    const before = await store.get(key);
    if (versionOf(before) + 1 !== entry.version || !(await store.swap(key, before, text))) return false;
    if (this.#shared === undefined) return true;
    await folder.swap(key, before, text);
    await this.#markChange(this.#shared);
    return true;
  }

  /** Makes the folder and the store agree on a group, or on everything. Rejects without a majority. */
  async compare(group?: string): Promise<void> {
    const shared = this.#shared;
    if (shared === undefined) return;
    const prefix = group === undefined ? `${NAME}/` : `${NAME}/${group}/`;
    const own = await textsIn(await this.#folder.openIfPresent(), prefix);
    const theirs = await textsIn(shared, prefix);
    const newer = [...own].filter(([key, text]) => versionOf(text) > versionOf(theirs.get(key)));
    for (const [key, text] of newer) await shared.swap(key, theirs.get(key), text);
    if (newer.length > 0) await this.#markChange(shared);
    for (const [key, text] of theirs)
      if (text !== own.get(key) && versionOf(text) >= versionOf(own.get(key)))
        await (await this.#folder.open()).swap(key, own.get(key), text);
  }

  async followStore(): Promise<void> {
    const mark = await this.#shared?.get(CHANGED_KEY);
    const nowMs = this.#parts.clock.monotonicMs();
    if (this.#compared && this.#compared.mark === mark && nowMs < this.#compared.untilMs) return;
    await this.compare();
    this.#compared = { mark, untilMs: nowMs + COMPARE_ALL_MS };
  }

  close(): Promise<void> {
    return this.#folder.close();
  }

  /** If the swap fails, another writer has changed the key meanwhile, which does as well. */
  async #markChange(shared: Store): Promise<void> {
    await shared.swap(CHANGED_KEY, await shared.get(CHANGED_KEY), String(this.#parts.random.u32()));
  }
}

async function textsIn(store: Store | undefined, prefix: string): Promise<Map<string, string>> {
  const texts = new Map<string, string>();
  if (store !== undefined)
    for await (const [key, text] of entriesOf(store, below(prefix))) texts.set(key, text);
  return texts;
}

function versionOf(text: string | undefined): number {
  return text === undefined ? 0 : (JSON.parse(text) as Entry<unknown>).version;
}
