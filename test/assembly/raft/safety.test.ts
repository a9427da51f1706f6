/**
 * What Raft promises, under loss, doubling, reordering, partitions and crashes that forget what was not
 * durable.
 */
import { expect, test } from "vitest";
import { openTestCore } from "../../support/core.ts";
import { runStorm } from "../../support/raft/storm.ts";
import { seedsByTier } from "../../support/tier.ts";

const core = openTestCore();

for (const seed of seedsByTier({ short: 15, hunt: 500 })) {
  test(`seed ${seed}: ten seconds of faults, then all agree`, () => {
    const [first, ...others] = runStorm(core, seed);
    expect(first?.length).toBeGreaterThan(10);
    for (const other of others) expect(other).toEqual(first);
  });
}
