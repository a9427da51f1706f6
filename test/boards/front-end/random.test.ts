// @module-tag slow
/**
 * Random programs give on a board what they give in Node, although every allocation collects and moves all
 * objects.
 */

import { expect, test } from "vitest";
import { isTardigradeError } from "../../../protocols/error.ts";
import { byTier, drawVariants, IS_HUNT, seedOr, seedsByTier } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { unusedBy } from "../../support/typescript/coverage.ts";
import { illTypedModule, OPERATIONS } from "../../support/typescript/ill-typed.ts";
import { BUILT_IN_TOPICS, builtInsModule } from "../../support/typescript/random-built-ins.ts";
import { longRunningModule } from "../../support/typescript/random-long-running.ts";
import { randomModule } from "../../support/typescript/random-programs.ts";

const LONG = { timeout: 900_000 };
/** The check of coverage looks at modules of this many programs. */
const PROGRAMS_A_MODULE = 20;
const SEED = seedOr(1);

/** A module that is too large for the Pico's flash is run as two. */
async function compare(
  moduleOf: (first: number, count: number) => string,
  firstSeed: number,
  count: number,
): Promise<void> {
  using comparison = new Comparison(moduleOf(firstSeed, count), { collectsAlways: true, showsLines: true });
  const expected = await comparison.inNode();
  expect(Object.values(expected).filter((lines) => lines.length > 0)).toHaveLength(count);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
  try {
    expect(await comparison.onBoard("pico")).toEqual(expected);
  } catch (error) {
    if (!isTardigradeError(error) || error.code !== "BUILD_SIZE" || count < 2) throw error;
    await compare(moduleOf, firstSeed, count >> 1);
    await compare(moduleOf, firstSeed + (count >> 1), count - (count >> 1));
  }
}

// This checks the generator, so its seeds are fixed.
test.runIf(IS_HUNT)(
  "the first 2,000 programs use all supported syntax and every member of the library",
  {
    timeout: 120_000,
  },
  () => {
    const modules = Array.from({ length: 2000 / PROGRAMS_A_MODULE }, (_, at) =>
      randomModule(1 + at * PROGRAMS_A_MODULE, PROGRAMS_A_MODULE),
    );
    expect(unusedBy([...modules, ...BUILT_IN_TOPICS.map((topic) => builtInsModule(topic, 1))])).toEqual([]);
  },
);

// language.test.ts has the short test of optimized code.
test.runIf(IS_HUNT)(
  `optimized programs from seed ${seedOr(41)} show the same in Node and on both boards`,
  LONG,
  () => compare(randomModule, seedOr(41), 10),
);

test.each(seedsByTier({ short: 1, hunt: 8 }).map((seed) => 10 * seed))(
  "programs from seed %i show the same as a draft",
  LONG,
  (seed) => compareDraft(randomModule(seed, byTier({ short: 5, hunt: 10 }))),
);

test(`long-running programs from seed ${SEED} show the same after many turns`, LONG, () =>
  compareDraft(longRunningModule(SEED, byTier({ short: 2, hunt: 12 }), byTier({ short: 100, hunt: 1000 }))),
);

test(`operations treat ill-typed input from seed ${seedOr(0)} as Node does`, LONG, () =>
  compareDraft(illTypedModule(seedOr(0), 0, byTier({ short: 12, hunt: OPERATIONS.length }), 25)),
);

const OPTIMIZED: Readonly<Record<string, () => Promise<void>>> = {
  "long-running programs show the same on both boards": () =>
    compare((first, count) => longRunningModule(first, count, 60), SEED, 4),
  "long-running programs show the same in their smallest form": async () => {
    using comparison = new Comparison(longRunningModule(SEED, 2, 4), {
      collectsAlways: true,
      isSmallest: true,
    });
    expect(await comparison.onBoard("pico")).toEqual(await comparison.inNode());
  },
  "20 operations treat ill-typed input as Node does on both boards": () =>
    compare((from, count) => illTypedModule(SEED, from, count, 3), SEED % (OPERATIONS.length - 19), 20),
};

test.runIf(IS_HUNT).each(drawVariants(Object.entries(OPTIMIZED)))(`%s, from seed ${SEED}`, LONG, (_, run) =>
  run(),
);

async function compareDraft(source: string): Promise<void> {
  using comparison = new Comparison(source, { collectsAlways: true, isDraft: true, showsLines: true });
  const expected = await comparison.inNode();
  expect(Object.values(expected).filter((lines) => lines.length === 0)).toEqual([]);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
}
