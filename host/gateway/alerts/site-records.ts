/** `alerts/<table>/<key>` of the site's store, as JSON, and a copy in memory that follows it. */

import { jsonBytes } from "../../../protocols/bytes.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Change, Entry } from "../../cluster/coordination/coordination.ts";
import { untilDone } from "../../cluster/coordination/followed.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import { type Records, type Table, TableMaps, type Tables } from "../../model/alerts/records.ts";
import type { SiteStore } from "../../model/alerts/settings.ts";

const PREFIX = "alerts/";
type KeyChange = Exclude<Change, { type: "missed" }>;

export class SiteRecords implements Records {
  readonly isLocal = false;
  readonly #store: SiteStore;
  readonly #tables = new TableMaps();
  readonly #revisions = new Map<string, number>();
  readonly #stopWatch: Dispose;
  #stopLoading: Dispose = () => undefined;
  #loading: Promise<void> = Promise.resolve();
  /** What came while the store was being listed. */
  #meanwhile: KeyChange[] | undefined;
  #watchedRevision = 0;
  isLoaded = false;
  onChange: (table: Table) => void = () => undefined;

  constructor(store: SiteStore, clock: Clock) {
    this.#store = store;
    this.#stopWatch = store.watch(PREFIX, (change) => {
      if (change.type === "missed") {
        this.#stopLoading();
        this.#stopLoading = untilDone(clock, () => this.load());
        return;
      }
      this.#watchedRevision = change.revision;
      this.#apply(change);
    });
  }

  /** Afterwards all() shows every write that was acknowledged before, whoever made it. */
  load(): Promise<void> {
    const load = async (): Promise<void> => {
      const meanwhile: KeyChange[] = [];
      this.#meanwhile = meanwhile;
      try {
        const entries = await this.#store.list(PREFIX);
        this.#meanwhile = undefined;
        this.#tables.clear();
        this.#revisions.clear();
        for (const entry of entries) this.#apply({ type: "put", ...entry });
        for (const change of meanwhile) this.#apply(change);
        this.isLoaded = true;
        this.onChange("alerts");
      } finally {
        this.#meanwhile = undefined;
      }
    };
    this.#loading = this.#loading.then(load, load);
    return this.#loading;
  }

  all<T extends Table>(table: T): ReadonlyMap<string, Tables[T]> {
    return this.#tables.of(table);
  }

  async write<T extends Table>(table: T, name: string, value: Tables[T] | undefined): Promise<void> {
    const key = `${PREFIX}${table}/${name}`;
    if (value !== undefined) {
      const bytes = jsonBytes(value);
      return this.#written({ key, value: bytes, revision: await this.#store.put(key, bytes) });
    }
    const revision = this.#revisions.get(key) ?? 0;
    await this.#store.delete(key);
    this.#apply({ type: "delete", key, revision });
  }

  async replace<T extends Table>(table: T, entries: ReadonlyMap<string, Tables[T]>): Promise<void> {
    const before = new Map(this.all(table));
    for (const [name, value] of entries) {
      const key = `${PREFIX}${table}/${name}`;
      const expected = before.has(name) ? jsonBytes(before.get(name)) : undefined;
      const isDone = await this.#store.compareAndSet(key, expected, jsonBytes(value));
      const entry = await this.#store.get(key);
      if (entry !== undefined) this.#written(entry);
      if (!isDone)
        throw new TardigradeError("TIMED_OUT", `Another node changed ${key} at the same time. Try again.`);
    }
  }

  async flush(): Promise<void> {}

  close(): void {
    this.#stopWatch();
    this.#stopLoading();
  }

  /** Where the watch was quicker than the answer, it may have told of a later removal too. */
  #written(entry: Entry): void {
    if (entry.revision > this.#watchedRevision) this.#apply({ type: "put", ...entry });
  }

  #apply(change: KeyChange): void {
    const { key, revision } = change;
    this.#meanwhile?.push(change);
    if (revision < (this.#revisions.get(key) ?? 0)) return;
    const slash = key.indexOf("/", PREFIX.length);
    const [table, name] = [key.slice(PREFIX.length, slash) as Table, key.slice(slash + 1)];
    if (change.type === "put") {
      this.#revisions.set(key, revision);
      this.#tables.of(table).set(name, JSON.parse(new TextDecoder().decode(change.value)));
    } else {
      this.#revisions.delete(key);
      this.#tables.of(table).delete(name);
    }
    this.onChange(table);
  }
}
