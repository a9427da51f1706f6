/**
 * Clients that compete for a lock of the shipped coordination. Two must never believe at once that they hold
 * it, and each holder has a higher token than those before. Every other holder's renewals do not arrive: it
 * must know that it holds no more before the store lets another.
 */
import type { KvClient } from "../../../cluster/client/kv-client.ts";
import { type CoordinationStore, KvCoordination } from "../../../cluster/coordination/kv-coordination.ts";
import type { Core } from "../../../core/core.ts";
import type { Clock } from "../../../io/seams.ts";
import type { SeededRandom } from "../../machine/random.ts";

const LEASE_TTL_MS = 3_000;
/** Longer than a lease: some must be renewed. */
const HOLD_MS_MAX = 6_000;

interface Belief {
  readonly by: number;
  readonly token: number;
  readonly fromMs: number;
  /** Without end while it is believed. */
  untilMs: number;
}

export class Locks {
  readonly #beliefs: Belief[] = [];
  /** What holders take off a lease's time: of leaders' clocks, more than any may run ahead of theirs. */
  readonly marginShare: number;

  /** How far clocks are from true time, at most. */
  constructor(drift: number) {
    this.marginShare = 3 * drift;
  }

  /** Call the answer with the time at which the holder believes in it no more. */
  believe(since: Omit<Belief, "untilMs">): (untilMs: number) => void {
    const belief = { ...since, untilMs: Number.POSITIVE_INFINITY };
    this.#beliefs.push(belief);
    return (untilMs) => {
      belief.untilMs = untilMs;
    };
  }
  /** Times that the lock was held. */
  get used(): number {
    return this.#beliefs.length;
  }
  /** Undefined when no two believed at once, and tokens rose. */
  judge(): string | undefined {
    const sorted = [...this.#beliefs].sort((a, b) => a.fromMs - b.fromMs);
    for (const [at, { by, token, fromMs }] of sorted.entries()) {
      const before = sorted[at - 1];
      if (before === undefined || (before.untilMs <= fromMs && before.token < token)) continue;
      return `fencing of locks: client ${before.by} held token ${before.token} until ${before.untilMs} ms, and client ${by} token ${token} from ${fromMs} ms on`;
    }
    return undefined;
  }
}

export interface LockUserParts {
  readonly number: number;
  readonly core: Core;
  readonly client: KvClient;
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly locks: Locks;
}

export class LockUser {
  readonly #parts: LockUserParts;
  readonly #coordination: KvCoordination;
  #renews = true;

  constructor(parts: LockUserParts) {
    const { core, client, clock, random, locks } = parts;
    this.#parts = parts;
    const kv: CoordinationStore = {
      get: (key) => client.get(key),
      put: (key, value, options) => client.put(key, value, options),
      delete: (key, when) => client.delete(key, when),
      range: (options) => client.range(options),
      watch: (options) => client.watch(options),
      grantLease: (ttlMs) => client.grantLease(ttlMs),
      keepAlive: (lease) => (this.#renews ? client.keepAlive(lease) : new Promise(() => undefined)),
      revokeLease: (lease) => client.revokeLease(lease),
    };
    this.#coordination = new KvCoordination(
      { core, clock, random: random.fork("lock") },
      { kv, site: "world", clockShare: locks.marginShare },
    );
  }

  async run(goesOn: () => boolean): Promise<void> {
    const { clock, random } = this.#parts;
    while (goesOn()) {
      await new Promise<void>((resolve) => clock.alarm(200 + random.unit() * 800, resolve));
      if (!goesOn()) return;
      try {
        await this.#hold();
      } catch {
        // Never had: tried again later.
      }
    }
  }

  close(): void {
    void this.#coordination.close();
  }

  async #hold(): Promise<void> {
    const { number, clock, random, locks } = this.#parts;
    const lock = await this.#coordination.lock("press", { ttlMs: LEASE_TTL_MS });
    const believesNoMore = locks.believe({ by: number, token: lock.token, fromMs: clock.monotonicMs() });
    this.#renews = random.chance(0.5);
    await new Promise<void>((resolve) => {
      lock.onLost(resolve);
      clock.alarm(random.unit() * HOLD_MS_MAX, resolve);
    });
    believesNoMore(clock.monotonicMs());
    this.#renews = true;
    await lock.close();
  }
}
