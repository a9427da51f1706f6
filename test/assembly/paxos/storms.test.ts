// @module-tag slow
/** Multi-Paxos and Fast Paxos in storms; test/support/paxos/stage.ts says what must hold. */

import { describe, expect, test } from "vitest";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { isTardigradeError } from "../../../protocols/error.ts";
import { huntPaxos, PLANTED_PAXOS } from "../../support/paxos/planted.ts";
import { type Flight, Stage } from "../../support/paxos/stage.ts";
import { storm } from "../../support/paxos/storm.ts";
import { byTier, IS_HUNT, seedsByTier } from "../../support/tier.ts";

const SEEDS = seedsByTier({ short: 15, hunt: 500 });
/** A decided value that a restart left uncommitted; a change of the members that collides in a fast round. */
const FOUND = [331, 1563, 1318];

describe.each(["paxos", "fast-paxos"] as const)("%s", (name) => {
  const isFast = name === "fast-paxos";

  test(`holds in ${SEEDS.length} storms, and goes on after each`, () => {
    const sums = { fast: 0, snapshots: 0, reads: 0, changes: 0 };
    for (const seed of [...FOUND, ...SEEDS]) {
      try {
        const { counts } = storm(seed, { isFast });
        for (const key of ["fast", "snapshots", "reads", "changes"] as const) sums[key] += counts[key];
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error });
      }
    }
    expect(Math.min(sums.snapshots, sums.reads, sums.changes)).toBeGreaterThan(SEEDS.length / 2);
    expect(sums.fast > SEEDS.length).toBe(isFast);
  });

  test.runIf(IS_HUNT).each(PLANTED_PAXOS[name])(
    "a planted bug is found: $name",
    async (bug) => expect(await huntPaxos(bug, isFast, 5000)).toMatch(/^seed/),
    600_000,
  );
});

test.runIf(IS_HUNT)(
  "a message that is cut short or has bytes changed is refused or taken, and never traps",
  () => {
    const random = seededRandom(1);
    const flights: Flight[] = [];
    for (let seed = 1; flights.length < 100; seed += 1)
      flights.push(...storm(seed, { isFast: true }).flights);
    const outcomes = { refused: 0, taken: 0 };
    for (let life = 0; life < byTier({ short: 30, hunt: 100 }); life += 1) {
      const stage = new Stage({ nodes: 7, isFast: true });
      for (const { to, message } of flights) {
        const { node } = stage.seat(to);
        const bent = message.slice(0, random.chance(0.1) ? random.below(message.length) : undefined);
        for (let count = random.below(3); count >= 0; count -= 1)
          bent[random.below(message.length)] = random.below(256);
        try {
          node?.step(bent, 0);
          outcomes.taken += 1;
        } catch (error) {
          if (!isTardigradeError(error) || error.code !== "RAFT_MESSAGE") throw error;
          outcomes.refused += 1;
        }
        node?.flush();
        node?.takeMessages(() => undefined);
      }
    }
    expect(Math.min(outcomes.refused, outcomes.taken)).toBeGreaterThan(1000);
  },
);
