// @module-tag slow
/** What a Pico 2 does differently from a Pico. The conformance suites cover what both do alike. */
import { expect, test } from "vitest";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { buildFirmware } from "../../../host/simulation/tools/firmware/firmware.ts";
import { PICOS, picoTarget } from "../../support/boards/pico-target.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { updateOf } from "../../support/updates/releases.ts";
import { firstBuild, UpdateWorld } from "../../support/updates/update-world.ts";

const write = appWriter();

function booted(flash: Uint8Array): PicoBoard {
  const board = new PicoBoard({ board: "pico2", flash });
  board.powerOn();
  board.advance(200_000);
  return board;
}

test("it stays in its boot loader with the image of a Pico, or with an incomplete one", async () => {
  expect(booted(flashOf(PICOS.pico, await firstBuild())).failure?.message).toContain("IMAGE_DEF");
  for (const page of [0, 1, 2]) {
    const flash = flashOf(PICOS.pico2, await firstBuild("pico2")).fill(0xff, 256 * page, 256 * (page + 1));
    expect([page, booted(flash).state]).toEqual([page, "usb-boot"]);
  }
});

test("it takes a signed update, but not one for a Pico", async () => {
  const world = await UpdateWorld.withPico({ board: "pico2" });
  const mislabelled = { ...(await updateOf("pico", 4)), board: "pico2" };
  expect(await world.update(mislabelled)).toBe("refused UPDATE_BOARD");
  expect([await world.update(await updateOf("pico2", 5)), world.version]).toEqual(["confirmed", "1.5.0"]);
});

test("its watchdog waits four seconds", async () => {
  const world = await UpdateWorld.withPico({ board: "pico2" });
  world.mood = "hangs";
  await world.clock.advance(3500);
  expect(world.pico.boots).toBe(1);
  await world.clock.advance(1500);
  expect(world.pico.boots).toBe(2);
});

test("an output that was high falls when its app stops, despite erratum E9", async () => {
  const board = await picoTarget({
    app: "test/fixtures/apps/sump/app.ts",
    board: "pico2",
    harsh: true,
    series: [[0, 0, 0, 0, 0, 65_535, 65_535, 65_535, 65_535, 65_535], [65_535]],
  });
  await board.powerOn();
  await board.run(4500);
  expect(board.pinLevel(2)).toBe(1);
  await board.run(1000);
  expect([board.pico.pins.mode(2), board.pinLevel(2)]).toEqual(["off", 0]);
});

test("an app makes unaligned accesses, and its backlog survives a power cut", async () => {
  const path = write([
    `import { every, keepOffline, metric, sendBatch } from "tardigrade/firmware";
    const series = metric("count", "1");
    const odd = memory.data(8, 4) + 1;
    export function setup(): void {
      keepOffline(1000);
      every(10_000, () => {
        store<u32>(odd, load<u32>(odd) + 0x1000001);
        series.record(load<u32>(odd));
        sendBatch();
      });
    }`,
  ]);
  const { board, clock, gateway } = await (await buildFirmware(path, { board: "pico2" })).start();
  await board.cutLink();
  await clock.advance("65s");
  await board.powerCut();
  await board.restoreLink();
  const counts = gateway.readings("count").map(({ value }) => value / 0x100_0001);
  expect(counts.slice(0, 6)).toEqual([1, 2, 3, 4, 5, 6]);
});
