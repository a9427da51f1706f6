/** Other tests run firmware/prebuilt, so they say nothing about a source from which it was not built. */
import { expect, test } from "vitest";
import { type OwnModule, prebuiltBase, prebuiltModule } from "../../../boards/toolchain/prebuilt.ts";
import { imageRecipes, MODULES } from "../../../scripts/build-base.ts";

const STALE = "These files of firmware/prebuilt differ from their sources. Run `npm run build:base`.";

test("every prebuilt module, loader and base was built from today's sources", () => {
  expect(
    MODULES.filter((name) => prebuiltModule(name) === undefined),
    STALE,
  ).toEqual([]);
  const images = [...imageRecipes((name) => prebuiltModule(name) as OwnModule)];
  const stale = images.filter(({ name, madeFrom }) => prebuiltBase(name, madeFrom) === undefined);
  expect(
    stale.map(({ name }) => name),
    STALE,
  ).toEqual([]);
  expect(images.map(({ name }) => name)).toContain("pico-loader");
});
