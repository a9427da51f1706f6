// @module-tag long
// @module-tag checked
/**
 * Random programs give what Node gives, although assignments, calls and `await` undo what their tests have
 * shown. TARDIGRADE_FLOW_ROUNDS=FROM-TO chooses other rounds.
 */
import { describe, expect, test } from "vitest";
import { byTier } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { type FlowSubject, flowModule } from "../../support/typescript/random-flow.ts";

const { TARDIGRADE_FLOW_ROUNDS = byTier({ short: "0-1", hunt: "0-39" }) } = process.env;
const [FIRST = 0, LAST = 0] = TARDIGRADE_FLOW_ROUNDS.split("-").map(Number);
const ROUNDS = Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at);
/** One wrong type changes how a whole app is compiled, so a program that may have one runs alone. */
const PROGRAMS: Readonly<Record<FlowSubject, number>> = { locals: 12, narrowings: 1, "wider objects": 1 };

describe.each(Object.keys(PROGRAMS) as FlowSubject[])("random programs about %s", (subject) => {
  test.each(ROUNDS)("show what Node shows, in round %i", { timeout: 300_000 }, async (round) => {
    const count = PROGRAMS[subject];
    using comparison = new Comparison(flowModule(subject, 1 + count * round, count), {
      isDraft: true,
      collectsAlways: true,
      manifest: { layout: "large" },
    });
    const expected = await comparison.inNode();
    expect(JSON.stringify(expected)).not.toContain("threw");
    expect(await comparison.onBoard("virtual")).toEqual(expected);
  });
});
