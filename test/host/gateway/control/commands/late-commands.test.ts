/**
 * A command acts while somebody waits for it, and once for each key: late ones, repeated ones, and devices
 * that restart in between.
 */
import { expect, test } from "vitest";
import { CommandKeys, KEY_AGE_MS } from "../../../../../host/gateway/control/commands/command-keys.ts";
import { DeviceUptime } from "../../../../../host/gateway/data/ingest/device-uptime.ts";
import {
  applyCommandKey,
  KEYS_MAX,
  type KeptCommand,
  keptCommands,
} from "../../../../../host/gateway/data/state/kept-commands.ts";
import type { CommandRequest, CommandView } from "../../../../../host/model/service/commands.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import type { DeviceModel, DeviceModelOptions } from "../../../../support/gateway/device-model.ts";
import { GatewayWorld, SITE } from "../../../../support/gateway/gateway-world.ts";

const WATER: CommandRequest = { name: "water", args: { seconds: 5, area: 2 }, timeoutMs: 500 };
const TIMEOUT = { code: "COMMAND_TIMEOUT" };
const UNKNOWN = { code: "COMMAND_OUTCOME_UNKNOWN" };

interface Pump {
  readonly world: GatewayWorld;
  readonly device: DeviceModel;
  /** How often it ran. */
  readonly poured: () => number;
  /** What it does while it runs. */
  during: (device: DeviceModel) => void;
  readonly water: (request?: Partial<CommandRequest>) => Promise<CommandView>;
}

/** `delayMs` is how long a message is on its way to the gateway. */
async function started(
  up: { readonly delayMs: number } = { delayMs: 0 },
  options: Partial<DeviceModelOptions> = {},
): Promise<Pump> {
  const world = new GatewayWorld();
  await world.open();
  let poured = 0;
  const device = await world.device("pump", {
    commands: {
      water: () => {
        poured += 1;
        pump.during(device);
        return { code: 0, result: poured };
      },
    },
    send: (payload) => {
      const publish = () =>
        world.devices.get("pump")?.client.publish(`tardi/${SITE}/pump/up`, payload, { qos: 1 });
      if (up.delayMs > 0) world.clock.alarm(up.delayMs, publish);
      else publish();
    },
    ...options,
  });
  const pump: Pump = {
    ...{ world, device, poured: () => poured, during: () => {} },
    water: (request) => world.settle(world.gateway.command("pump", { ...WATER, ...request })),
  };
  device.connect();
  await world.clock.advance(300);
  return pump;
}

test("a device that was stopped does not begin what has timed out, and begins it once when it is asked again", async () => {
  const { world, device, poured, water } = await started();
  device.stop();
  await expect(water({ idempotencyKey: "a" })).rejects.toMatchObject(TIMEOUT);
  await world.clock.advance(1500);
  device.goOn();
  await world.clock.advance(3000);
  expect(poured()).toBe(0);
  const answer = await water({ idempotencyKey: "a", args: { area: 2, seconds: 5 } });
  expect(answer).toMatchObject({ state: "acked", result: 1 });
  expect(await water({ idempotencyKey: "a" })).toEqual(answer);
  const sent = device.received.filter((message) => message.kind === "command");
  expect([sent.length, new Set(sent.map(({ id }) => id)).size]).toEqual([2, 1]);
  expect(await water()).toMatchObject({ result: 2 });
});

test("whoever asks while it is under way gets the same answer; another request under the key is refused", async () => {
  const { world, device, poured, water } = await started();
  device.stop();
  const both = Promise.all([1, 2].map(() => water({ idempotencyKey: "a" })));
  await world.clock.advance(100);
  for (const other of [{ name: "drain" }, { args: {} }]) {
    await expect(water({ idempotencyKey: "a", ...other })).rejects.toMatchObject({
      code: "IDEMPOTENCY_KEY_REUSED",
    });
  }
  device.goOn();
  const [first, second] = await both;
  expect(second).toEqual(first);
  expect(poured()).toBe(1);
  for (const idempotencyKey of ["", "ä", "a\n", "x".repeat(129)])
    await expect(water({ idempotencyKey })).rejects.toMatchObject({ code: "REQUEST_INVALID" });
});

