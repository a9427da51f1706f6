/**
 * A disk with room for the log and none for the state: what is acknowledged is shown as soon as there is
 * room, and nothing ends.
 */

import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../../host/gateway/assembly/options.ts";
import { SavedRows } from "../../../../host/gateway/data/state/saved-rows.ts";
import { commitTo, type StateStore } from "../../../../host/store/state-store.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";

/** Refuses as a store written behind does, before it runs a transaction. */
function refusing(store: StateStore, isFull: () => boolean): StateStore {
  return {
    get: (key) => store.get(key),
    range: (range) => store.range(range),
    flush: () => store.flush(),
    close: () => store.close(),
    transaction: async (work, options) => {
      if (isFull()) throw new TardigradeError("DISK_FULL", "no room");
      return store.transaction(work, options);
    },
  };
}

test("waits for room, says so, and goes on by itself", async () => {
  const world = new GatewayWorld();
  let isFull = false;
  world.state = refusing(world.state, () => isFull);
  const gateway = await world.open();
  const device = await world.device("pot");
  device.connect();
  await world.clock.advance(100);
  isFull = true;
  device.telemetry([0]);
  // The store is next written at the checkpoint.
  await world.clock.advance(DEFAULT_LIMITS.checkpointMs + 2000);
  for (let value = 1; value < 5; value += 1) device.telemetry([value]);
  await world.clock.advance(5000);
  const alert = () => gateway.alerts().find(({ id }) => id === "disk-full");
  expect([device.held, gateway.device("pot")?.counts.readings]).toEqual([0, 1]);
  expect(alert()).toMatchObject({ code: "DISK_FULL" });
  isFull = false;
  await world.clock.advance(2000);
  expect(gateway.device("pot")?.counts.readings).toBe(5);
  expect(alert()?.clearedMs).toBeDefined();
  expect(world.fatal).toEqual([]);
});

test("readings are applied while a checkpoint waits for a slow disk, and a stop saves them after it", async () => {
  const world = new GatewayWorld();
  const store = world.state;
  const disk = Promise.withResolvers<void>();
  let commits = 0;
  world.state = {
    ...refusing(store, () => false),
    commit: async (changes) => {
      commits += 1;
      await disk.promise;
      await commitTo(store, changes);
    },
  };
  const gateway = await world.open({ limits: { checkpointMs: 1000 } });
  const device = await world.device("pot");
  device.connect();
  await world.clock.advance(3000);
  device.telemetry([1]);
  await world.clock.advance(3000);
  expect([commits, gateway.device("pot")?.counts.readings]).toEqual([1, 1]);
  const closing = gateway.close();
  await world.clock.advance(100);
  disk.resolve();
  await world.settle(closing);
  expect([new SavedRows().load(store).get("pot")?.counts.readings, world.fatal]).toEqual([1, []]);
});

test("a gateway that is closed meanwhile applies the rest from its log at the next start", async () => {
  const world = new GatewayWorld();
  let isFull = false;
  world.state = refusing(world.state, () => isFull);
  const gateway = await world.open();
  const device = await world.device("pot");
  device.connect();
  await world.clock.advance(100);
  isFull = true;
  device.telemetry([7]);
  await world.clock.advance(100);
  await world.settle(gateway.close());
  isFull = false;
  const again = await world.open();
  expect(again.device("pot")?.counts.readings).toBe(1);
  expect(world.fatal).toEqual([]);
});
