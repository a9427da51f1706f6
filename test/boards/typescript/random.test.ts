// @module-tag long
/**
 * Random programs give on a board what they give in Node, although every allocation collects and moves all
 * objects. TARDIGRADE_PROGRAMS=FROM-TO chooses other seeds, so that a long run can be shared among processes.
 */

import { expect, test } from "vitest";
import { isTardigradeError } from "../../../protocols/error.ts";
import { byTier, IS_HUNT } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { unusedBy } from "../../support/typescript/coverage.ts";
import { illTypedModule, OPERATIONS } from "../../support/typescript/ill-typed.ts";
import { BUILT_IN_TOPICS, builtInsModule } from "../../support/typescript/random-built-ins.ts";
import { longRunningModule } from "../../support/typescript/random-long-running.ts";
import { randomModule } from "../../support/typescript/random-programs.ts";

/** Twenty programs may not fit into a Pico's flash, and are then compiled again as two modules. */
const PROGRAMS_A_MODULE = byTier({ short: 10, hunt: 20 });
const { TARDIGRADE_PROGRAMS = byTier({ short: "41-60", hunt: "1-5000" }) } = process.env;
const [FIRST = 1, LAST = 0] = TARDIGRADE_PROGRAMS.split("-").map(Number);
const SEEDS = Array.from(
  { length: (LAST - FIRST + 1) / PROGRAMS_A_MODULE },
  (_, at) => FIRST + at * PROGRAMS_A_MODULE,
);

/** A module that is too large for the Pico's flash is run as two. */
async function compare(
  moduleOf: (first: number, count: number) => string,
  firstSeed: number,
  count: number,
): Promise<void> {
  using comparison = new Comparison(moduleOf(firstSeed, count), { collectsAlways: true });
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

// This checks the seeds of the long run.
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

test.each(SEEDS)(
  "the programs from seed %i show the same in Node and on both boards",
  { timeout: 300_000 },
  (seed) => compare(randomModule, seed, PROGRAMS_A_MODULE),
);

const LONG = { timeout: 900_000 };
const multiples = (step: number, count: number): number[] =>
  Array.from({ length: count }, (_, at) => at * step);

test.each(multiples(4, byTier({ short: 1, hunt: 10 })))(
  "4 long-running programs from seed %i show the same in Node and on both boards",
  LONG,
  (seed) =>
    compare((first, count) => longRunningModule(first, count, byTier({ short: 4, hunt: 60 })), seed, 4),
);

test.each(multiples(2, byTier({ short: 1, hunt: 10 })))(
  "2 long-running programs from seed %i show the same in their smallest form",
  LONG,
  async (seed) => {
    using comparison = new Comparison(longRunningModule(seed, 2, 4), {
      collectsAlways: true,
      isSmallest: true,
    });
    expect(await comparison.onBoard("pico")).toEqual(await comparison.inNode());
  },
);

test.each(multiples(12, byTier({ short: 1, hunt: 20 })))(
  "12 long-running programs from seed %i show the same after many turns",
  LONG,
  (seed) => compareDraft(longRunningModule(100 + seed, 12, byTier({ short: 100, hunt: 3000 }))),
);

test.each(multiples(1, byTier({ short: 1, hunt: 50 })))(
  "every operation treats ill-typed input from seed %i as Node does",
  LONG,
  (seed) => compareDraft(illTypedModule(seed, 0, OPERATIONS.length, 25)),
);

test.each(byTier({ short: [100], hunt: multiples(20, Math.ceil(OPERATIONS.length / 20)) }))(
  "the operations from number %i treat ill-typed input as Node does on both boards",
  LONG,
  (first) =>
    compare(
      (from, count) => illTypedModule(from, from, count, 3),
      first,
      Math.min(20, OPERATIONS.length - first),
    ),
);

async function compareDraft(source: string): Promise<void> {
  using comparison = new Comparison(source, { collectsAlways: true, isDraft: true });
  const expected = await comparison.inNode();
  expect(Object.values(expected).filter((lines) => lines.length === 0)).toEqual([]);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
}
