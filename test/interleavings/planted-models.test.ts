/** The planted bugs are hunted by hand; this keeps them from rotting meanwhile. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { PLANTED_MODELS } from "./planted-models.ts";

test("the place of each planted bug is in its file, once", () => {
  for (const { file, bugs } of PLANTED_MODELS) {
    const source = readFileSync(new URL(`../../${file}`, import.meta.url), "utf8");
    for (const [name, from] of bugs) expect(source.split(from).length - 1, name).toBe(1);
  }
});
