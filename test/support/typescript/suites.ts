/** The language suites are the modules in test/fixtures/typescript. Node.js gives their expected results. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { Comparison, FIXTURES } from "./compare.ts";

export const SUITES: readonly string[] = readdirSync(FIXTURES).filter((name) => name !== "show.ts");
/** These have what nearly every app uses, and build soonest. */
export const QUICK_SUITES: readonly string[] = [
  "assignments.ts",
  "classes.ts",
  "construction.ts",
  "language.ts",
  "numbers.ts",
  "objects.ts",
  "timers.ts",
  "typed-arrays.ts",
];

export const sourceOf = (name: string): string => readFileSync(join(FIXTURES, name), "utf8");

/** The draft collects at each allocation, so a value that the compiler has not kept alive is lost at once. */
export async function expectDraftLikeNode(name: string): Promise<void> {
  using comparison = new Comparison(sourceOf(name), { isDraft: true, collectsAlways: true });
  const expected = await comparison.inNode();
  expect(Object.values(expected).flat().length).toBeGreaterThan(10);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
}
