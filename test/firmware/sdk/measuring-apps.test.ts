// @module-tag slow
/** The package's apps in AssemblyScript on a virtual board. Those in TypeScript have tests beside them. */
import { describe, expect, test } from "vitest";
import { readHistogram } from "../../../host/core/histogram-bytes.ts";
import { Lead } from "../../../host/exports/testing.ts";
import { boardRig } from "../../support/boards/board-rig.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

describe("check", async () => {
  const firmware = await quickFirmware("firmware/apps/check/app.ts");
  /** An answer with two figures has the first above this. */
  const FIRST = 2 ** 26;

  test("a probe finds the pin that follows the driven one, and refuses a seventh pin", async () => {
    const to = new Lead(17);
    const from = new Lead(14, { onChange: (level) => to.drive(level) });
    const { gateway } = await firmware.start({ parts: { wire: { title: "wire", leads: { from, to } } } });
    expect(await gateway.command("probe", { index: 0, level: 1 })).toBe(0b011);
    expect(await gateway.command("probe", { index: 2, level: 1 })).toBe(0b100);
    await expect(gateway.command("probe", { index: 6 })).rejects.toMatchObject({ code: "COMMAND_REJECTED" });
  });

  test("a steady analog input has no spread, and the driving pin is released afterwards", async () => {
    const { gateway, board } = await firmware.start();
    board.setAnalog(1, 1);
    expect(await gateway.command("analog", { duty: 65_535 })).toBe(65_535 * FIRST);
    expect(board.pin(6)).toBe(0);
  });

  test("sound memory has no wrong word, and the clock counts microseconds", async () => {
    const { gateway, clock } = await firmware.start();
    expect(await gateway.command("memory")).toBeLessThan(FIRST);
    const before = Number(await gateway.command("clock"));
    await clock.advance("10s");
    expect((Number(await gateway.command("clock")) - before) / 1e6).toBeCloseTo(10, 0);
  });

  test("a burst has numbered lines, and a failure on request is a trap", async () => {
    const { gateway, clock } = await firmware.start();
    await gateway.command("burst", { lines: 2 });
    await clock.advance(200);
    expect(gateway.logs().map((line) => line.slice(0, 7))).toEqual(["burst 0", "burst 1"]);
    await expect(gateway.command("fail")).rejects.toMatchObject({ code: "APP_TRAP" });
  });
});

test("drill leaves out a thermometer that does not answer, and traps when its jumper is set", async () => {
  const firmware = await quickFirmware("firmware/apps/drill/app.ts");
  const { gateway, board, clock } = await firmware.start();
  board.setAnalog(1, 0.8);
  board.setAnalog(2, 0);
  for (const share of [0, 1]) {
    board.setAnalog(0, share);
    await clock.advance("31s");
  }
  expect([gateway.values("temperature"), gateway.values("battery")]).toEqual([[Number.NaN], [80, 80]]);
  board.setAnalog(2, 1);
  await expect(clock.advance("31s")).rejects.toMatchObject({ code: "APP_TRAP" });
});

test("latency reports two histograms of a thousand values every ten seconds", async () => {
  const rig = await boardRig("firmware/apps/latency/app.ts");
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(21_000);
  const counts = rig.of("telemetry").map(({ histogram }) => histogram && readHistogram(histogram).count);
  expect(counts).toEqual([1000, 1000, 1000, 1000]);
});
