// @module-tag slow
// @module-tag checked
/** Random programs that look into objects give on a board what they give in Node, or throw where the manual says so. */
import { expect, test } from "vitest";
import { byTier, seedsByTier } from "../../support/tier.ts";
import { Comparison, type Shown } from "../../support/typescript/compare.ts";
import { reflectionModule } from "../../support/typescript/random-reflection.ts";

const SEEDS = seedsByTier({ short: 1, hunt: 8 });
const LONG = { timeout: 240_000 };

async function run(source: string): Promise<{ expected: Shown; shown: Shown }> {
  using comparison = new Comparison(source, {
    isDraft: true,
    collectsAlways: true,
    showsLines: true,
    manifest: { layout: "large" },
  });
  return { expected: await comparison.inNode(), shown: await comparison.onBoard("virtual") };
}

test.each(SEEDS.flatMap((seed) => [["construction", seed] as const, ["attributes", seed] as const]))(
  "%s from seed %i show what Node shows",
  LONG,
  async (kind, seed) => {
    const { expected, shown } = await run(reflectionModule(kind, seed, byTier({ short: 4, hunt: 12 })));
    expect(shown).toEqual(expected);
  },
);

test.each(SEEDS)(
  "computed keys from seed %i give Node's result, or throw for a member that Node finds",
  LONG,
  async (seed) => {
    const source = reflectionModule("computed keys", seed, byTier({ short: 12, hunt: 40 }));
    const { expected, shown } = await run(source);
    for (const [name, lines] of Object.entries(expected)) {
      const [inNode, onBoard] = [outcomesOf(lines), outcomesOf(shown[name] ?? [])];
      const isMissing = inNode[0] === "undefined";
      // A case has its first `show` two lines below its head.
      const firstLine = source.slice(0, source.indexOf(`function ${name}(`)).split("\n").length + 2;
      const allowed = inNode.map((outcome, at) => {
        const refusal = `thrown at cases.ts:${firstLine + at} TypeError`;
        return !isMissing && onBoard[at] === refusal ? refusal : outcome;
      });
      expect([name, onBoard]).toEqual([name, allowed]);
    }
  },
);

/** Joins the line of each error with the name that follows it. */
function outcomesOf(lines: readonly string[]): readonly string[] {
  return lines
    .join("\n")
    .replace(/^(thrown at .*)\n/gm, "$1 ")
    .split("\n");
}
