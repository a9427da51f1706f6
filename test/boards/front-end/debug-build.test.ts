// @module-tag hunt
// @module-tag release
/** A build for a debugger keeps its variables longer, and must still compute the same. */
import { expect, test } from "vitest";
import { byTier } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { SUITES, sourceOf } from "../../support/typescript/suites.ts";

/** The short form has assignments, and variables that live across an `await`. */
const NAMES = byTier({ short: ["assignments.ts", "promises.ts"], hunt: SUITES });

test.each(NAMES)("%s: a build for a debugger shows what Node shows", { timeout: 240_000 }, async (name) => {
  using comparison = new Comparison(sourceOf(name), { isDraft: true, isDebug: true, collectsAlways: true });
  expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
});
