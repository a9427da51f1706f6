// @module-tag slow
/**
 * Members of one fleet in simulated clusters, with clocks that run apart: never above the limit, and the
 * whole of it when nothing is wrong.
 */
import { describe, expect, test } from "vitest";
import type { PolicyClock } from "../../../../host/core/policy/policy.ts";
import {
  createFleetRateLimit,
  type FleetRateLimit,
} from "../../../../host/library/fleet-limit/fleet-rate-limit.ts";
import {
  runWorld,
  type WorldUser,
  type WorldUserContext,
} from "../../../../host/simulation/workloads/cluster/world.ts";
import { openTestCore } from "../../../support/core.ts";
import { seedsByTier } from "../../../support/tier.ts";

const core = openTestCore();
const MEMBERS = 4;
const LIMIT = 50;
const BURST = 10;
const BATCH_MS = 300;
const DRIFT = 0.02;
const FOR_MS = 20_000;
/** Wants half of the limit by itself. */
const EVERY_MS = 40;

/** A clock that runs fast or slow, from an origin of its own. */
function clockOf({ nowMs, sleep }: WorldUserContext, rate: number): PolicyClock {
  return {
    monotonicMs: () => 1e6 * rate + nowMs() * rate,
    alarm: (delayMs, call) => {
      let isWanted = true;
      void sleep(delayMs / rate).then(() => isWanted && call());
      return () => {
        isWanted = false;
      };
    },
  };
}

interface Seen {
  /** When calls were let through, in true time and in order. */
  readonly admittedMs: number[];
  readonly byMember: number[];
}

/** `pauses`: it stands still now and then, with tokens in its hands. */
function member(
  number: number,
  seen: Seen,
  { everyMs = EVERY_MS, pauses = false }: { readonly everyMs?: number; readonly pauses?: boolean },
): WorldUser {
  return async (context) => {
    const rate = 1 + DRIFT * ((number % 3) - 1);
    const limit: FleetRateLimit = createFleetRateLimit(
      { core, clock: clockOf(context, rate), random: context.random },
      { kv: context.kv, key: "limits/cloud", limit: LIMIT, burst: BURST, batchMs: BATCH_MS },
    );
    while (context.isRunning()) {
      await context.sleep(everyMs);
      if (pauses && context.random.u32() % 500 === 0) await context.sleep(2_000);
      if (limit.tryAcquire() !== 0) continue;
      seen.admittedMs.push(context.nowMs());
      seen.byMember[number] = (seen.byMember[number] ?? 0) + 1;
    }
    limit.close();
  };
}

/**
 * The highest that a bucket rises which all calls fill, and which the limit drains by the fastest clock: at
 * most the burst over any time is at most that.
 */
function highest(admittedMs: readonly number[]): number {
  let [level, beforeMs, most] = [0, 0, 0];
  for (const atMs of admittedMs) {
    level = Math.max(0, level - ((atMs - beforeMs) / 1000) * LIMIT * (1 + DRIFT)) + 1;
    beforeMs = atMs;
    most = Math.max(most, level);
  }
  return most;
}

const IN_FLIGHT = (BATCH_MS / 1000) * LIMIT * (1 + 2 * DRIFT);

async function world(seed: number, faults: "all" | "none") {
  const seen: Seen = { admittedMs: [], byMember: [] };
  const users = Array.from({ length: MEMBERS }, (_, number) =>
    member(number, seen, { pauses: faults === "all" }),
  );
  const { violation } = await runWorld(core, { seed, forMs: FOR_MS, clients: 0, users, faults });
  expect({ seed, violation }).toEqual({ seed, violation: undefined });
  return seen;
}

describe("a fleet that wants twice its limit", () => {
  test("with all faults is never let through more often than it may", async () => {
    let all = 0;
    const seeds = seedsByTier({ short: 6, hunt: 20 });
    for (const seed of seeds) {
      const { admittedMs } = await world(seed, "all");
      all += admittedMs.length;
      // A burst more: one member may find the account without knowing how old it is.
      expect({ seed, isBelow: highest(admittedMs) <= 2 * BURST + IN_FLIGHT + 1 }).toEqual({
        seed,
        isBelow: true,
      });
    }
    // They get a good part of it all the same, though clusters are down, and members stand still, half of the
    // time.
    expect(all).toBeGreaterThan((seeds.length * LIMIT * FOR_MS) / 1000 / 5);
  });

  test("without faults has nine tenths of the limit, and members much the same of it", async () => {
    const { admittedMs, byMember } = await world(1, "none");
    expect(highest(admittedMs)).toBeLessThanOrEqual(BURST + IN_FLIGHT + 1);
    expect(admittedMs.length).toBeGreaterThan((0.9 * LIMIT * FOR_MS) / 1000);
    for (const own of byMember) expect(own).toBeGreaterThan(admittedMs.length / MEMBERS / 3);
  });
});

test("what some do not want the others have", async () => {
  const seen: Seen = { admittedMs: [], byMember: [] };
  // One wants all there is, the others two calls a second.
  const users = Array.from({ length: MEMBERS }, (_, number) =>
    member(number, seen, { everyMs: number === 0 ? 10 : 500 }),
  );
  const { violation } = await runWorld(core, { seed: 2, forMs: FOR_MS, clients: 0, users, faults: "none" });
  expect(violation).toBeUndefined();
  expect(seen.admittedMs.length).toBeGreaterThan((0.85 * LIMIT * FOR_MS) / 1000);
  for (const own of seen.byMember.slice(1)) expect(own).toBeGreaterThan(20);
});
