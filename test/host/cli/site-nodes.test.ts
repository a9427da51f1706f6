// @module-tag slow
// @module-tag release
/**
 * Nodes in network namespaces, joined by `tardi cluster invite`: a stranger is refused, and whatever becomes
 * of nodes, disks and cables, each reading is on every node once, and once at the other broker.
 */

import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT, run } from "../../support/processes.ts";
import { WITH_SLOW } from "../../support/slow.ts";
import { IS_HUNT } from "../../support/tier.ts";

const ALONE = "the last one goes on alone";
const OPTIONS = { timeout: 600_000 };

/** Three nodes, or two and a witness; the steps are those of nodes-apart.ts. */
async function live(steps: readonly string[], hasWitness: boolean): Promise<Record<string, unknown>[]> {
  const asRoot = process.getuid?.() === 0 ? [] : ["--map-root-user"];
  const program = join(ROOT, "test/support/site/nodes-apart.ts");
  const how = [`STEPS=${steps.join()}`, `WITNESS=${hasWitness ? 1 : 0}`];
  const command = ["--net", "env", ...how, process.execPath, program];
  const { code, stdout, stderr } = await run("unshare", [...asRoot, ...command]);
  expect([code, stderr]).toEqual([0, ""]);
  const said = stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Record<string, unknown>);
  const outcomes = said.filter(({ readings }) => readings !== undefined);
  expect(outcomes.map(({ what }) => what)).toEqual(["joined", ...steps]);
  // Who goes on alone does not know what the others have forwarded.
  for (const { what, forwardedTwice } of outcomes) if (what !== ALONE) expect(forwardedTwice).toBe(0);
  return said;
}

test.runIf(WITH_SLOW)(
  `three boxes join and ${IS_HUNT ? "live through everything" : "share what they have"}`,
  OPTIONS,
  async () => {
    const steps = IS_HUNT
      ? [
          ...["a box and its disk are gone", "a new box in its place", "cut both ways", "cut one way"],
          ...["no majority", "the forwarder is gone"],
        ]
      : [];
    const said = await live(steps, false);
    expect(said[1]).toEqual({ what: "a stranger", closed: 6, said: "INVITATION_INVALID" });
    expect(said[2]).toEqual({
      what: "barn is asked for all",
      // The founder leads at first, but any node may win an election on a busy machine.
      leader: expect.stringMatching(/^(attic|barn|cellar)$/),
      answered: ["attic", "barn", "cellar"],
    });
  },
);

if (IS_HUNT)
  test("two nodes and a witness: each is lost in turn, and comes back", OPTIONS, async () => {
    const steps = ["first box", "second box", "witness"].flatMap((one) => [
      `the ${one} is gone`,
      `the ${one} is back`,
    ]);
    await live([...steps, ALONE], true);
  });
