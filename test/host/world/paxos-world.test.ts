// @module-tag slow
/** The store on Paxos, with its driver, log and transport, in the worlds that Raft has. */

import { describe, expect, test } from "vitest";
import { runWorld } from "../../../host/world/world.ts";
import { openTestCore } from "../../support/core.ts";
import { byTier } from "../../support/tier.ts";
import { timeoutFor } from "../../support/timeout.ts";

const core = openTestCore();
const SEEDS = byTier({ short: 3, hunt: 5000 });
const A_TEST = Math.min(SEEDS, 500);

describe.each(["paxos", "fast-paxos"] as const)("%s, ten clients and all faults for 30 s", (consensus) => {
  test.each(Array.from({ length: SEEDS / A_TEST }, (_, part) => part * A_TEST + 1))(
    "seeds from %i on",
    async (first) => {
      for (let seed = first; seed < first + A_TEST; seed += 1) {
        const { violation, faults, commits } = await runWorld(core, { seed, forMs: 30_000, consensus });
        expect({ seed, violation }).toEqual({ seed, violation: undefined });
        expect(Math.min(faults, commits)).toBeGreaterThan(0);
      }
    },
    timeoutFor(A_TEST, 10_000),
  );
});

test("a candidate whose log is full, with nothing to apply, compacts it and leads", async () => {
  const { violation } = await runWorld(core, { seed: 1252, forMs: 30_000, consensus: "fast-paxos" });
  expect(violation).toBeUndefined();
});