test("a refusal is an answer, too", async () => {
  const { device, water } = await started();
  const refused = { name: "drain", idempotencyKey: "a" };
  const error = await water(refused).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: "COMMAND_REJECTED", context: { deviceCode: "COMMAND_UNKNOWN" } });
  await expect(water(refused)).rejects.toEqual(error);
  expect(device.received.filter(({ kind }) => kind === "command")).toHaveLength(1);
});

test("keys hold over the gateway's end, however it ends", async () => {
  const pump = await started();
  const { world, device, poured, water } = pump;
  const before = await water({ idempotencyKey: "answered" });
  // The answer is lost.
  pump.during = () => {
    device.linkUp = false;
  };
  const lost = world.gateway.command("pump", { ...WATER, idempotencyKey: "lost", timeoutMs: 60_000 });
  lost.catch(() => {});
  await world.clock.advance(100);
  expect(poured()).toBe(2);
  await world.crash("kill");
  await world.clock.advance(300);
  expect(await water({ idempotencyKey: "lost" })).toMatchObject({ state: "acked", result: 2 });
  await world.settle(world.gateway.close());
  await world.open();
  await world.clock.advance(300);
  expect(await water({ idempotencyKey: "answered" })).toEqual(before);
  await expect(water({ idempotencyKey: "answered", name: "drain" })).rejects.toMatchObject({
    code: "IDEMPOTENCY_KEY_REUSED",
  });
  expect(poured()).toBe(2);
});

test("what may have ended a boot is not sent to the next one; who asks is told that nobody knows", async () => {
  const pump = await started();
  const { world, poured, water } = pump;
  pump.during = (device) => device.powerCut();
  for (const idempotencyKey of [undefined, "a"]) {
    const before = poured();
    const request = { timeoutMs: 20_000, ...(idempotencyKey === undefined ? {} : { idempotencyKey }) };
    await expect(water(request)).rejects.toMatchObject(UNKNOWN);
    await world.clock.advance(10_000);
    expect(poured()).toBe(before + 1);
  }
  await expect(water({ idempotencyKey: "a" })).rejects.toMatchObject(UNKNOWN);
  expect(poured()).toBe(2);
  pump.during = () => {};
  expect(await water({ idempotencyKey: "b" })).toMatchObject({ result: 3 });
});

test("what was asked while the device was away reaches it within its time, whichever boot it is in then", async () => {
  const { world, device, poured, water } = await started();
  const leave = async (): Promise<void> => {
    device.disconnect();
    world.devices.get("pump")?.client.publish(`tardi/${SITE}/pump/availability`, "offline");
    await world.clock.advance(100);
  };
  for (const idempotencyKey of [undefined, "a"]) {
    await leave();
    const key = idempotencyKey === undefined ? {} : { idempotencyKey };
    await expect(water(key)).rejects.toMatchObject(TIMEOUT);
    const before = poured();
    const asked = world.gateway.command("pump", { ...WATER, ...key, timeoutMs: 20_000 });
    await world.clock.advance(5000);
    device.powerCut();
    device.connect();
    expect(await world.settle(asked)).toMatchObject({ state: "acked", result: before + 1 });
  }
  expect(device.received.filter(({ kind }) => kind === "command")).toHaveLength(2);
});

test("an answer that comes late is kept for who asks again, whatever became of the device", async () => {
  const up = { delayMs: 0 };
  const { world, device, poured, water } = await started(up);
  up.delayMs = 800;
  await expect(water({ idempotencyKey: "a" })).rejects.toMatchObject(TIMEOUT);
  await world.clock.advance(1000);
  up.delayMs = 0;
  device.powerCut();
  await world.clock.advance(300);
  expect(await water({ idempotencyKey: "a" })).toMatchObject({ state: "acked", result: 1 });
  expect(poured()).toBe(1);
});

test("a prompt command is begun, though the hello was long on its way, and whatever the wall clock is set to", async () => {
  const up = { delayMs: 2000 };
  const { world, device, poured, water } = await started(up);
  up.delayMs = 0;
  await world.clock.advance(2500);
  expect(await water()).toMatchObject({ result: 1 });
  // The first copy came too late for what the gateway had heard of the uptime.
  expect(device.received.filter(({ kind }) => kind === "command")).toHaveLength(2);
  for (const stepMs of [3_600_000, -7_200_000]) {
    world.clock.setWallMs(world.clock.wallMs() + stepMs);
    // The log takes nothing until the bound of its stamps is on disk.
    device.telemetry([1]);
    await world.clock.advance(100);
    expect(await water()).toMatchObject({ state: "acked" });
  }
  expect(poured()).toBe(3);
  expect(device.received.filter(({ kind }) => kind === "command")).toHaveLength(4);
});

