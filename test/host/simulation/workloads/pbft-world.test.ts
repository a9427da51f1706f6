// @module-tag hunt
/**
 * The store on PBFT, with its driver, log and clients, in the worlds that Raft has and with hostile nodes.
 */

import { expect, test } from "vitest";
import {
  BYZANTINE_KINDS,
  type ByzantineKind,
} from "../../../../host/simulation/workloads/cluster/byzantine.ts";
import { runWorld } from "../../../../host/simulation/workloads/cluster/world.ts";
import { openTestCore } from "../../../support/core.ts";
import { byTier, seedsByTier } from "../../../support/tier.ts";

const core = openTestCore();

test.each(seedsByTier({ short: [3, 4, 5], hunt: 40 }))(
  "ten clients, all faults, and f nodes that lie, equivocate or are silent: seed %i",
  async (seed) => {
    const { violation, faults, commits } = await runWorld(core, {
      seed,
      consensus: "pbft",
      byzantine: BYZANTINE_KINDS[seed % 3] as ByzantineKind,
      forMs: byTier({ short: 12_000, hunt: 30_000 }),
      nodes: seed % 10 === 0 ? 7 : 4,
    });
    expect(violation).toBeUndefined();
    expect(Math.min(faults, commits)).toBeGreaterThan(0);
  },
);

test("two of seven are ahead and miss the new view's proposals, while two are silent: it goes on", async () => {
  const world = { seed: 170, consensus: "pbft", byzantine: "silent", forMs: 30_000, nodes: 7 } as const;
  expect((await runWorld(core, world)).violation).toBeUndefined();
});

test("a world that cannot be is refused", async () => {
  await expect(runWorld(core, { seed: 1, consensus: "pbft", nodes: 3 })).rejects.toThrow("4 or 7, not 3");
  await expect(runWorld(core, { seed: 1, byzantine: "lying" })).rejects.toThrow("Only PBFT");
});
