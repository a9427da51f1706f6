/** `npm run planted` replaces texts in the sources, so each of those texts must still be there. */
import { expect, test } from "vitest";
import { PLANTED_DRIVER } from "../host/simulation/workloads/planted-driver.ts";
import { planted } from "../host/simulation/workloads/planted-hunt.ts";
import { PLANTED_RAFT } from "../host/simulation/workloads/planted-raft.ts";
import { PLANTED_MODELS } from "../interleavings/planted-models.ts";
import { PLANTED_PAXOS } from "../support/paxos/planted.ts";
import { PLANTED_PBFT } from "../support/pbft/planted.ts";
import { FAMILIES } from "../support/worlds/planted.ts";
import { PLANTED_GOSSIP } from "../support/worlds/planted-gossip.ts";
import { PLANTED_REPLICATION } from "../support/worlds/planted-replication.ts";

test("every planted bug finds its place in the sources", () => {
  const bugs = [
    ...[PLANTED_RAFT, PLANTED_DRIVER, PLANTED_PBFT, PLANTED_GOSSIP, PLANTED_REPLICATION],
    ...Object.values({ ...PLANTED_PAXOS, ...FAMILIES }),
    ...PLANTED_MODELS.map(({ file, bugs: own }) =>
      own.map(([name, from, to]) => ({ name, edits: [{ file, from, to }] })),
    ),
  ].flat();
  for (const bug of bugs) expect.soft(() => planted(bug)).not.toThrow();
});