test("a command that left when the boot before was over goes to the new one", async () => {
  const { world, device, poured, water } = await started();
  for (const key of [{}, { idempotencyKey: "a" }]) {
    device.disconnect();
    device.powerCut();
    await world.clock.advance(100);
    const asked = water({ ...key, timeoutMs: 5000 });
    await world.clock.advance(1000);
    device.connect();
    expect(await asked).toMatchObject({ state: "acked" });
  }
  expect(poured()).toBe(2);
});

test("a device of protocol 1.4 takes commands as ever", async () => {
  const { world, device, poured, water } = await started(undefined, { minor: 4 });
  expect(await water({ idempotencyKey: "a" })).toMatchObject({ result: 1 });
  device.warmReset();
  await world.clock.advance(100);
  expect(await water()).toMatchObject({ result: 2 });
  expect(poured()).toBe(2);
});

test("the uptime that is known of a device is never above the true one", () => {
  const uptime = new DeviceUptime();
  uptime.begin(5_000_000, 1000);
  expect(uptime.atLeastUs(2000)).toBe(5_999_000);
  uptime.hear(5_500_000, 2000);
  expect(uptime.atLeastUs(2000)).toBe(5_999_000);
  uptime.hear(6_100_000, 2000);
  expect(uptime.atLeastUs(2000)).toBe(6_100_000);
  uptime.begin(1_000_000, 3000);
  expect(uptime.atLeastUs(3000)).toBe(1_000_000);
});

function keysOnDisk() {
  const [clock, state] = [new SimulatedClock(), memoryState()];
  const log: KeptCommand[] = [];
  const restart = async (): Promise<CommandKeys> => {
    await state.transaction((transaction) => {
      for (const command of log.splice(0)) applyCommandKey(transaction, JSON.stringify(command));
    });
    return new CommandKeys(clock, keptCommands(state), (command) => log.push(command));
  };
  const of = (id: number) => ({ device: "pump", key: `${id}`, name: "water", args: "[]", id });
  const known = (keys: CommandKeys, ids: readonly number[]) => ids.filter((id) => keys.find(of(id)));
  return { clock, state, restart, of, known };
}

test("keys are forgotten after a day, and beyond their number the oldest first", async () => {
  const { clock, state, restart, of, known } = keysOnDisk();
  let keys = await restart();
  for (let id = 1; id <= KEYS_MAX + 2; id += 1) keys.keep(of(id));
  for (const each of [keys, await restart()])
    expect(known(each, [1, 2, 3, KEYS_MAX + 2])).toEqual([3, KEYS_MAX + 2]);
  await clock.advance(KEY_AGE_MS / 2);
  keys = await restart();
  keys.keep(of(1));
  for (const each of [keys, await restart()]) expect(known(each, [1, 3, 4])).toEqual([1, 4]);
  await clock.advance(KEY_AGE_MS / 2);
  for (const each of [keys, await restart()]) expect(known(each, [1, 4, KEYS_MAX + 2])).toEqual([1]);
  expect(keptCommands(state)).toHaveLength(KEYS_MAX);
  expect([...state.range({ from: "gateway/", to: "gateway0" })].length).toBeLessThan(2 * KEYS_MAX + 2);
});

test("keys that two nodes have numbered alike outlast a restart, beside one that 0.7.0 has stored", async () => {
  const { clock, state, restart, of, known } = keysOnDisk();
  const stored = JSON.stringify({ ...of(1), number: 0, askedMs: clock.wallMs() });
  await state.transaction((one) => one.put("gateway/command-key/0", new TextEncoder().encode(stored)));
  const [attic, barn] = [await restart(), await restart()];
  attic.keep(of(2));
  barn.keep(of(3));
  for (const id of [1, 3]) barn.keep({ ...of(id), sent: { boot: 7, sinceUs: 0 } });
  expect(known(await restart(), [1, 2, 3])).toEqual([1, 2, 3]);
  expect(keptCommands(state).map(({ sent }) => sent?.boot)).toEqual([7, undefined, 7]);
});
