/**
 * The records of a coordinator or a participant. Those that have ended are removed in time, and a horizon
 * says up to which deadline: so a request that comes after a year is known to be old, whatever the clocks do.
 */
import { isTardigradeError } from "../../protocols/error.ts";
import { below, entriesOf, type Store } from "../cluster/records/store.ts";
import type { CommonOptions, Runtime } from "./runtime.ts";

const KEEP_MS = 3_600_000;
const REMOVED_AT_ONCE = 256;

export class Journal<T extends { readonly deadlineMs: number }> {
  readonly #runtime: Runtime;
  readonly #store: Store;
  readonly #name: string;
  readonly #keepMs: number;
  readonly #isOver: (record: T) => boolean;
  #horizonMs = 0;

  constructor(
    runtime: Runtime,
    options: CommonOptions & { readonly name: string; readonly isOver: (record: T) => boolean },
  ) {
    this.#runtime = runtime;
    this.#store = options.store;
    this.#name = options.name;
    this.#keepMs = options.keepMs ?? KEEP_MS;
    this.#isOver = options.isOver;
    runtime.later(this.#keepMs / 4, () => this.#sweep());
  }

  /** Those that have not ended. To be called before isForgotten(). */
  async open(): Promise<readonly T[]> {
    this.#horizonMs = Math.max(Number((await this.#store.get(this.#name)) ?? 0), this.#horizonMs);
    const open: T[] = [];
    for await (const [, json] of entriesOf(this.#store, below(`${this.#name}/`))) {
      const record: T = JSON.parse(json);
      if (!this.#isOver(record)) open.push(record);
    }
    return open;
  }

  isForgotten({ deadlineMs }: Pick<T, "deadlineMs">): boolean {
    return deadlineMs <= this.#horizonMs;
  }

  async read(key: string): Promise<T | undefined> {
    const json = await this.#store.get(`${this.#name}/${key}`);
    return json === undefined ? undefined : JSON.parse(json);
  }

  /**
   * Gives what is stored afterwards: `next` itself, or what another wrote first. Asks until that is known.
   */
  async write(key: string, before: T | undefined, next: T): Promise<T> {
    const [expected, json] = [before && JSON.stringify(before), JSON.stringify(next)];
    const stored = await this.#runtime.retry(
      async () =>
        (await this.#store.swap(`${this.#name}/${key}`, expected, json))
          ? json
          : this.#store.get(`${this.#name}/${key}`),
      isPassing,
    );
    if (stored === undefined)
      throw new RangeError(
        `Cannot update the journal record ${key}: its transaction has already finished, and the record was deleted.`,
      );
    return stored === json ? next : JSON.parse(stored);
  }

  async #sweep(): Promise<void> {
    try {
      const endMs = this.#runtime.clock.wallMs() - this.#keepMs;
      const old: (readonly [key: string, json: string, deadlineMs: number])[] = [];
      for await (const [key, json] of entriesOf(this.#store, below(`${this.#name}/`))) {
        const record: T = JSON.parse(json);
        if (this.#isOver(record) && record.deadlineMs < endMs) old.push([key, json, record.deadlineMs]);
        if (old.length === REMOVED_AT_ONCE) await this.#remove(old.splice(0));
      }
      if (old.length > 0) await this.#remove(old);
    } finally {
      this.#runtime.later(this.#keepMs / 4, () => this.#sweep());
    }
  }

  /**
   * The horizon is a deadline that was seen, not the time: a clock that is years ahead refuses nothing new.
   */
  async #remove(old: readonly (readonly [string, string, number])[]): Promise<void> {
    const stored = await this.#store.get(this.#name);
    const horizonMs = Math.max(Number(stored ?? 0), ...old.map(([, , deadlineMs]) => deadlineMs));
    if (!(await this.#store.swap(this.#name, stored, String(horizonMs)))) return;
    this.#horizonMs = horizonMs;
    await Promise.all(old.map(([key, json]) => this.#store.swap(key, json, undefined)));
  }
}

/** A disk that has failed does not come back, and the caller should know. */
function isPassing(error: unknown): boolean {
  return !isTardigradeError(error) || !/^(DISK_(IO|SYNC)|LOG_|ARGUMENT)/.test(error.code);
}
