// @module-tag long
// @module-tag checked
/** The quick forms of numbers, arrays, keys and strings give what Node gives. */
import { describe, expect, test } from "vitest";
import { byTier } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { representationModule, SUBJECT_NAMES } from "../../support/typescript/random-representations.ts";

const ROUNDS = Array.from({ length: byTier({ short: 1, hunt: 20 }) }, (_, round) => round);
const PROGRAMS = { integers: 30, settings: 12, elements: 40, keys: 8, texts: 12, fractions: 20 };
const LONG = { timeout: 300_000 };

describe.each(SUBJECT_NAMES)("random programs about %s", (subject) => {
  // A string keeps its spare room only until the next collection.
  test.each(ROUNDS)("show what Node shows, in round %i", LONG, async (round) => {
    for (const collectsAlways of subject === "texts" ? [true, false] : [true]) {
      const source = representationModule(subject, 1 + 100 * round, PROGRAMS[subject]);
      using comparison = new Comparison(source, { isDraft: true, collectsAlways });
      const expected = await comparison.inNode();
      expect(JSON.stringify(expected)).not.toContain("threw");
      expect(await comparison.onBoard("virtual")).toEqual(expected);
    }
  });

  test.each(byTier({ short: subject === "integers" ? ROUNDS : [], hunt: ROUNDS }))(
    "show the same on the Pico, in round %i",
    LONG,
    async (round) => {
      using comparison = new Comparison(representationModule(subject, 51 + 100 * round, 4));
      expect(await comparison.onBoard("pico")).toEqual(await comparison.inNode());
    },
  );
});
