import { type Button, buildFirmware, type Ws2812 } from "tardigrade/testing";
import { expect, test } from "vitest";

const app = await buildFirmware<{ strip: Ws2812; button: Button }>(new URL("app.ts", import.meta.url));
const all = (color: number) => new Array(12).fill(color);

test("it fades to the color of a command, evenly for the eye", async () => {
  const { clock, parts, gateway } = await app.start();
  await gateway.command("light", { percent: 100, color: "#ff8000", seconds: 4 });
  for (const share of [0.25, 0.5, 0.75]) {
    await clock.advance("1s");
    expect(((parts.strip.colors[0] ?? 0) >> 16) / 255).toBeCloseTo(share ** 2, 1);
  }
  await clock.advance("1.1s");
  expect(parts.strip.colors).toEqual(all(0xff8000));
});

test("what is no color changes nothing", async () => {
  const { clock, parts, gateway } = await app.start();
  const light = (color: string | number) => gateway.command("light", { percent: 100, color });
  await expect(light("mauve")).rejects.toMatchObject({ code: "COMMAND_REJECTED" });
  await expect(light("turquoise")).rejects.toThrow("color can have at most 7 bytes");
  await expect(light(112233)).rejects.toThrow("color must be a string");
  await clock.advance("1s");
  expect(parts.strip.colors).toEqual(all(0));
});

test("a click switches it, and after a power cut it is as it was", async () => {
  const { board, clock, parts } = await app.start();
  await board.press("button");
  await board.powerCut();
  await clock.advance("1s");
  expect(parts.strip.colors).toEqual(all(0xff9329));
  await board.press("button");
  await clock.advance("1s");
  expect(parts.strip.colors).toEqual(all(0));
});
