/** Other tests run firmware/prebuilt, so they say nothing about a source from which it was not built. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { prebuiltPath } from "../../../boards/package-files.ts";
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

test.each(MODULES.filter((name) => name.startsWith("system")))(
  "the fixed memory of %s is large enough on a board that has everything",
  (name) => {
    const module = new WebAssembly.Module(readFileSync(prebuiltPath(`${name}.wasm`)));
    const answers = new Proxy({}, { get: (_, call) => () => (call === "hal_retained_bytes" ? 8192 : 1) });
    const { start } = new WebAssembly.Instance(module, { hal: answers, invariants: answers }).exports;
    expect(start).not.toThrow();
  },
);
