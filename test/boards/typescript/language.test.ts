/** Each feature of the language and each method of the library gives on a board what it gives in Node. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Comparison, FIXTURES } from "../../support/typescript/compare.ts";

const SUITES = ["language", "classes", "numbers", "strings", "arrays", "typed-arrays", "promises", "corners"];

test.each(SUITES)(
  "%s: the virtual board and the Pico show what Node shows",
  { timeout: 240_000 },
  async (name) => {
    using comparison = new Comparison(readFileSync(join(FIXTURES, `${name}.ts`), "utf8"));
    const expected = await comparison.inNode();
    expect(Object.values(expected).flat().length).toBeGreaterThan(10);
    expect(await comparison.onBoard("virtual")).toEqual(expected);
    expect(await comparison.onBoard("pico")).toEqual(expected);
  },
);
