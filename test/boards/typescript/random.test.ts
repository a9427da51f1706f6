// @module-tag long
/**
 * Random programs give on a board what they give in Node. TARDIGRADE_PROGRAMS=FROM-TO chooses other seeds, so
 * that a long run can be shared among processes.
 */
import { expect, test } from "vitest";
import { isTardigradeError } from "../../../protocols/error.ts";
import { byTier, IS_DEEP } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { unusedBy } from "../../support/typescript/coverage.ts";
import { randomModule } from "../../support/typescript/random-programs.ts";

const PROGRAMS_A_MODULE = 20;
const { TARDIGRADE_PROGRAMS = byTier({ short: "41-60", deep: "1-5000" }) } = process.env;
const [FIRST = 1, LAST = 0] = TARDIGRADE_PROGRAMS.split("-").map(Number);
const SEEDS = Array.from(
  { length: (LAST - FIRST + 1) / PROGRAMS_A_MODULE },
  (_, at) => FIRST + at * PROGRAMS_A_MODULE,
);

/** A module that is too large for the Pico's flash is run as two. */
async function compare(firstSeed: number, count: number): Promise<void> {
  using comparison = new Comparison(randomModule(firstSeed, count));
  const expected = await comparison.inNode();
  expect(Object.values(expected).filter((lines) => lines.length > 0)).toHaveLength(count);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
  try {
    expect(await comparison.onBoard("pico")).toEqual(expected);
  } catch (error) {
    if (!isTardigradeError(error) || error.code !== "BUILD_SIZE" || count < 2) throw error;
    await compare(firstSeed, count >> 1);
    await compare(firstSeed + (count >> 1), count - (count >> 1));
  }
}

// This checks the seeds of the long run.
test.runIf(IS_DEEP)(
  "the first 2,000 programs use all supported syntax and every member of the library",
  {
    timeout: 120_000,
  },
  () => {
    const modules = Array.from({ length: 2000 / PROGRAMS_A_MODULE }, (_, at) =>
      randomModule(1 + at * PROGRAMS_A_MODULE, PROGRAMS_A_MODULE),
    );
    expect(unusedBy(modules)).toEqual([]);
  },
);

test.each(SEEDS)(
  "20 programs from seed %i show the same in Node and on both boards",
  { timeout: 300_000 },
  (seed) => compare(seed, PROGRAMS_A_MODULE),
);
