// @module-tag hunt
// @module-tag release
/** A large fleet that connects at once causes no storm of checkpoints. */
import { expect, test } from "vitest";
import { SavedRows } from "../../../../host/gateway/data/state/saved-rows.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { fleet } from "./checkpoint-fleet.ts";

test("a wave of hellos causes one checkpoint, when it is over", async () => {
  const world = new GatewayWorld();
  const gateway = await world.open();
  const saved = () => new SavedRows().load(world.state).size;
  const [device] = await fleet(world, 1100);
  await world.clock.advance(10_000);
  expect([gateway.devices().length, saved()]).toEqual([1100, 0]);
  await world.clock.advance(25_000);
  device?.telemetry([1]);
  await world.clock.advance(2000);
  expect(saved()).toBe(1100);
  await world.settle(gateway.close());
});
