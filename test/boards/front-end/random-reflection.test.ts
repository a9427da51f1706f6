// @module-tag slow
// @module-tag checked
/** Random programs that look into objects give on a board what they give in Node, or throw where the manual says so. */
import { expect, test } from "vitest";
import { seedsByTier } from "../../support/tier.ts";
import { Comparison, type Shown } from "../../support/typescript/compare.ts";
import { reflectionModule } from "../../support/typescript/random-reflection.ts";

const SEEDS = seedsByTier({ short: 1, hunt: 8 });
const LONG = { timeout: 240_000 };

async function run(source: string): Promise<{ expected: Shown; shown: Shown }> {
  using comparison = new Comparison(source, {
    isDraft: true,
    collectsAlways: true,
    manifest: { layout: "large" },
  });
  return { expected: await comparison.inNode(), shown: await comparison.onBoard("virtual") };
}

test.each(SEEDS.flatMap((seed) => [["construction", seed] as const, ["attributes", seed] as const]))(
  "%s from seed %i show what Node shows",
  LONG,
  async (kind, seed) => {
    const { expected, shown } = await run(reflectionModule(kind, seed, 12));
    expect(shown).toEqual(expected);
  },
);

test.each(SEEDS)(
  "computed keys from seed %i give Node's result, or throw for a member that Node finds",
  LONG,
  async (seed) => {
    const { expected, shown } = await run(reflectionModule("computed keys", seed, 40));
    for (const [name, lines] of Object.entries(expected)) {
      const isMissing = lines[0] === "undefined";
      const allowed = lines.map((line, at) =>
        !isMissing && shown[name]?.[at] === "TypeError" ? "TypeError" : line,
      );
      expect([name, shown[name]]).toEqual([name, allowed]);
    }
  },
);
