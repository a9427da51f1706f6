// @module-tag long
// @module-tag checked
// @module-tag release
/** Each feature of the language and each method of the library gives on a board what it gives in Node. */
import { expect, test } from "vitest";
import { byTier, drawVariants, IS_HUNT } from "../../support/tier.ts";
import { Comparison } from "../../support/typescript/compare.ts";
import { unusedBy } from "../../support/typescript/coverage.ts";
import { BUILT_IN_TOPICS, builtInsModule } from "../../support/typescript/random-built-ins.ts";
import { expectDraftLikeNode, QUICK_SUITES, SUITES, sourceOf } from "../../support/typescript/suites.ts";

/** A draft of a suite takes about three seconds, and an optimized build four times as long. */
const ON_PICO = byTier({ short: ["classes.ts"], hunt: drawVariants(SUITES, 3) });

test("the cases use all supported syntax and every member of the library", () => {
  // random-features.test.ts runs these modules.
  const builtIns = BUILT_IN_TOPICS.map((topic) => builtInsModule(topic, 1));
  expect(unusedBy([...SUITES.map(sourceOf), ...builtIns])).toEqual([]);
});

test("a member counts as used only if it is used on its own kind of value", () => {
  const unused = unusedBy(["export const own = { sinh: 1 }.sinh + Math.cosh([1].indexOf(1));"]);
  expect(unused).toEqual(
    expect.arrayContaining([
      "Math.sinh",
      "String.prototype.indexOf",
      "TypedArray.prototype.indexOf",
      "DataView.prototype.setInt8",
      "Number.parseInt",
      "setTimeout",
      "DoStatement",
    ]),
  );
  expect(unused).not.toContain("Math.cosh");
  expect(unused).not.toContain("Array.prototype.indexOf");
});

// quick-language.test.ts runs the others.
test.each(SUITES.filter((name) => IS_HUNT || !QUICK_SUITES.includes(name)))(
  "%s: a board that always collects shows what Node shows",
  { timeout: 240_000 },
  expectDraftLikeNode,
);

test.each(ON_PICO)(
  "%s: both boards show the same when it is optimized",
  { timeout: 240_000 },
  async (name) => {
    using comparison = new Comparison(sourceOf(name));
    const expected = await comparison.inNode();
    expect(await comparison.onBoard("virtual")).toEqual(expected);
    expect(await comparison.onBoard("pico")).toEqual(expected);
    if (IS_HUNT) expect(await comparison.onBoard("pico2")).toEqual(expected);
  },
);
