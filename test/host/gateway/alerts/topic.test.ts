/** Whoever subscribes to bridge/alerts knows what is wrong now. */
import { expect, test } from "vitest";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";

test("raised alerts are retained, cleared ones are gone", async () => {
  const world = new GatewayWorld();
  const { errorMonitor, close } = await world.open();
  const topic = `tardi/${SITE}/bridge/alerts`;
  expect(world.json(topic)).toEqual([]);
  errorMonitor.raise("door", { code: "DISK_FULL", message: "No room." });
  errorMonitor.raise("roof", { code: "LOG_DAMAGED", message: "Some bytes." });
  errorMonitor.clear("door");
  expect(world.json(topic)).toEqual([
    expect.objectContaining({ id: "roof", code: "LOG_DAMAGED", message: "Some bytes." }),
  ]);
  await world.settle(close());
});
