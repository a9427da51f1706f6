// @module-tag slow
/** The images of both Picos, booted by the chips' real ROMs on an emulator that we did not write. */
import { describe, expect, test } from "vitest";
import { PICO_BOARDS } from "../../boards/definitions/definition.ts";
import { flashOf } from "../../boards/toolchain/image/uf2.ts";
import { PICOS } from "../support/boards/pico-target.ts";
import { StreamRig } from "../support/boards/stream-rig.ts";
import { RealRomBoard } from "../support/real-rom/board.ts";
import { CHIP_ID } from "../support/real-rom/spi-flash.ts";
import { realRomTarget } from "../support/real-rom/target.ts";
import { byTier, drawVariants, IS_HUNT } from "../support/tier.ts";
import { flipped, updateOf } from "../support/updates/releases.ts";
import { firstBuild, UpdateWorld } from "../support/updates/update-world.ts";
import { type BoardSuite, boardSuite, CONFORM_APP } from "./board-suite.ts";
import { laterSuite } from "./later-suite.ts";
import { serviceSuite } from "./service-suite.ts";
import { stampSuite } from "./stamp-suite.ts";

const CPACR = 0xe000_ed88;
const QMI_M0_TIMING = 0x400d_000c;

describe.for(byTier({ short: PICO_BOARDS, hunt: drawVariants(PICO_BOARDS) }))(
  "the real ROM of a %s",
  (board) => {
    test("boots the image, and writes the boot counter to flash", async () => {
      const target = await realRomTarget(board, { app: CONFORM_APP });
      const rig = new StreamRig(target);
      await target.powerOn();
      await rig.open();
      expect(rig.hello).toMatchObject({ board, boot: 1, chipId: CHIP_ID });
      expect((await rig.command("runs")).result).toBe(1);
      await target.powerCut();
      await target.powerOn();
      expect(await rig.until(2000, () => rig.hello?.boot === 2)).toBe(true);
      if (board === "pico") return;
      expect((target.pico.readWord(CPACR) >> 20) & 15, "access to the FPU").toBe(15);
      expect(target.pico.readWord(QMI_M0_TIMING) & 0xff, "the divider of the flash's clock").toBe(3);
    });

    test.for(IS_HUNT ? [0, 1, 2, 6] : [2])(
      "shows its drive if page %i of the loader is missing",
      async (page) => {
        const flash = flashOf(PICOS[board], await firstBuild(board)).fill(0xff, 256 * page, 256 * (page + 1));
        const pico = new RealRomBoard({ board, flash });
        pico.powerOn();
        pico.advance(500_000);
        expect(pico.state).toBe("usb-boot");
      },
    );

    // The suites of buses and drivers need parts on wires, which this emulator cannot have.
    const suite: BoardSuite = {
      name: board,
      open: (options) => realRomTarget(board, options),
      canCutPower: true,
    };

    if (!IS_HUNT) return;
    for (const run of [boardSuite, stampSuite, laterSuite, serviceSuite]) run(suite);

    test("lets the loader repair an app, take an update, and roll a bad one back", async () => {
      const build = await firstBuild(board);
      const flash = flipped(flashOf(PICOS[board], build), build.app.offset + 200);
      const world = new UpdateWorld();
      await world.attach(board, (wires) => new RealRomBoard({ board, flash, ...wires }));
      expect(world.version).toBe("1.0.0");
      expect(await world.update(await updateOf(board, 5))).toBe("confirmed");
      world.newMood = "traps";
      expect([await world.update(await updateOf(board, 6)), world.version]).toEqual([
        "reverted APP_TRAP",
        "1.5.0",
      ]);
    }, 900_000);
  },
);
