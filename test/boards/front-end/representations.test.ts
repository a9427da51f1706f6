// @module-tag slow
// @module-tag checked
/** The quick forms of numbers, arrays, keys and strings give what Node gives. */
import { describe, expect, test } from "vitest";
import { byTier, IS_HUNT, seedOr, seedsByTier } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { representationModule, SUBJECT_NAMES } from "../../support/typescript/random-representations.ts";

const SEEDS = seedsByTier({ short: 1, hunt: 5 });
const PROGRAMS = {
  integers: 30,
  settings: 12,
  elements: 40,
  keys: 8,
  texts: 12,
  characters: 30,
  objects: 24,
  counters: 24,
  cursors: 24,
  instances: 24,
  fractions: 20,
};
const LONG = { timeout: 300_000 };
const SUBJECTS = SUBJECT_NAMES.filter(
  (name) => IS_HUNT || ["integers", "elements", "objects"].includes(name),
);

describe.each(SUBJECTS)("random programs about %s", (subject) => {
  // A string keeps its spare room only until the next collection.
  test.each(SEEDS)("show what Node shows, with seed %i", LONG, async (seed) => {
    for (const collectsAlways of subject === "texts" || subject === "characters" ? [true, false] : [true]) {
      const count = Math.ceil(PROGRAMS[subject] / byTier({ short: 12, hunt: 1 }));
      const source = representationModule(subject, 1 + count * (seed - 1), count);
      using comparison = new Comparison(source, { isDraft: true, collectsAlways });
      const expected = await comparison.inNode();
      expect(JSON.stringify(expected)).not.toContain("threw");
      expect(await comparison.onBoard("virtual")).toEqual(expected);
    }
  });

  test.runIf(IS_HUNT)(`show the same on the Pico, with seed ${seedOr(51)}`, LONG, async () => {
    using comparison = new Comparison(representationModule(subject, seedOr(51), 4));
    expect(await comparison.onBoard("pico")).toEqual(await comparison.inNode());
  });
});
