// @module-tag slow
/**
 * Coordination in simulated clusters with all faults: whoever follows a prefix by its changes has, in the
 * end, what the store has. Locks are judged in every world (host/simulation/workloads/cluster/locks.ts).
 */
import { expect, test } from "vitest";
import type { Change, Entry } from "../../../../host/cluster/coordination/coordination.ts";
import { KvCoordination } from "../../../../host/cluster/coordination/kv-coordination.ts";
import type { Clock } from "../../../../host/io/seams.ts";
import {
  runWorld,
  type WorldUser,
  type WorldUserContext,
} from "../../../../host/simulation/workloads/cluster/world.ts";
import { codeOf, codeOfRejection } from "../../../support/core/policy-rig.ts";
import { openTestCore } from "../../../support/core.ts";
import { seedsByTier } from "../../../support/tier.ts";

const core = openTestCore();
/** In some of them a snapshot replaces a node's state, so that followers must read anew. */
const SEEDS = seedsByTier({ short: [7, 8, 9, 10, 16], hunt: 50 });
const KEYS = 8;
const WRITERS = 3;

function coordinationOf({ kv, random, nowMs, sleep }: WorldUserContext): KvCoordination {
  const clock: Clock = {
    ...{ monotonicMs: nowMs, wallMs: nowMs },
    alarm: (delayMs, call) => {
      let isWanted = true;
      void sleep(delayMs).then(() => isWanted && call());
      return () => {
        isWanted = false;
      };
    },
  };
  return new KvCoordination({ core, clock, random }, { kv, site: "plant" });
}

/** By key: the newest revision that was told, and whether the key is there. */
type Known = Map<string, { readonly revision: number; readonly isThere: boolean }>;

/** Follows all keys as the interface says. */
class Follower {
  readonly #coordination: KvCoordination;
  readonly #sleep: (ms: number) => Promise<void>;
  #known: Known = new Map();
  #isRead = false;
  missed = 0;
  changes = 0;

  constructor(coordination: KvCoordination, sleep: (ms: number) => Promise<void>) {
    this.#coordination = coordination;
    this.#sleep = sleep;
    coordination.watch("", (change) => this.#hear(change));
  }

  #hear(change: Change): void {
    if (change.type === "missed") {
      this.missed += 1;
      this.#known = new Map();
      this.#isRead = false;
      void this.#read(this.#known);
      return;
    }
    this.changes += 1;
    this.#take(change, change.type === "put");
  }

  async #read(into: Known): Promise<void> {
    while (into === this.#known && !this.#isRead) {
      const entries = await this.#coordination.list("").catch(() => undefined);
      if (into !== this.#known) return;
      for (const entry of entries ?? []) this.#take(entry, true);
      this.#isRead = entries !== undefined;
      if (!this.#isRead) await this.#sleep(100);
    }
  }
  #take({ key, revision }: Pick<Entry, "key" | "revision">, isThere: boolean): void {
    if (revision > (this.#known.get(key)?.revision ?? 0)) this.#known.set(key, { revision, isThere });
  }

  /** Keys and revisions; undefined while it reads. */
  get state(): string | undefined {
    if (!this.#isRead) return undefined;
    const there = [...this.#known].filter(([, { isThere }]) => isThere);
    return there
      .map(([key, { revision }]) => `${key}@${revision}`)
      .sort()
      .join(" ");
  }
}

test("who follows a prefix has what the store has, whatever failed meanwhile", async () => {
  let [changes, missed] = [0, 0];
  for (const seed of SEEDS) {
    let writing = WRITERS;
    const writer: WorldUser = async (context) => {
      const coordination = coordinationOf(context);
      const { random, sleep, isRunning } = context;
      while (isRunning()) {
        await sleep(20 + (random.u32() % 200));
        const key = `k${random.u32() % KEYS}`;
        const write: Promise<unknown> =
          random.u32() % 3 === 0 ? coordination.delete(key) : coordination.put(key, new Uint8Array(4));
        await write.catch(() => undefined);
      }
      writing -= 1;
    };
    const reader: WorldUser = async (context) => {
      const coordination = coordinationOf(context);
      const follower = new Follower(coordination, context.sleep);
      while (context.isRunning() || writing > 0) await context.sleep(100);
      const entries = await coordination.list("");
      const expected = entries.map(({ key, revision }) => `${key}@${revision}`).join(" ");
      // The world says so when this does not come to its end.
      while (follower.state !== expected) await context.sleep(50);
      changes += follower.changes;
      missed += follower.missed;
      await coordination.close();
    };
    const users = [...Array.from({ length: WRITERS }, () => writer), reader, reader];
    const { violation } = await runWorld(core, { seed, forMs: 20_000, clients: 0, users });
    expect({ seed, violation }).toEqual({ seed, violation: undefined });
  }
  expect(changes).toBeGreaterThan(SEEDS.length * 100);
  expect(missed).toBeGreaterThan(SEEDS.length * 2);
});

test("what is beyond its bounds is refused before the store is asked", async () => {
  const codes: (string | undefined)[] = [];
  const user: WorldUser = async (context) => {
    const coordination = coordinationOf(context);
    const [value, large] = [new Uint8Array(1), new Uint8Array(65_537)];
    const foreign = { isHeld: true, onLost: () => () => undefined, close: async () => undefined };
    const refused = [
      ...[coordination.get("k".repeat(500)), coordination.put("k", large), coordination.lock("")],
      ...[coordination.elect("office", large), coordination.put("k", value, { lease: foreign })],
      ...[coordination.lease({ ttlMs: 10 }), coordination.put("k", "text" as never)],
    ];
    for (const one of refused) codes.push(await codeOfRejection(one));
    codes.push(codeOf(() => coordination.watch("\ud800", () => undefined)));
    codes.push(codeOf(() => new KvCoordination({} as never, { kv: context.kv, site: "a", clockShare: 0 })));
    await coordination.close();
  };
  const { violation } = await runWorld(core, {
    seed: 1,
    forMs: 5_000,
    clients: 0,
    users: [user],
    faults: "none",
  });
  expect([violation, codes]).toEqual([undefined, Array(9).fill("ARGUMENT")]);
});
