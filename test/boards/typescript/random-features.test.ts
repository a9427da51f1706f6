// @module-tag long
// @module-tag checked
/** Random packages and random uses of built-ins give on a board what they give in a process of Node. */
import { expect, test } from "vitest";
import { byTier, IS_HUNT } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { BUILT_IN_TOPICS, builtInsModule } from "../../support/typescript/random-built-ins.ts";
import { packageModule } from "../../support/typescript/random-packages.ts";

const { TARDIGRADE_FEATURE_SEEDS = byTier({ short: "1-1", hunt: "1-25" }) } = process.env;
const [FIRST = 1, LAST = 1] = TARDIGRADE_FEATURE_SEEDS.split("-").map(Number);
const SEEDS = Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at);
const LONG = { timeout: 600_000 };

/** The optimizer and the back ends take most of the time, so only the deep tier uses them. */
async function compare(source: string, files: Record<string, string> = {}): Promise<void> {
  using comparison = new Comparison(source, {
    files,
    manifest: { layout: "large" },
    collectsAlways: true,
    isDraft: !IS_HUNT,
  });
  const expected = await comparison.inNode();
  expect(Object.values(expected).flat().length).toBeGreaterThan(4);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
  if (!IS_HUNT) return;
  expect(await comparison.onBoard("pico")).toEqual(expected);
  expect(await comparison.onBoard("pico2")).toEqual(expected);
}

test.each(SEEDS.flatMap((seed) => BUILT_IN_TOPICS.map((topic) => [topic, seed] as const)))(
  "%s from seed %i show what Node shows",
  LONG,
  (topic, seed) => compare(builtInsModule(topic, seed)),
);

test.each([
  ["an empty match inside an emoji", "regular expressions", 17],
  ["a generator with deeply nested finally blocks", "generators", 18],
] as const)("%s shows what Node shows", LONG, (_, topic, seed) => compare(builtInsModule(topic, seed)));

test.each(SEEDS)("the package from seed %i shows what Node shows", LONG, (seed) => {
  const { source, files } = packageModule(seed);
  return compare(source, files);
});
