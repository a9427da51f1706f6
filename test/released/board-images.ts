/** Records what a release leaves on boards. test/firmware/released/released-flash.test.ts checks later versions. */

import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { PicoName } from "../../boards/definitions/definition.ts";
import { inLayout, type LayoutName } from "../../boards/definitions/layouts.ts";
import { buildNative } from "../../boards/toolchain/image/image.ts";
import { flashOf } from "../../boards/toolchain/image/uf2.ts";
import { builtApp } from "../support/boards/board-rig.ts";
import { PICOS } from "../support/boards/pico-target.ts";
import { DEVICE } from "../support/gateway/serial-world.ts";
import { ROOT } from "../support/processes.ts";
import { KEY, releaseOf } from "../support/updates/releases.ts";
import { UpdateWorld } from "../support/updates/update-world.ts";

export const IMAGES = join(ROOT, "test/firmware/released");
export const LOGGER = "test/fixtures/apps/released-logger/app.ts";
/** The link failed at this time, and the board then took a sample every second. They fill several sectors. */
export const OUTAGE = { fromMs: Date.UTC(2025, 11, 31), samples: 240 };

/** Returns the flash of a new board that has the working tree's loader, base and build of LOGGER. */
export async function loggerFlash(board: PicoName, layout: LayoutName = "classic"): Promise<Uint8Array> {
  const built = await buildNative(inLayout(PICOS[board], layout), await builtApp(LOGGER), {
    key: KEY.publicKey,
  });
  return flashOf(PICOS[board], built);
}

export async function pinBoards(version: string): Promise<void> {
  const save = (name: string, bytes: Uint8Array): void =>
    writeFileSync(join(IMAGES, name), gzipSync(bytes, { level: 9 }));
  copyFileSync(join(ROOT, "firmware/prebuilt/system.wasm"), join(IMAGES, `base-${version}.wasm`));
  save(`release-${version}.wasm.gz`, await releaseOf(5, { settleMs: 100 }, LOGGER));
  for (const board of ["pico", "pico2"] as const) {
    const world = await UpdateWorld.withPico(
      { board, flash: await loggerFlash(board) },
      async ({ clock }) => {
        clock.setWallMs(OUTAGE.fromMs - 5000);
        return {};
      },
    );
    await world.clock.advance(OUTAGE.fromMs - world.clock.wallMs());
    await world.settle(world.gateway.command(DEVICE, { name: "fill", args: { samples: OUTAGE.samples } }));
    world.line.unplug();
    await world.clock.advance((OUTAGE.samples + 60) * 1000);
    save(`${board}-flash-${version}.bin.gz`, world.pico.flashImage());
  }
}
