// @module-tag slow
/** A build for a debugger keeps its variables longer, and must still compute the same. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Comparison, FIXTURES } from "../../support/typescript/compare.ts";

const SUITES = readdirSync(FIXTURES).filter((name) => name !== "show.ts");

test.each(SUITES)("%s: a build for a debugger shows what Node shows", { timeout: 240_000 }, async (name) => {
  const source = readFileSync(join(FIXTURES, name), "utf8");
  using comparison = new Comparison(source, { isDraft: true, isDebug: true, collectsAlways: true });
  expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
});
