// @module-tag hunt
// @module-tag release
/** The apps of the example installations do the same with `tardigrade/app` as with the SDK alone. */
import { basename } from "node:path";
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { firmwareOf } from "../../../host/simulation/tools/firmware/firmware.ts";

test.each([
  ["cold-chain/freezer", { setPoint: -22 }],
  ["energy/water", undefined],
  ["irrigation/pump", { running: true }],
  ["irrigation/soil", undefined],
  ["irrigation/valve", { open: true }],
])("%s", { timeout: 120_000 }, async (name, desired) => {
  const example = `docs/examples/${name}/app.ts`;
  const play = async (path: string) => {
    const firmware = await firmwareOf(await buildApp({ path, board: "virtual", isDraft: true }), example);
    const { board, clock, gateway } = await firmware.start();
    board.setAnalog(0, 0.3);
    if (desired) await gateway.setDesired(desired);
    const looks = [];
    for (const time of ["70s", "30m"] as const) {
      await clock.advance(time);
      const readings = gateway.device().metrics.map((metric) => gateway.values(metric.name));
      looks.push([readings, gateway.shadow().reported, board.pin(7), gateway.errors()]);
    }
    return looks;
  };
  expect(await play(example)).toEqual(await play(`test/fixtures/apps/sdk-examples/${basename(name)}/app.ts`));
});
