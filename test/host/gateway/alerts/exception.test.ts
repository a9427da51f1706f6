/** An uncaught exception is two error records, and one alert. */
import { expect, test } from "vitest";
import { ERRORS } from "../../../../protocols/table.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

test.each([
  ["APP_EXCEPTION", "The app threw an exception at app.ts:7"],
  ["APP_OUT_OF_MEMORY", "The app's heap was full at app.ts:7."],
] as const)("%s and its trap raise one alert, which names the line", async (code, cause) => {
  const world = new GatewayWorld();
  const gateway = await world.open();
  const device = await world.device("lamp");
  device.connect();
  await world.clock.advance(500);
  device.error(ERRORS[code].number, { severity: 3, component: "app.ts:7" });
  device.error(ERRORS.APP_TRAP.number, { severity: 3, component: "app" });
  await world.clock.advance(30_000);
  expect(gateway.alerts()).toMatchObject([{ code: "APP_TRAP", cause: expect.stringContaining(cause) }]);
});
