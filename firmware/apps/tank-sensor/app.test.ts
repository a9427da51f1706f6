import assert from "node:assert/strict";
import { type Button, buildFirmware, type HcSr04 } from "tardigrade/testing";
import { test } from "vitest";

const app = await buildFirmware<{ sonar: HcSr04; float: Button }>(new URL("app.ts", import.meta.url));

test("a change of the level waits for the next connection, and an overflow is reported at once", async () => {
  const { clock, gateway, parts } = await app.start();
  await clock.advance("10m");
  parts.sonar.centimeters = 10;
  await clock.advance("10m");
  assert.equal(gateway.values("level").length, 1);
  parts.float.isPressed = true;
  await clock.until(() => gateway.events().includes("overflow"), "10s");
  await clock.advance("10s");
  assert.equal(gateway.latest("level")?.toFixed(1), "1.9");
});
