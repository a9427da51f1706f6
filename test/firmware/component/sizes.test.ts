// @module-tag hunt
// @module-tag release
// @needs arm-gcc
/** The sizes that the export prints are those that the linker finds. */
import { expect, test } from "vitest";
import { sizesOf } from "../../../bench/firmware/linked-sizes.ts";
import { ALL_OF_C } from "../../../bench/firmware/product-sizes.ts";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { byTier } from "../../support/tier.ts";
import { KEY } from "../../support/updates/releases.ts";

const key = KEY.publicKey;

/** Each needs a build of about fifteen seconds. */
const COMPONENTS = [
  ["firmware/apps/blink/app.ts", { enrol: true }],
  [undefined, {}],
  [undefined, { key, usesMqtt: true }],
  ["firmware/apps/greenhouse/app.ts", { key }],
] as const;

test.for(byTier({ short: COMPONENTS.slice(0, 1), hunt: [...COMPONENTS] }))(
  "the parts of %s with %j add up",
  { timeout: 300_000 },
  async ([app, options]) => {
    const { files, sizes } = await buildAppComponent(app, "cmake", options);
    const { flash, ram } = await sizesOf(files, "Cortex-M3", [...ALL_OF_C, "tardi_edge", "tardi_post"]);
    const sum = (column: "flashBytes" | "ramBytes") => sizes.reduce((bytes, row) => bytes + row[column], 0);
    expect(Math.abs(sum("flashBytes") / flash - 1)).toBeLessThan(0.05);
    expect(Math.abs(sum("ramBytes") / ram - 1)).toBeLessThan(0.02);
  },
);
