// @module-tag slow
/** What an app in TypeScript needs to run for years: the collector, idle sleeps, and catchable errors. */
import { describe, expect, test } from "vitest";
import { buildFirmware } from "../../../host/exports/testing.ts";

const APP = new URL("../../fixtures/apps/long-running/app.ts", import.meta.url);
const FIRMWARE = {
  virtual: await buildFirmware(APP, { board: "virtual" }),
  pico: await buildFirmware(APP, { board: "pico" }),
};

describe.each(["virtual", "pico"] as const)("on the board %s", { timeout: 120_000 }, (board) => {
  test("only live data has to fit, in setup(), in a callback and between awaits", async () => {
    const { gateway, clock } = await FIRMWARE[board].start();
    expect(await gateway.command("append")).toBe(512);
    await gateway.command("let-go");
    await clock.advance(300);
    expect(gateway.logs()).toEqual(["60004 1000"]);
    expect(await gateway.command("fill")).toBe(20_002);
  });

  test("a loop that works and sleeps wakes on time, and takes no call from another timer", async () => {
    const { gateway, clock } = await FIRMWARE[board].start();
    await gateway.command("work");
    const before = (await gateway.command("read")) as number;
    await clock.advance("1s");
    expect(await gateway.command("read")).toBeGreaterThanOrEqual(before + 100);
    expect(await gateway.command("read", { late: 1 })).toBeLessThan(1000);
  });

  test("what is not supported, or can never fit, throws an error that catch receives", async () => {
    const { gateway, clock } = await FIRMWARE[board].start();
    await gateway.command("misuse", { amount: 100_000 });
    await clock.advance(200);
    expect(gateway.logs()).toEqual([
      "TypeError TypeError TypeError RangeError RangeError RangeError RangeError ok",
    ]);
  });
});

test("loops that setup() has started keep nothing alive", async () => {
  const { board, clock } = await FIRMWARE.virtual.start();
  const { liveBytes } = board.heap();
  await clock.advance("5m");
  expect([liveBytes > 0, board.heap().liveBytes]).toEqual([true, liveBytes]);
});

test("600 allocations beside 600 live records take a few collections, and not one each", async () => {
  const { gateway } = await FIRMWARE.virtual.start();
  await gateway.command("keep");
  // These are the microseconds that a Pico would need. One collection takes about 3,000.
  expect(await gateway.command("churn")).toBeLessThan(20_000);
});

test("a board reports its heap and its missed timer calls to the gateway", async () => {
  const { gateway, clock, board } = await FIRMWARE.virtual.start();
  await gateway.command("keep");
  await gateway.command("work", { block: 1_020_000 });
  const { liveBytes, lines } = board.heap();
  await clock.advance("61s");
  expect(Math.max(...Object.values(lines))).toBe(600 * (24 + 8) + 8);
  const { heapBytes, heapUsedBytes = 0, missedTimerCalls } = gateway.device().resources ?? {};
  expect(heapBytes).toBe(32_768);
  expect(Math.abs(heapUsedBytes - liveBytes)).toBeLessThan(200);
  // every(10) makes one of its 102 calls. The interval makes its first and those of the last 500 ms, 7 of 10.
  expect(missedTimerCalls).toBe(101 + 3);
});
