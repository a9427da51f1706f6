// @module-tag hunt
// @module-tag release
/** How much the backlog holds, and how long its flash lasts. */
import { expect, test } from "vitest";
import { dataRegions } from "../../../boards/definitions/definition.ts";
import { FlashWorld } from "../../support/boards/flash-world.ts";
import { PICO } from "../../support/boards/pico-target.ts";

test.each([
  { values: "with two decimals", days: 20, of: (value: number) => Math.round(value * 100) / 100 },
  { values: "of 32-bit floats", days: 10, of: Math.fround },
  { values: "unrounded", days: 8, of: (value: number) => value },
])("three readings $values every 10 s fit for $days days, as the reference says", async ({ days, of }) => {
  const world: FlashWorld = await new FlashWorld(1, { isPure: true }).start({
    setup: (call) => {
      for (const name of ["temperature", "humidity", "pressure"]) call("metric", name, "Cel");
      call("every", 10_000_000n);
      call("outbox_keep", 60_000);
    },
    timer: (call) => {
      for (const [metric, mean] of [21, 55, 990].entries())
        call("reading", metric, of(mean + world.random.unit() / 2));
      call("send_batch");
    },
  });
  while (world.board.dataFlash.range(1, 8 * 4096, 1)[0] === 0xff) await world.offline(60_000);
  const regions = dataRegions(PICO, false)?.backlog ?? [];
  const sectors = regions.reduce((sum, { bytes }) => sum + bytes / 4096, -1);
  expect(Math.floor(((world.clock.monotonicMs() / 8) * sectors) / 86_400_000)).toBe(days);
});

test("the smallest backlog lasts 800 years on a board that is offline half of the time, as the reference says", async () => {
  const [sectors, erasesMax, usedSectors] = [(384 * 1024) / 4096, 100_000, 4];
  const world: FlashWorld = await new FlashWorld(1, { isPure: true }).start({
    setup: (call) => {
      for (const name of ["temperature", "humidity", "pressure"]) call("metric", name, "Cel");
      call("every", 10_000_000n);
    },
    timer: (call) => {
      for (const [metric, mean] of [21, 55, 990].entries())
        call("reading", metric, mean + world.random.unit() / 2);
      call("send_batch");
    },
  });
  while (world.board.dataFlash.range(1, usedSectors * 4096, 1)[0] === 0xff) {
    await world.offline(600_000);
    await world.online();
    await world.clock.advance(600_000);
  }
  // The last turn may have gone on for twenty minutes after the sector began.
  const roundMs = ((world.clock.monotonicMs() - 1_200_000) / usedSectors) * sectors;
  expect((roundMs * erasesMax) / (365 * 86_400_000)).toBeGreaterThan(800);
});
