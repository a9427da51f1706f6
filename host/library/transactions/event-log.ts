/**
 * Streams of events that are never changed, and what can be made of them.
 *
 *   events/STREAM/VERSION                 one append, under the version of its first event
 *   snapshots/STREAM/PROJECTION/VERSION   the state after that event
 *
 * Two appends behind the same event want the same key, and one gets it.
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { below, entriesOf, jsonWithin, type Store } from "../../cluster/records/store.ts";
import { checkOptions } from "../../core/policy/options.ts";
import { argument } from "../../core/policy/policy.ts";
import type { Clock } from "../../io/seams.ts";

const SNAPSHOT_EVERY = 100;

export interface NewEvent<Data = unknown> {
  readonly type: string;
  /** The event's data, which must be serialisable as JSON. */
  readonly data: Data;
}

export interface StoredEvent<Data = unknown> extends NewEvent<Data> {
  /** The event's position in its stream, starting at 1. */
  readonly version: number;
  /** The event's time, which is never earlier than that of the previous event. */
  readonly timeMs: number;
}

export interface AppendOptions {
  /**
   * Appends only if the stream is at this version, which is 0 for a new stream. Otherwise the call rejects
   * with KV_REFUSED.
   */
  readonly ifVersion?: number;
  /** An idempotency key. An append that is repeated with the same `id` and `ifVersion` is applied once. */
  readonly id?: string;
}

export interface Projection<State, Data = unknown> {
  /**
   * The name under which the projection's snapshots are stored. Choose a new name when you change `apply`.
   */
  readonly name: string;
  /** The initial state. Every state must be serialisable as JSON. */
  readonly initial: State;
  apply(state: State, event: StoredEvent<Data>): State;
}

export interface EventLogOptions {
  readonly store: Store;
  /**
   * For each event type, functions that each convert the data from one format to the next. Add new ones at
   * the end, because new events have the last format.
   */
  readonly upcasters?: Readonly<Record<string, readonly ((data: never) => unknown)[]>>;
  /** The number of events between two snapshots. The default is 100. */
  readonly snapshotEvery?: number;
}

interface Batch {
  readonly first: number;
  readonly timeMs: number;
  readonly id?: string | undefined;
  readonly events: readonly (NewEvent & { readonly form: number })[];
}

export interface Projected<State> {
  readonly state: State;
  /** The version of the last event that the state includes, or 0 if there is none. */
  readonly version: number;
  readonly timeMs: number;
}

export class EventLog {
  readonly #store: Store;
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #upcasters: ReadonlyMap<string, readonly ((data: never) => unknown)[]>;
  readonly #snapshotEvery: number;

  constructor(
    clock: Pick<Clock, "wallMs">,
    { store, upcasters = {}, snapshotEvery = SNAPSHOT_EVERY }: EventLogOptions,
  ) {
    this.#clock = clock;
    this.#store = store;
    this.#upcasters = new Map(Object.entries(upcasters));
    this.#snapshotEvery = snapshotEvery;
  }

