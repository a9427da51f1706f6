/**
 * Streams of events that are never changed, and what can be made of them.
 *
 *   events/STREAM/VERSION                 one append, under the version of its first event
 *   snapshots/STREAM/PROJECTION/VERSION   the state after that event
 *
 * Two appends behind the same event want the same key, and one gets it.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { argument } from "../core/policy/policy.ts";
import type { Clock } from "../io/seams.ts";
import { below, entriesOf, jsonWithin, type Store } from "./store.ts";

const SNAPSHOT_EVERY = 100;

export interface NewEvent<Data = unknown> {
  readonly type: string;
  /** JSON. */
  readonly data: Data;
}

export interface StoredEvent<Data = unknown> extends NewEvent<Data> {
  /** Its place in its stream, from 1. */
  readonly version: number;
  /** Never before that of the event before it. */
  readonly timeMs: number;
}

export interface AppendOptions {
  /** Only behind that version, 0 for a new stream; else it rejects with KV_REFUSED. */
  readonly ifVersion?: number;
  /** Repeated with the same `id` and `ifVersion`, it is appended once. */
  readonly id?: string;
}

export interface Projection<State, Data = unknown> {
  /** Its snapshots go by it: give another when `apply` changes. */
  readonly name: string;
  /** JSON, as every later state. */
  readonly initial: State;
  apply(state: State, event: StoredEvent<Data>): State;
}

export interface EventLogOptions {
  readonly store: Store;
  /**
   * By type: each turns the data of one form into the next. Add at the end; new events are of the last form.
   */
  readonly upcasters?: Readonly<Record<string, readonly ((data: never) => unknown)[]>>;
  /** Events between two snapshots; 100 by default. */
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
  /** The last event in it; 0 before the first. */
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

  /** All or none, 64 KB at most. Resolves with the last one's version when they are durable. */
  async append(
    stream: string,
    given: readonly NewEvent[],
    { ifVersion, id }: AppendOptions = {},
  ): Promise<number> {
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
          `The stream "${stream}" is at version ${version}, not ${ifVersion}: read it, and decide again.`,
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

  /** The events behind `afterVersion`, each in its newest form. */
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

  /** What the stream's events make: all of them, or those until `atMs`. */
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
