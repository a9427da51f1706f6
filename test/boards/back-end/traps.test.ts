/** A trap names its line and its functions, alike on the virtual board and the emulated Pico. */
import { describe, expect, test } from "vitest";
import { buildFirmware } from "../../../host/simulation/tools/firmware/firmware.ts";

describe.each(["virtual", "pico"] as const)("on %s", async (board) => {
  const app = await buildFirmware("test/fixtures/apps/ohm/app.ts", { board });
  // A Pico's record of a trap has no room for the index.
  const outside = (index: number) =>
    board === "virtual" ? `index ${index} of 4` : "a throw, a null or an index out of range";

  test.each([
    [{ milliamps: 0 }, "app.ts:7, division by zero, in ohm(), called by tick()"],
    [{ milliamps: 1e12 }, "app.ts:11, a number that does not fit its integer type, in tick()"],
    [{ first: 4 }, `app.ts:12, ${outside(4)}, in tick()`],
    [{ second: -1 }, `app.ts:13, ${outside(-1)}, in tick()`],
    [{ byte: 4 }, `app.ts:26, ${outside(4)}, in read(), called by tick()`],
    [{ address: 70_000 }, "app.ts:14, an access outside the app's memory, in tick()"],
  ])("%o", async (args, text) => {
    const { gateway, clock } = await app.start();
    await expect(gateway.command("tick", args).finally(() => clock.advance("1s"))).rejects.toThrow(text);
  });

  test("an access that is not aligned is no trap", async () => {
    const { gateway } = await app.start();
    expect(await gateway.command("tick", { milliamps: 3, address: 1 })).toBe(1100);
  });
});