  /**
   * Appends all events or none, with at most 64 KB in all. Resolves with the last event's version once they
   * are on disk.
   */
  async append(stream: string, given: readonly NewEvent[], options: AppendOptions = {}): Promise<number> {
    checkOptions("events", options, { ifVersion: "number", id: "string" });
    const { ifVersion, id } = options;
    if (!Array.isArray(given) || given.length === 0 || given.some((event) => typeof event?.type !== "string"))
      throw argument("events", "append() takes a list of one or more { type, data }.");
    if (id !== undefined && ifVersion === undefined)
      throw argument(
        "events",
        "The option id needs ifVersion too, because the log uses that version to recognise a repeated append.",
      );
    const prefix = prefixOf("events", stream);
    const events = given.map(({ type, data }) => ({
      type,
      data,
      form: this.#upcasters.get(type)?.length ?? 0,
    }));
    for (;;) {
      const last = await this.#last<Batch>(prefix);
      const version = last === undefined ? 0 : last.first + last.events.length - 1;
      if (ifVersion !== undefined && ifVersion !== version) {
        const there: Batch | undefined = JSON.parse(
          (await this.#store.get(keyOf(prefix, ifVersion + 1))) ?? "null",
        );
        if (id !== undefined && there?.id === id) return ifVersion + there.events.length;
        throw new TardigradeError(
          "KV_REFUSED",
          `The stream "${stream}" is at version ${version}, not ${ifVersion}: another writer has appended to it. Read the stream again before you retry.`,
        );
      }
      const batch: Batch = {
        first: version + 1,
        timeMs: Math.max(this.#clock.wallMs(), last?.timeMs ?? 0),
        id,
        events,
      };
      if (await this.#store.swap(keyOf(prefix, batch.first), undefined, jsonWithin("An append", batch)))
        return version + events.length;
    }
  }

  /** Yields the events after `afterVersion`, each converted to its newest format. */
  async *read<Data = unknown>(stream: string, afterVersion = 0): AsyncGenerator<StoredEvent<Data>> {
    const prefix = prefixOf("events", stream);
    const start = (await this.#last<Batch>(prefix, afterVersion + 1))?.first ?? 1;
    for await (const [, json] of entriesOf(this.#store, { ...below(prefix), from: keyOf(prefix, start) })) {
      const { first, timeMs, events }: Batch = JSON.parse(json);
      for (const [index, event] of events.entries())
        if (first + index > afterVersion)
          yield { type: event.type, data: this.#upcast(event) as Data, version: first + index, timeMs };
    }
  }

  /** Computes a state from all events of a stream, or from those up to `atMs`. */
  async project<State, Data>(
    stream: string,
    projection: Projection<State, Data>,
    atMs = Number.POSITIVE_INFINITY,
  ): Promise<Projected<State>> {
    const prefix = prefixOf("snapshots", stream, projection.name);
    let now = await this.#last<Projected<State>>(prefix);
    while (now !== undefined && now.timeMs > atMs) now = await this.#last(prefix, now.version - 1);
    now ??= { state: structuredClone(projection.initial), version: 0, timeMs: 0 };
    for await (const event of this.read<Data>(stream, now.version)) {
      if (event.timeMs > atMs) break;
      now = { state: projection.apply(now.state, event), version: event.version, timeMs: event.timeMs };
      if (now.version % this.#snapshotEvery === 0) await this.#snapshot(prefix, now);
    }
    return now;
  }

  /**
   * It only saves time: a state that is too large for one, or no plain JSON, is made from the events each
   * time.
   */
  async #snapshot(prefix: string, projected: Projected<unknown>): Promise<void> {
    try {
      if (isPlain(projected.state))
        await this.#store.swap(
          keyOf(prefix, projected.version),
          undefined,
          jsonWithin("A snapshot", projected),
        );
    } catch {}
  }

  #upcast({ type, data, form }: Batch["events"][number]): unknown {
    const upcasters = this.#upcasters.get(type) ?? [];
    if (form > upcasters.length)
      throw new TardigradeError(
        "FORMAT_VERSION",
        `An event "${type}" was written by a program with ${form} upcasters (format migrations) for it, but this program has only ${upcasters.length}. Update this program.`,
      );
    return upcasters.slice(form).reduce((older, upcast) => upcast(older as never), data);
  }

  async #last<T>(prefix: string, versionMax = Number.MAX_SAFE_INTEGER): Promise<T | undefined> {
    const [entry] = await this.#store.range({
      from: prefix,
      to: keyOf(prefix, versionMax + 1),
      limit: 1,
      reverse: true,
    });
    return entry && JSON.parse(entry[1]);
  }
}

function prefixOf(kind: string, ...names: readonly string[]): string {
  if (
    names.some(
      (name) =>
        typeof name !== "string" || name === "" || encodeURIComponent(name.toWellFormed()).length > 160,
    )
  )
    throw argument(
      "events",
      "The name of a stream or projection must have 1 to 160 characters after URL encoding.",
    );
  return `${kind}/${names.map(encodeURIComponent).join("/")}/`;
}

function keyOf(prefix: string, version: number): string {
  return prefix + String(version).padStart(16, "0");
}

/** Comes back from JSON as it was. */
function isPlain(value: unknown): boolean {
  if (typeof value !== "object")
    return typeof value === "string" || typeof value === "boolean" || Number.isFinite(value);
  return (
    value === null ||
    ((Array.isArray(value) || value.constructor === Object) && Object.values(value).every(isPlain))
  );
}
