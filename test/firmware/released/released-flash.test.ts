// @module-tag slow
// @module-tag release
/**
 * Boards that were flashed with a release keep their backlog, their key-value storage and their stored
 * numbers, and exchange firmware with today's version. test/released/board-images.ts made the images.
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { LAYOUTS } from "../../../boards/definitions/layouts.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { IMAGES, LOGGER, loggerFlash, OUTAGE } from "../../released/board-images.ts";
import { releasedSince } from "../../released/versions.ts";
import { DEVICE } from "../../support/gateway/serial-world.ts";
import { byTier, IS_HUNT } from "../../support/tier.ts";
import { releaseOf } from "../../support/updates/releases.ts";
import { UpdateWorld } from "../../support/updates/update-world.ts";

const SECTOR_BYTES = 4096;
const BOARDS = ["pico", "pico2"] as const;
/** An emulated board needs seconds to check an update's signature. */
const UPDATED_BOARDS = BOARDS.slice(0, byTier({ short: 1, hunt: 2 }));
const FLASHED = BOARDS.flatMap((board) => LAYOUTS.map((layout) => [board, layout] as const));
const VERSIONS = releasedSince("0.3.0");
const released = (name: string): Buffer => gunzipSync(readFileSync(join(IMAGES, name)));

async function expectStorage(world: UpdateWorld): Promise<void> {
  const lines: unknown[] = [];
  world.gateway.events((event) => event.type === "log" && lines.push(event.text));
  await world.settle(world.gateway.command(DEVICE, { name: "list", args: {} }));
  await world.until(() => lines.length > 0);
  expect(lines).toEqual(["card/1=Ana card/7=Zoë 12.5"]);
}

async function expectBacklog(world: UpdateWorld): Promise<void> {
  await world.until(() => (world.gateway.device(DEVICE)?.counts.readings ?? 0) >= 2 * OUTAGE.samples);
  const samples = Array.from({ length: OUTAGE.samples }, (_, sample) => sample);
  for (const [metric, divisor] of Object.entries({ count: 1, level: 7 })) {
    const query = { device: DEVICE, metric, fromMs: 0, toMs: 1e14, resolution: "raw", limit: 1000 } as const;
    const points = world.gateway.history(query);
    expect(points.map(({ value }) => value)).toEqual(samples.map((sample) => sample / divisor));
    expect(points.map(({ timeMs }) => Math.round((timeMs - OUTAGE.fromMs) / 1000) - 1)).toEqual(samples);
  }
}

describe.each(VERSIONS)("version %s", (version) => {
  // For the costly tests, the short form has the oldest and the newest version.
  const isChosen = IS_HUNT || version === VERSIONS[0] || version === VERSIONS.at(-1);
  const release = released(`release-${version}.wasm.gz`);

  test.each(byTier({ short: FLASHED.slice(0, 1), hunt: FLASHED }))(
    "a %s keeps its data when it is flashed with today's %s layout",
    async (board, layout) => {
      const [flash, firmware] = [
        released(`${board}-flash-${version}.bin.gz`),
        await loggerFlash(board, layout),
      ];
      // Flashing over USB replaces only the sectors that the new firmware uses.
      for (let at = 0; at < firmware.length; at += SECTOR_BYTES) {
        const sector = firmware.subarray(at, at + SECTOR_BYTES);
        if (sector.some((byte) => byte !== 0xff)) flash.set(sector, at);
      }
      const world = await UpdateWorld.withPico({ board, flash });
      await expectBacklog(world);
      await expectStorage(world);
    },
  );

  test.runIf(isChosen).each(UPDATED_BOARDS)(
    "a %s delivers its backlog, runs today's update and rolls back",
    async (board) => {
      const world = await UpdateWorld.withPico({
        board,
        flash: released(`${board}-flash-${version}.bin.gz`),
      });
      await expectBacklog(world);
      const update = await prepareUpdate(
        await releaseOf(6, { boards: [board], settleMs: 100 }, LOGGER),
        board,
      );
      expect([await world.update(update), world.version]).toEqual(["confirmed", "1.6.0"]);
      await expectStorage(world);
      expect([await world.revert(6), world.version]).toEqual(["reverted UPDATE_TAKEN_BACK", "1.0.0"]);
      await expectStorage(world);
    },
  );

  test.runIf(isChosen)("its release still gives the signed image of every board", async () => {
    const { boards } = readRelease(release, {});
    expect(boards).toEqual(expect.arrayContaining(["virtual", ...BOARDS]));
    for (const board of boards) expect(await prepareUpdate(release, board)).toMatchObject({ sequence: 5 });
  });

  test.each(["virtual", ...(IS_HUNT ? BOARDS : [])] as const)(
    "its release runs on today's %s board",
    async (board) => {
      const world = await (board === "virtual"
        ? UpdateWorld.withVirtual()
        : UpdateWorld.withPico({ board, flash: await loggerFlash(board) }));
      expect([await world.update(await prepareUpdate(release, board)), world.version]).toEqual([
        "confirmed",
        "1.5.0",
      ]);
      await world.settle(world.gateway.command(DEVICE, { name: "fill", args: { samples: 2 } }));
      await world.until(() => world.gateway.device(DEVICE)?.metrics[1]?.value === 1 / 7);
      await expectStorage(world);
    },
  );
});
