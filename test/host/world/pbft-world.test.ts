// @module-tag slow
/**
 * The store on PBFT, with its driver, log and clients, in the worlds that Raft has and with hostile nodes.
 */

import { expect, test } from "vitest";
import { BYZANTINE_KINDS, type ByzantineKind } from "../../../host/world/cluster/byzantine.ts";
import { runWorld } from "../../../host/world/world.ts";
import { openTestCore } from "../../support/core.ts";
import { byTier } from "../../support/tier.ts";
import { timeoutFor } from "../../support/timeout.ts";

const core = openTestCore();
const SEEDS = byTier({ short: 3, hunt: 5000 });
const A_TEST = Math.min(SEEDS, 250);

test.each(Array.from({ length: SEEDS / A_TEST }, (_, part) => part * A_TEST + 3))(
  "ten clients, all faults, and f nodes that lie, equivocate or are silent: seeds from %i on",
  async (first) => {
    for (let seed = first; seed < first + A_TEST; seed += 1) {
      const { violation, faults, commits } = await runWorld(core, {
        seed,
        consensus: "pbft",
        byzantine: BYZANTINE_KINDS[seed % 3] as ByzantineKind,
        forMs: byTier({ short: 12_000, hunt: 30_000 }),
        nodes: seed % 10 === 0 ? 7 : 4,
      });
      expect({ seed, violation }).toEqual({ seed, violation: undefined });
      expect(Math.min(faults, commits)).toBeGreaterThan(0);
    }
  },
  timeoutFor(A_TEST, 30_000),
);

test("two of seven are ahead and miss the new view's proposals, while two are silent: it goes on", async () => {
  const world = { seed: 170, consensus: "pbft", byzantine: "silent", forMs: 30_000, nodes: 7 } as const;
  expect((await runWorld(core, world)).violation).toBeUndefined();
});

test("a world that cannot be is refused", async () => {
  await expect(runWorld(core, { seed: 1, consensus: "pbft", nodes: 3 })).rejects.toThrow("4 or 7, not 3");
  await expect(runWorld(core, { seed: 1, byzantine: "lying" })).rejects.toThrow("Only PBFT");
});
