// @module-tag hunt
// @module-tag release
/**
 * Stored numbers in the emulated Pico's flash: wear, pulses during an erase, power cuts while sectors change.
 */
import { expect, test } from "vitest";
import { PulseMeter } from "../../../boards/parts/pulse-meter.ts";
import type { FlashOperation } from "../../../boards/simulators/pico/flash.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { compileApp } from "../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { abiEntries } from "../../../boards/toolchain/slot/module.ts";
import { LIMITS } from "../../../protocols/table.ts";
import { PERIPHERALS_APP, peripheralsRig } from "../../conform/peripherals-rig.ts";
import { nativeBuild, PICO, type PicoTarget, picoTarget } from "../../support/boards/pico-target.ts";
import { IS_HUNT } from "../../support/tier.ts";

/** Of a W25Q16's sector. */
const ERASES_MAX = 100_000;
const SECTORS = PICO.flash.journal.bytes / 4096;

test("wear lasts ten years; while a sector changes no pulse is lost, nor a number to a power cut", async () => {
  const meter = new PulseMeter({ pin: 28 });
  const erases: FlashOperation[] = [];
  let writes = 0;
  let before: { flash: Uint8Array; value: number } | undefined;
  const onFlashOperation = (operation: FlashOperation) => {
    if (operation.kind === "erase" && erases.push(operation) === 2) {
      before = { flash: (rig.board as PicoTarget).pico.flashImage(), value: writes };
      meter.hertz = 2000;
    }
    return undefined;
  };
  const { rig, call } = await peripheralsRig(
    { open: (options) => picoTarget({ ...options, onFlashOperation }) },
    meter,
  );
  const write = async () => {
    // A new start has a new budget.
    if (writes % 10 === 0) await rig.command("restart-app");
    expect(await call("set", ++writes + 0.5)).toBe(0);
    await rig.run(1000, () => rig.credits.at(-1) !== 0);
  };
  while (erases.length < 2) await write();
  await rig.run(60);
  meter.hertz = 0;
  await rig.run(10);
  expect(meter.count).toBeGreaterThan(90);
  expect(await call("pulses")).toBe(meter.count);

  // With all places taken, each sector begins with a tag and a value for each.
  const writesASector = writes - 2 * LIMITS.STORED_MAX;
  expect((writesASector * SECTORS * ERASES_MAX) / 3653).toBeGreaterThan(2 * LIMITS.STORED_WRITES_A_DAY_MAX);
  if (IS_HUNT) {
    while (erases.length < 2 * SECTORS) await write();
    expect(erases.map(({ offset }) => (offset - PICO.flash.journal.offset) / 4096)).toEqual([
      0, 1, 2, 3, 0, 1, 2, 3,
    ]);
  }

  const { flash, value } = before as NonNullable<typeof before>;
  for (const index of IS_HUNT ? [0, 1, 2, 3, 4, 5] : [1, 4]) {
    for (const when of ["cut-before", "cut-during", "cut-after"] as const) {
      const cut = await picoTarget({
        app: PERIPHERALS_APP,
        flash,
        onFlashOperation: (one) => (one.index === index ? when : undefined),
      });
      await cut.powerOn();
      await cut.run(1000, () => !cut.pico.isPowered);
      expect(cut.pico.isPowered).toBe(false);
      const again = await peripheralsRig({ open: async () => cut });
      expect(await again.call("value"), `${when} ${index}`).toBe(value + 0.5);
    }
  }
});

test("a base refuses an app that wants a longer jump table", async () => {
  const { base } = await nativeBuild(PERIPHERALS_APP);
  const built = await buildApp({ path: PERIPHERALS_APP, board: "pico" });
  const app = await compileApp(PICO, built, "extended", abiEntries().length + 1);
  const board = await picoTarget({ app: PERIPHERALS_APP, flash: flashOf(PICO, { base, app }) });
  await board.powerOn();
  await board.run(200);
  expect(board.console.join("")).toContain("built for another base");
});
