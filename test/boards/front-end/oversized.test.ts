// @module-tag hunt
// @module-tag release
/** The optimizer needs minutes for this app. thumb.test.ts has the short tests of shortened code. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { PICO } from "../../support/boards/pico-target.ts";
import { Comparison, FIXTURES } from "../../support/typescript/compare.ts";

const sourceOf = (name: string): string => readFileSync(join(FIXTURES, name), "utf8");

test("an app that fits the Pico only in its smaller form shows what Node shows", {
  timeout: 900_000,
}, async () => {
  using comparison = new Comparison(
    sourceOf("promises.ts") +
      sourceOf("objects.ts").replace(/^import .*/m, 'import { outcome } from "./show.ts";') +
      sourceOf("typed-arrays.ts")
        .replace(/^import .*/m, "")
        .replace(/\b(methods|copies)\b/g, "$1OfBytes"),
  );
  const { app } = await buildNative(PICO, await comparison.built());
  expect(app.warnings).toEqual([expect.stringContaining("smaller form")]);
  expect(await comparison.onBoard("pico")).toEqual(await comparison.inNode());
});
