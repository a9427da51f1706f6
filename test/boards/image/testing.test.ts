// @module-tag slow
/** `tardigrade/testing` on the emulated Pico. TARDIGRADE_TEST_BOARD=pico runs the apps' own tests there. */
import { expect, test } from "vitest";
import { buildFirmware, type Ws2812 } from "../../../host/exports/testing.ts";

const onPico = <Parts>(folder: string) =>
  buildFirmware<Parts>(new URL(`../../../${folder}/app.ts`, import.meta.url), { board: "pico" });

test("a command goes over the serial line after a cut, and its effect outlives a reset", async () => {
  const { board, clock, parts, gateway } = await (
    await onPico<{ strip: Ws2812 }>("firmware/apps/light")
  ).start();
  await board.cutLink("1s");
  await gateway.command("light", { percent: 100, color: "#ff8000" });
  await board.reset();
  await clock.advance("500ms");
  expect([gateway.device().board, parts.strip.colors[0]]).toEqual(["pico", 0xff8000]);
});

test("traps and hangs fail the test", async () => {
  const { clock } = await (await onPico("test/fixtures/apps/trap")).start();
  await expect(clock.advance("2s")).rejects.toMatchObject({ code: "APP_TRAP" });
  const hung = await (await onPico("test/fixtures/apps/hang")).start();
  const waited = hung.gateway.command("hang").catch(() => hung.clock.advance("1s"));
  await expect(waited).rejects.toMatchObject({ code: "APP_TRAP" });
});
