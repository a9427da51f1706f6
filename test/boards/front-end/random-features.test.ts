// @module-tag hunt
// @module-tag checked
/** Random packages and random uses of built-ins give on a board what they give in a process of Node. */
import { expect, test } from "vitest";
import { byTier, drawVariants, IS_HUNT, seedOr, seedsByTier } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { BUILT_IN_TOPICS, builtInsModule } from "../../support/typescript/random-built-ins.ts";
import { packageModule } from "../../support/typescript/random-packages.ts";

const SEEDS = seedsByTier({ short: 1, hunt: 3 });
const TOPICS = byTier({ short: ["dates", "buffers"] as const, hunt: BUILT_IN_TOPICS });
const LONG = { timeout: 600_000 };

/** The optimizer and the back ends take most of the time, so only some tests of the hunt use them. */
async function compare(source: string, files: Record<string, string> = {}, isDraft = true): Promise<void> {
  using comparison = new Comparison(source, {
    files,
    manifest: { layout: "large" },
    collectsAlways: true,
    showsLines: true,
    isDraft,
  });
  const expected = await comparison.inNode();
  expect(Object.values(expected).flat().length).toBeGreaterThan(4);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
  if (isDraft) return;
  expect(await comparison.onBoard("pico")).toEqual(expected);
  expect(await comparison.onBoard("pico2")).toEqual(expected);
}

test.each(SEEDS.flatMap((seed) => TOPICS.map((topic) => [topic, seed] as const)))(
  "%s from seed %i show what Node shows",
  LONG,
  (topic, seed) => compare(builtInsModule(topic, seed)),
);

test.each([
  ["an empty match inside an emoji", "regular expressions", 17],
  ["a generator with deeply nested finally blocks", "generators", 18],
] as const)("%s shows what Node shows", LONG, (_, topic, seed) => compare(builtInsModule(topic, seed)));

/** Its package assigns to a property that a prototype has as read-only. */
const READ_ONLY_SEED = 15_632_507;

test.each([...SEEDS, READ_ONLY_SEED])("the package from seed %i shows what Node shows", LONG, (seed) => {
  const { source, files } = packageModule(seed);
  return compare(source, files);
});

test.runIf(IS_HUNT).each(drawVariants(["packages" as const, ...BUILT_IN_TOPICS], 2))(
  `%s from seed ${seedOr(1)} show the same on three boards when they are optimized`,
  LONG,
  (topic) => {
    const { source, files } =
      topic === "packages"
        ? packageModule(seedOr(1))
        : { source: builtInsModule(topic, seedOr(1)), files: {} };
    return compare(source, files, false);
  },
);
