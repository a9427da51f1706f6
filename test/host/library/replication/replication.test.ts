// @module-tag slow
/** Replication in simulated time. `npm run planted -- replication` shows what finds each bug. */
import { expect, test } from "vitest";
import { openReplicationStage } from "../../../support/replication/player.ts";
import { IS_HUNT, seedsByTier } from "../../../support/tier.ts";
import { testTranscripts } from "../../../support/transcripts.ts";
import { huntInReplication, PLANTED_REPLICATION } from "../../../support/worlds/planted-replication.ts";
import { run } from "../../../support/worlds/replication.ts";
import { planted } from "../../simulation/workloads/planted-hunt.ts";

const LONG = { timeout: 3_600_000 };

testTranscripts(import.meta.dirname, 6, openReplicationStage);

test("worlds with all faults hold each mode's invariants", LONG, async () => {
  const seeds = seedsByTier({ short: 8, hunt: 1000 });
  let all = 0;
  for (const seed of seeds) {
    const { violation, done } = await run(seed);
    expect(violation, `seed ${seed}`).toBeUndefined();
    all += done;
  }
  expect(all / seeds.length).toBeGreaterThan(40);
});

test(`each planted bug ${IS_HUNT ? "is found" : "has its place"}`, LONG, async () => {
  for (const bug of PLANTED_REPLICATION)
    expect(IS_HUNT ? await huntInReplication(bug, 3000) : planted(bug), bug.name).toBeDefined();
});
