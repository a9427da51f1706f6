// @module-tag hunt
// @module-tag release
/**
 * The base on a chip at its worst: flash that takes its longest, a cache that starts empty, a gateway that
 * talks while the board starts.
 */
import { expect, test } from "vitest";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { crc32 } from "../../../protocols/crc.ts";
import { CONFORM_APP } from "../../conform/board-suite.ts";
import { nativeBuild, PICO, picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";

/** The shortest that a watchdog is left with: by the boot ROM, when it starts new firmware. */
const ROM_WATCHDOG_MS = 500;
const BOOTS = 20;
const RECORD = 16;
const RECORDS = 4096 / RECORD;
/** Some boots before a new sector is due (firmware/ports/bare/common/journal.h). */
const RECORDS_LEFT = 24;

/** A board that has counted its boots for a while. */
async function usedFlash(): Promise<Uint8Array> {
  const flash = flashOf(PICO, await nativeBuild(CONFORM_APP));
  const view = new DataView(flash.buffer, PICO.flash.journal.offset);
  for (let record = 0; record < RECORDS - RECORDS_LEFT; record += 1) {
    const at = record * RECORD;
    const words = record === 0 ? [0x4c4e_524a, 1, 0] : [1, BOOTS, 0];
    for (const [index, word] of words.entries()) view.setUint32(at + 4 * index, word, true);
    view.setUint32(at + 12, crc32(flash.subarray(view.byteOffset + at, view.byteOffset + at + 12)), true);
  }
  return flash;
}

test("a chip at its worst starts in time, loses no byte, and keeps its session over an erase", async () => {
  const erases: number[] = [];
  const board = await picoTarget({
    app: CONFORM_APP,
    flash: await usedFlash(),
    harsh: true,
    onFlashOperation: ({ kind }) => {
      if (kind === "erase") erases.push(pico.nowUs);
      return undefined;
    },
  });
  const { pico } = board;
  const rig = new StreamRig(board);
  await board.powerOn();
  // The line is busy from before the UART is up, whose pull-up is what start-up sets last.
  board.write(Uint8Array.from({ length: 400 }, (_, at) => at));
  expect(await rig.run(ROM_WATCHDOG_MS / 5, () => pico.pins.level(1) === 1)).toBe(true);
  await rig.open();
  expect(rig.hello?.boot).toBe(BOOTS + 1);
  for (let boot = BOOTS + 2; erases.length === 0; boot += 1) {
    await board.reset();
    expect(await rig.run(5000, () => rig.hello?.boot === boot)).toBe(true);
    expect((await rig.command("runs")).result).toBe(1);
    await rig.run(1000);
  }
  // Four tenths of a second without interrupts, which the link was told of.
  expect((await rig.command("burst", { lines: 20 })).result).toBe(20);
  expect(pico.nowUs - (erases[0] as number)).toBeGreaterThan(400_000);
  expect(pico.overruns(0)).toBe(0);
  await board.close();
});
