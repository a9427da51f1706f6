// @module-tag slow
/** The store on Paxos, with its driver, log and transport, in the worlds that Raft has. */

import { describe, expect, test } from "vitest";
import { runWorld } from "../../../../host/simulation/workloads/cluster/world.ts";
import { openTestCore } from "../../../support/core.ts";
import { seedsByTier } from "../../../support/tier.ts";

const core = openTestCore();

describe.each(["paxos", "fast-paxos"] as const)("%s, ten clients and all faults for 30 s", (consensus) => {
  test.each(seedsByTier({ short: 1, hunt: 60 }))("seed %i", async (seed) => {
    const { violation, faults, commits } = await runWorld(core, { seed, forMs: 30_000, consensus });
    expect(violation).toBeUndefined();
    expect(Math.min(faults, commits)).toBeGreaterThan(0);
  });
});

test("a candidate whose log is full, with nothing to apply, compacts it and leads", async () => {
  const { violation } = await runWorld(core, { seed: 1252, forMs: 30_000, consensus: "fast-paxos" });
  expect(violation).toBeUndefined();
});
