// @module-tag slow
/** What a gateway repairs by itself: within its limits, as the operator says, and written down. */
import { describe, expect, test } from "vitest";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { OPEN_MS, pluginDecoder } from "../../../../host/gateway/devices/plain/plugin-decoder.ts";
import type { RecoveryChange } from "../../../../host/model/service/recovery.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { openTestCore } from "../../../support/core.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { DEVICE, SerialWorld } from "../../../support/gateway/serial-world.ts";
import { ShareTable } from "../../../support/gateway/share-table.ts";
import { brokerBoard } from "../../../support/mqtt/broker-board.ts";

const MINUTE_MS = 60_000;
const TRAP = "test/fixtures/apps/trap/app.ts";

const outcomes = ({ gateway }: GatewayWorld) => gateway.recovery().actions.map(({ outcome }) => outcome);
const set = (world: GatewayWorld, change: Omit<RecoveryChange, "by">) =>
  world.settle(world.gateway.switchRecovery({ ...change, by: "ada" }));

describe("an app that its board has left stopped", () => {
  test("stays so until somebody allows restarts; then it gets three a day, ever later", async () => {
    const world = new GatewayWorld();
    await world.open();
    const board = await brokerBoard(world, "pot", TRAP);
    await world.clock.advance(5 * MINUTE_MS);
    const { traps } = board.figures();
    const restartsAfter = async (minutes: number) => {
      await world.clock.advance(minutes * MINUTE_MS);
      return board.figures().traps / traps - 1;
    };
    expect([await restartsAfter(5), outcomes(world)]).toEqual([0, ["off"]]);
    const { switches } = await set(world, { kind: "app", target: "pot", enabled: true });
    expect(switches).toContainEqual({ kind: "app", target: "pot", enabled: true });
    expect([await restartsAfter(9), await restartsAfter(3), await restartsAfter(55)]).toEqual([1, 2, 2]);
    expect([await restartsAfter(6), outcomes(world)[0]]).toEqual([3, "limited"]);
    await world.settle(world.gateway.close());
    await world.open();
    expect(await restartsAfter(5)).toBe(3);
    expect(world.gateway.recovery().actions[0]).toMatchObject({ outcome: "limited", count: 2 });
  });

  test("is one of five at most that start at once", async () => {
    const world = new GatewayWorld();
    await world.open();
    for (const target of "abcdefg") {
      await brokerBoard(world, target, TRAP);
      await set(world, { kind: "app", target, enabled: true });
    }
    await world.clock.advance(2 * MINUTE_MS);
    const restarts = world.gateway.recovery().actions.filter(({ message }) => message.includes("attempt 1"));
    const waves = Map.groupBy(restarts, ({ timeMs }) => Math.round(timeMs / 1000));
    expect([...waves.values()].map(({ length }) => length)).toEqual([2, 5]);
  });
});

test("a link is opened again, unless that is switched off, which outlasts the gateway", async () => {
  const world = new SerialWorld();
  await world.open(world.serialOptions());
  await world.powerBoard();
  const wiggle = async () => {
    await world.clock.advance(6000);
    world.line.unplug();
    await world.clock.advance(3000);
    world.line.plug();
    await world.clock.advance(20_000);
    return world.gateway.device(DEVICE)?.state;
  };
  expect([await wiggle(), await wiggle()]).toEqual(["online", "online"]);
  expect(world.gateway.recovery().actions).toMatchObject([
    { kind: "link", target: DEVICE, outcome: "done", count: 2 },
    { outcome: "failed", count: 2 },
  ]);
  await set(world, { kind: "link", enabled: false });
  await world.settle(world.gateway.close());
  await world.open(world.serialOptions());
  expect(await wiggle()).toBe("offline");
  await set(world, { kind: "link", target: DEVICE, enabled: true });
  await world.clock.advance(6000);
  expect(world.gateway.device(DEVICE)?.state).toBe("online");
  expect(outcomes(world)).toEqual(["done", "switched", "off", "switched", "failed"]);
  await expect(set(world, { kind: "link", target: "nobody", enabled: true })).rejects.toThrow(DEVICE);
  await expect(set(world, { kind: "app", enabled: true })).rejects.toThrow("Name a device");
  await expect(set(world, { kind: "takeover", enabled: false })).rejects.toThrow("cannot be turned off");
});

test("a plugin that keeps failing rests; the operator ends that, or forbids its restarts", async () => {
  const world = new GatewayWorld();
  let isBroken = true;
  const call = async () => {
    if (isBroken) throw new TardigradeError("PLUGIN_TRAP", "it trapped");
  };
  const decoder = pluginDecoder({
    ...{ core: openTestCore(), clock: world.clock, meter: world.meter },
    ...{ runner: { call, close: async () => undefined }, family: "lora", filters: ["lora/#"], publish: [] },
  });
  await world.open({ sources: [new PlainSource([decoder])] });
  const decode = async (breaks: boolean) => {
    isBroken = breaks;
    await world.clock.advance(2 * OPEN_MS);
    return Promise.resolve(decoder.decode("lora/1", new Uint8Array())).then(
      () => "ok",
      ({ code }) => code,
    );
  };
  for (let message = 0; message < 30; message += 1) await decode(true);
  expect([await decode(false), outcomes(world)]).toEqual(["PLUGIN_ISOLATED", ["limited", "failed"]]);
  await set(world, { kind: "plugin", target: "lora", enabled: true });
  expect([await decode(false), outcomes(world)[0]]).toEqual(["ok", "done"]);
  await set(world, { kind: "plugin", target: "lora", enabled: false });
  expect([await decode(false), await decode(true), await decode(false)]).toEqual([
    "ok",
    "PLUGIN_TRAP",
    "PLUGIN_ISOLATED",
  ]);
  await set(world, { kind: "plugin", target: "lora", enabled: null });
  expect(await decode(false)).toBe("ok");
});

test("a takeover is listed, and so is the node's return", async () => {
  const [world, barn, table] = [new GatewayWorld(), new GatewayWorld(), new ShareTable()];
  await world.open({ share: table.shareOf("attic") });
  await barn.open({ share: table.shareOf("barn") });
  await table.give(["one"], "attic");
  expect(outcomes(world)).toEqual([]);
  await barn.settle(barn.gateway.close());
  await table.give(["two"], "attic");
  await barn.open({ share: table.shareOf("barn") });
  await table.give(["three"], "attic");
  expect(world.gateway.recovery().actions).toMatchObject([
    { kind: "takeover", target: "barn", message: expect.stringContaining("is back") },
    { kind: "takeover", target: "barn", message: expect.stringContaining("moved to attic") },
  ]);
});
