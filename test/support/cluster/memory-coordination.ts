/**
 * Coordination of a site in memory, for tests and worlds that need no replicated store: one MemorySite, and a
 * coordination for each gateway, on that gateway's own clock. It does plainly what the interface says.
 */
import type {
  Change,
  Coordination,
  Entry,
  Lease,
  LeaseOptions,
  Lock,
  WaitOptions,
} from "../../../host/cluster/coordination/coordination.ts";
import { KeptLease, leaseEnded } from "../../../host/cluster/coordination/kept-lease.ts";
import type { Clock, Dispose } from "../../../host/io/seams.ts";
import { TardigradeError } from "../../../protocols/error.ts";

interface Row extends Entry {
  readonly lease: number;
}

const WAY_MS = 0.5;
const AGAIN_MS = 20;
const TIMEOUT_MS = 10_000;

export class MemorySite {
  readonly #clock: Clock;
  readonly #rows = new Map<string, Row>();
  /** Their ends. */
  readonly #leases = new Map<number, { readonly ttlMs: number; end: Dispose }>();
  /** Changes, the first of which has this number. */
  log: Change[] = [];
  logStart = 0;
  revision = 0;
  /** Nobody answers. */
  isDown = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get(key: string): Row | undefined {
    return this.#rows.get(key);
  }
  /** In the order of their keys. */
  list(prefix: string): Row[] {
    const rows = [...this.#rows.values()].filter(({ key }) => key.startsWith(prefix));
    return rows.sort((a, b) => (a.key < b.key ? -1 : 1));
  }
  put(key: string, value: Uint8Array, lease = 0): number {
    if (lease !== 0 && !this.#leases.has(lease))
      throw new TardigradeError("KV_REFUSED", "The lease has expired.");
    this.revision += 1;
    const entry = { key, value: value.slice(), revision: this.revision };
    this.#rows.set(key, { ...entry, lease });
    this.log.push({ type: "put", ...entry });
    return this.revision;
  }
  delete(key: string): boolean {
    if (!this.#rows.delete(key)) return false;
    this.revision += 1;
    this.log.push({ type: "delete", key, revision: this.revision });
    return true;
  }
  /** Whoever has not heard of changes until now never will. */
  forget(): void {
    this.logStart += this.log.length;
    this.log = [];
  }

  grant(ttlMs: number): number {
    this.revision += 1;
    this.#leases.set(this.revision, { ttlMs, end: this.#endLater(this.revision, ttlMs) });
    return this.revision;
  }
  keepAlive(id: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new TardigradeError("KV_REFUSED", "The lease has expired.");
    lease.end();
    lease.end = this.#endLater(id, lease.ttlMs);
  }
  revoke(id: number): void {
    this.#leases.get(id)?.end();
    this.#leases.delete(id);
    for (const { key, lease } of this.list("")) if (lease === id) this.delete(key);
  }
  #endLater(id: number, ttlMs: number): Dispose {
    return this.#clock.alarm(ttlMs, () => this.revoke(id));
  }
}

export class MemoryCoordination implements Coordination {
  readonly #site: MemorySite;
  readonly #clock: Clock;
  readonly #held = new Set<KeptLease>();
  #isOpen = true;
  /** The way to the store. */
  isCut = false;

  constructor(site: MemorySite, clock: Clock) {
    this.#site = site;
    this.#clock = clock;
  }

  get(key: string): Promise<Entry | undefined> {
    return this.#ask((site) => site.get(`keys/${key}`)).then(shown);
  }
  async list(prefix: string): Promise<readonly Entry[]> {
    return (await this.#ask((site) => site.list(`keys/${prefix}`))).map((row) => shown(row) as Entry);
  }
  put(key: string, value: Uint8Array, { lease }: { readonly lease?: Lease } = {}): Promise<number> {
    return this.#ask((site) => site.put(`keys/${key}`, value, (lease as KeptLease | undefined)?.id));
  }
  compareAndSet(key: string, expected: Uint8Array | undefined, value: Uint8Array): Promise<boolean> {
    return this.#ask((site) => {
      if (String(site.get(`keys/${key}`)?.value) !== String(expected)) return false;
      site.put(`keys/${key}`, value);
      return true;
    });
  }
  delete(key: string): Promise<boolean> {
    return this.#ask((site) => site.delete(`keys/${key}`));
  }

  watch(prefix: string, listener: (change: Change) => void): Dispose {
    let next = -1;
    let isWanted = true;
    const look = (): void => {
      if (!isWanted || !this.#isOpen) return;
      this.#clock.alarm(AGAIN_MS, look);
      const { log, logStart } = this.#site;
      if (!this.#isReached) return;
      if (next < logStart) {
        next = logStart + log.length;
        listener({ type: "missed" });
        return;
      }
      const changes = log.slice(next - logStart);
      next += changes.length;
      for (const change of changes)
        if (isWanted && change.type !== "missed" && change.key.startsWith(`keys/${prefix}`))
          listener({ ...change, key: change.key.slice(5) });
    };
    this.#clock.alarm(0, look);
    return () => {
      isWanted = false;
    };
  }

  lease(options?: LeaseOptions): Promise<KeptLease> {
    const store = {
      grantLease: (ttlMs: number) => this.#ask((site) => site.grant(ttlMs)),
      keepAlive: (id: number) => this.#ask((site) => site.keepAlive(id)),
      revokeLease: (id: number) => this.#ask((site) => site.revoke(id)),
    };
    const random = { u32: () => 0 };
    return KeptLease.grant(
      { store, clock: this.#clock, random, clockShare: 0.05, held: this.#held },
      options,
    );
  }
  lock(name: string, options: WaitOptions = {}): Promise<Lock> {
    return this.#take(`locks/${encodeURIComponent(name)}/`, new Uint8Array(0), options);
  }
  elect(name: string, value: Uint8Array, options: WaitOptions = {}): Promise<Lock> {
    return this.#take(`elections/${encodeURIComponent(name)}/`, value, options);
  }
  async leader(name: string): Promise<{ readonly value: Uint8Array; readonly token: number } | undefined> {
    const first = await this.#ask((site) => firstOf(site.list(`elections/${encodeURIComponent(name)}/`)));
    return first === undefined ? undefined : { value: first.value, token: first.revision };
  }
  async close(): Promise<void> {
    this.#isOpen = false;
    await Promise.all([...this.#held].map((lease) => lease.close()));
  }

  async #take(prefix: string, value: Uint8Array, { signal, ttlMs }: WaitOptions): Promise<Lock> {
    signal?.throwIfAborted();
    const lease = await this.lease(ttlMs === undefined ? {} : { ttlMs });
    try {
      const token = await this.#ask((site) => site.put(`${prefix}${lease.id}`, value, lease.id));
      for (;;) {
        const first = await this.#ask((site) => firstOf(site.list(prefix)));
        signal?.throwIfAborted();
        if (!this.#isOpen) throw new TardigradeError("LINK_DOWN", "This coordination client was closed.");
        if (!lease.isHeld) throw leaseEnded();
        if (first?.revision === token) break;
        await this.#pause(AGAIN_MS);
      }
      return {
        token,
        get isHeld() {
          return lease.isHeld;
        },
        onLost: (listener) => lease.onLost(listener),
        close: () => lease.close(),
      };
    } catch (error) {
      await lease.close();
      throw error;
    }
  }

  get #isReached(): boolean {
    return !this.isCut && !this.#site.isDown;
  }
  /** There and back on this gateway's clock, which stands while it is paused. */
  async #ask<T>(operation: (site: MemorySite) => T): Promise<T> {
    const untilMs = this.#clock.monotonicMs() + TIMEOUT_MS;
    await this.#pause(WAY_MS);
    while (!this.#isReached) {
      if (this.#clock.monotonicMs() >= untilMs)
        throw new TardigradeError("TIMED_OUT", "The store did not answer in time.");
      await this.#pause(AGAIN_MS);
    }
    const answer = operation(this.#site);
    await this.#pause(WAY_MS);
    return answer;
  }
  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.#clock.alarm(ms, resolve));
  }
}

function shown(row: Row | undefined): Entry | undefined {
  return row === undefined ? undefined : { key: row.key.slice(5), value: row.value, revision: row.revision };
}
function firstOf(rows: readonly Row[]): Row | undefined {
  return rows.reduce<Row | undefined>(
    (first, row) => (first === undefined || row.revision < first.revision ? row : first),
    undefined,
  );
}
