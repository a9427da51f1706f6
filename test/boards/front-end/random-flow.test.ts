// @module-tag slow
// @module-tag checked
/**
 * Random programs give what Node gives, although assignments, calls and `await` undo what their tests have
 * shown.
 */
import { describe, expect, test } from "vitest";
import { byTier, seedsByTier } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { type FlowSubject, flowModule } from "../../support/typescript/random-flow.ts";

const SEEDS = seedsByTier({ short: 1, hunt: 20 });
/** One wrong type changes how a whole app is compiled, so a program that may have one runs alone. */
const PROGRAMS: Readonly<Record<FlowSubject, number>> = {
  locals: byTier({ short: 4, hunt: 12 }),
  narrowings: 1,
  "wider objects": 1,
};

describe.each(Object.keys(PROGRAMS) as FlowSubject[])("random programs about %s", (subject) => {
  test.each(SEEDS)("show what Node shows, with seed %i", { timeout: 300_000 }, async (seed) => {
    const count = PROGRAMS[subject];
    using comparison = new Comparison(flowModule(subject, 1 + count * (seed - 1), count), {
      isDraft: true,
      showsLines: true,
      collectsAlways: true,
      manifest: { layout: "large" },
    });
    const expected = await comparison.inNode();
    expect(JSON.stringify(expected)).not.toContain("threw");
    expect(await comparison.onBoard("virtual")).toEqual(expected);
  });
});
