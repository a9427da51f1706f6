/** Readings that the history keeps only in its summaries are reported. */
import { expect, test } from "vitest";
import { RAW_READINGS_PER_MINUTE_MAX } from "../../../../host/store/history/history.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

test("a metric with too many readings in a minute raises an alert", async () => {
  const world = new GatewayWorld();
  await world.open();
  const device = await world.device("fast");
  device.connect();
  await world.clock.advance(500);
  for (let sent = 0; sent < 2 * RAW_READINGS_PER_MINUTE_MAX; sent += 32) {
    device.telemetry(Array.from({ length: 32 }, (_, at) => Math.sin(sent + at)));
    await world.clock.advance(50);
  }
  await world.clock.advance(2000);
  expect(world.gateway.errorMonitor.raised()).toMatchObject([
    {
      code: "READINGS_DISCARDED",
      message: expect.stringMatching(/readings from fast\..*more than 6000 readings in a minute/),
    },
  ]);
});
