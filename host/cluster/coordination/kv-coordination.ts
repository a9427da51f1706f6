/** Coordination by the replicated key-value store. Its keys are in layout.ts. */
import { TardigradeError } from "../../../protocols/error.ts";
import { type Backoff, createBackoff } from "../../core/policy/backoff.ts";
import { argument, type PolicySeams } from "../../core/policy/policy.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import type { KvClient } from "../client/kv-client.ts";
import type { KvCondition } from "../kv/command.ts";
import type { KvItem } from "../kv/read.ts";
import type {
  Change,
  Coordination,
  Entry,
  Leader,
  Lease,
  LeaseOptions,
  Lock,
  LockOptions,
  WaitOptions,
} from "./coordination.ts";
import { Feed } from "./feed.ts";
import { KeptLease, type LeaseParts, type LeaseStore } from "./kept-lease.ts";
import { keysPrefix, type TurnKind, turnPrefix, turnsPrefix, withinKey, withinValue } from "./layout.ts";
import { readAll, takeTurn } from "./turn.ts";

export type CoordinationStore = LeaseStore & Pick<KvClient, "get" | "put" | "delete" | "range" | "watch">;

export interface CoordinationSeams extends Pick<PolicySeams, "core" | "random"> {
  readonly clock: Clock;
}

export interface KvCoordinationOptions {
  /** To be closed after this. */
  readonly kv: CoordinationStore;
  /** Gateways of one site see the same. */
  readonly site: string;
  /** Part of a lease's time that clocks may drift apart in, 0.001 to 0.5; 0.05 by default. */
  readonly clockShare?: number;
}

const BACKOFF = { baseMs: 20, capMs: 1_000 } as const;
const NOTHING = new Uint8Array(0);

/** Throws ARGUMENT. */
export class KvCoordination implements Coordination {
  readonly #kv: CoordinationStore;
  readonly #clock: Clock;
  readonly #keys: string;
  readonly #turns: string;
  readonly #leaseParts: LeaseParts;
  readonly #backoff: Backoff;
  readonly #keyFeed: Feed;
  readonly #turnFeed: Feed;
  /** Aborted by close(). */
  readonly #closing = new AbortController();

  constructor({ core, clock, random }: CoordinationSeams, options: KvCoordinationOptions) {
    const { kv, site, clockShare = 0.05 } = options;
    if (!(clockShare >= 0.001 && clockShare <= 0.5))
      throw argument("coordination", "clockShare is from 0.001 to 0.5.");
    this.#kv = kv;
    this.#clock = clock;
    this.#keys = keysPrefix(site);
    this.#turns = turnsPrefix(site);
    this.#leaseParts = { store: kv, clock, random, clockShare, held: new Set() };
    this.#backoff = createBackoff({ core, random }, BACKOFF);
    const feed = { kv, clock, backoff: this.#backoff };
    this.#keyFeed = new Feed({ ...feed, prefix: this.#keys });
    this.#turnFeed = new Feed({ ...feed, prefix: this.#turns });
  }

  async get(key: string): Promise<Entry | undefined> {
    const item = await this.#kv.get(this.#keyOf(key));
    return item === undefined ? undefined : this.#entryOf(item);
  }

  async list(prefix: string): Promise<readonly Entry[]> {
    const items = await readAll(this.#kv, this.#keyOf(prefix));
    return items.map((item) => this.#entryOf(item));
  }

  async put(key: string, value: Uint8Array, { lease }: { readonly lease?: Lease } = {}): Promise<number> {
    const under = lease === undefined ? {} : { lease: this.#idOf(lease) };
    const { revision } = await this.#kv.put(this.#keyOf(key), withinValue(value), under);
    return revision;
  }

  async compareAndSet(key: string, expected: Uint8Array | undefined, value: Uint8Array): Promise<boolean> {
    const when: KvCondition = expected === undefined ? { revision: 0 } : { value: withinValue(expected) };
    const { done } = await this.#kv.put(this.#keyOf(key), withinValue(value), { when });
    return done;
  }

  async delete(key: string): Promise<boolean> {
    const { previousRevision } = await this.#kv.delete(this.#keyOf(key));
    return previousRevision > 0;
  }

  watch(prefix: string, listener: (change: Change) => void): Dispose {
    return this.#keyFeed.listen(this.#keyOf(prefix), (change) => {
      listener(change.type === "missed" ? change : { ...change, key: change.key.slice(this.#keys.length) });
    });
  }

  async lease(options?: LeaseOptions): Promise<KeptLease> {
    const { signal } = this.#closing;
    signal.throwIfAborted();
    const lease = await KeptLease.grant(this.#leaseParts, options);
    if (!signal.aborted) return lease;
    await lease.close();
    throw signal.reason;
  }

  lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return this.#take("locks", name, { ...options, value: NOTHING });
  }

  elect(name: string, value: Uint8Array, options: WaitOptions = {}): Promise<Lock> {
    return this.#take("elections", name, { ...options, value });
  }

  async leader(name: string): Promise<Leader | undefined> {
    const prefix = turnPrefix(this.#turns, "elections", name);
    let first: KvItem | undefined;
    for (const item of await readAll(this.#kv, prefix))
      if (first === undefined || item.createRevision < first.createRevision) first = item;
    return first === undefined ? undefined : { value: first.value, token: first.createRevision };
  }

  async close(): Promise<void> {
    this.#closing.abort(
      new TardigradeError("LINK_DOWN", "This coordination client was closed.", {
        context: { component: "coordination" },
      }),
    );
    this.#keyFeed.close();
    this.#turnFeed.close();
    await Promise.all([...this.#leaseParts.held].map((lease) => lease.close()));
  }

  async #take(
    kind: TurnKind,
    name: string,
    { signal: given, value, onBusy, ...options }: LockOptions & { readonly value: Uint8Array },
  ): Promise<Lock> {
    const prefix = turnPrefix(this.#turns, kind, name);
    given?.throwIfAborted();
    const lease = await this.lease(options);
    const parts = { kv: this.#kv, clock: this.#clock, backoff: this.#backoff, feed: this.#turnFeed };
    // Node never frees an AbortSignal.any() that has a listener, as in a killed simulated node.
    const either = new AbortController();
    const { signal } = either;
    const causes = given === undefined ? [this.#closing.signal] : [given, this.#closing.signal];
    const check = (): void => {
      for (const cause of causes) if (cause.aborted) either.abort(cause.reason);
    };
    for (const cause of causes) cause.addEventListener("abort", check);
    check();
    try {
      return await takeTurn(parts, { prefix, value: withinValue(value), lease, signal, onBusy });
    } catch (error) {
      // Others wait for it.
      await lease.close();
      throw error;
    } finally {
      for (const cause of causes) cause.removeEventListener("abort", check);
    }
  }

  #keyOf(key: string): string {
    return withinKey(this.#keys + key);
  }
  #entryOf({ key, value, modRevision }: KvItem): Entry {
    return { key: key.slice(this.#keys.length), value, revision: modRevision };
  }
  #idOf(lease: Lease): number {
    if (lease instanceof KeptLease) return lease.id;
    throw argument("coordination", "The lease must be one that lease() returned.");
  }
}
