// @module-tag slow
// @module-tag release
/** The Pico's base with an emulated ESP-AT module, in virtual time. */
import { expect, test } from "vitest";
import { encodeWifiSettings } from "../../../boards/flashers/wifi-settings.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { PROTOCOL_MINOR } from "../../../protocols/table.ts";
import { EspAtModule, type EspCall } from "../../support/boards/esp-at.ts";
import { nativeBuild, PICO, picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import type { TargetBoard } from "../../support/boards/target.ts";
import { CONFORM, expectAllTicks } from "../../support/boards/ticks.ts";
import { IS_HUNT } from "../../support/tier.ts";

const GREENHOUSE = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";
const BATTERY = "test/fixtures/apps/battery/app.ts";
/** Each as long as it may be, and of what must be escaped. */
const SETTINGS = {
  network: `ü${'",\\'.repeat(10)}`,
  password: '\\,"'.repeat(21),
  host: "h".repeat(64),
  port: 65_535,
  device: "d".repeat(31),
  key: "k".repeat(32),
  tls: true,
};

async function onWifi({ app = CONFORM, harsh = false, settings = encodeWifiSettings(SETTINGS) } = {}) {
  const flash = flashOf(PICO, await nativeBuild(app));
  flash.set(settings, PICO.flash.wifi?.offset);
  const uart = await picoTarget({ app, flash, harsh });
  const world = {
    accepts: ["SSL", "TCP"],
    isWired: true,
    isInClear: false,
    call: undefined as EspCall | undefined,
    noise: (bytes: Uint8Array) => bytes,
  };
  const due: (() => void)[] = [];
  const module = new EspAtModule({
    send: (bytes) => uart.write(world.noise(bytes)),
    connect: (call) => {
      world.call = call;
      due.push(world.accepts.includes(call.type) ? call.onOpen : call.onClose, () =>
        rig.send({ kind: "helloRequest", code: 0 }),
      );
      const write = (bytes: Uint8Array) => {
        world.isInClear ||= call.type === "TCP";
        board.onBytes(bytes);
      };
      return { write, close: () => {} };
    },
  });
  module.networks.set(SETTINGS.network, SETTINGS.password);
  uart.onBytes = (bytes) => world.isWired && module.receive(bytes);
  const board: TargetBoard = {
    ...uart,
    write: (bytes) => world.call?.onData(bytes),
    run: (ms, until) =>
      uart.run(ms, () => {
        module.advance(1);
        due.shift()?.();
        return until?.() ?? false;
      }),
  };
  const rig = new StreamRig(board);
  const says = async (status: string) => {
    const has = () => uart.console.join("").includes(`wifi: ${status}\r\n`);
    for (let tenths = 0; tenths < 400 && !has(); tenths += 1) await rig.run(100);
    expect(uart.console.splice(0).join("")).toContain(`wifi: ${status}\r\n`);
  };
  await uart.powerOn();
  return { uart, module, world, rig, says };
}

test.each(IS_HUNT ? [false, true] : [false])(
  "no reading is lost with the connection, the network or the module (harsh: %s)",
  async (harsh) => {
    const { module, world, rig, says } = await onWifi({ harsh });
    rig.minor = PROTOCOL_MINOR;
    await says("online");
    const { host, port, key, device } = SETTINGS;
    expect(world.call).toMatchObject({ type: "SSL", host, port, psk: { key, identity: device } });
    expect(module.storedPassword).toBeUndefined();
    world.call?.onClose();
    await says("connection lost");
    await expectAllTicks(rig);
    module.networks.clear();
    await says("network not found");
    module.networks.set(SETTINGS.network, SETTINGS.password);
    await expectAllTicks(rig);
    module.restart();
    await says("module restarted");
    await expectAllTicks(rig);
  },
);

test.for([
  ["answers", 101],
  ["refuses", undefined],
  ...(IS_HUNT ? ([["is cut short", undefined]] as const) : []),
] as const)(
  "a report never has the signal from the time of joining: the module %s",
  async ([how, reported]) => {
    const network = 'a",1,-23,';
    const { module, world, rig, says } = await onWifi({
      app: GREENHOUSE,
      settings: encodeWifiSettings({ ...SETTINGS, network }),
    });
    module.networks.set(network, SETTINGS.password);
    rig.minor = PROTOCOL_MINOR;
    await says("online");
    const { call } = world;
    await rig.run(1000);
    module.signalDbm = -101;
    if (how === "refuses") module.lacks.add("AT+CWJAP?");
    if (how === "is cut short")
      world.noise = (bytes) =>
        Buffer.from(
          Buffer.from(bytes)
            .toString("latin1")
            .replace(/,-101.*/s, ",-10"),
          "latin1",
        );
    const signals = () =>
      rig.received.flatMap((one) => (one.kind === "resources" ? [one.signalMinusDbm] : []));
    await rig.run(62_000);
    expect(signals()).toEqual([reported]);
    expect(world.call).toBe(call);
  },
);

test("data is not taken for the module's words, nor its words for data that was cut short", async () => {
  const { uart, world, rig, says } = await onWifi();
  await says("online");
  await expectAllTicks(rig);
  expect(await rig.command("runs", { x: "\r\nCLOSED\r\n+IPD,9:>" })).toMatchObject({ kind: "commandResult" });
  await rig.run(50);
  uart.write(Buffer.from("\r\n+IPD,900:\0"));
  const { call } = world;
  await expectAllTicks(rig);
  expect(world.call).toBe(call);
});

test("an answer that is lost costs no connection, and a module that falls silent is found out", async () => {
  const { world, rig, says } = await onWifi();
  await says("online");
  const { call, noise } = world;
  for (const answer of ["\r\n>", "SEND OK"]) {
    world.noise = (bytes) => {
      if (!Buffer.from(bytes).includes(answer)) return bytes;
      world.noise = noise;
      return new Uint8Array(0);
    };
    expect(await rig.until(5000, () => world.noise === noise)).toBe(true);
    await expectAllTicks(rig);
  }
  expect(world.call).toBe(call);
  world.isWired = false;
  await says("module silent");
});

test("a board that is reset while the module waits for data comes back at its first try", async () => {
  const { uart, module, rig, says } = await onWifi();
  await rig.until(10_000, () => module.awaitsData);
  await uart.reset();
  uart.console.length = 0;
  await rig.open();
  expect(uart.console.join("")).not.toContain("silent");
  await says("online");
});

test("it says what is in the way, goes on once that is mended, and never falls back to plain TCP", async () => {
  const { module, world, says } = await onWifi({ app: "firmware/apps/blink/app.ts" });
  Object.assign(world, { isWired: false, accepts: [] });
  module.lacks.add("AT+SYSSTORE");
  module.networks.set(SETTINGS.network, "another one");
  await says("module silent");
  world.isWired = true;
  await says("module too old");
  module.lacks.clear();
  await says("wrong password");
  module.networks.set(SETTINGS.network, SETTINGS.password);
  await says("gateway not reached");
  world.accepts.push("TCP");
  await says("gateway refuses");
  world.accepts.push("SSL");
  await says("online");
  expect(world.isInClear).toBe(false);
});

test("a board that sleeps stays joined, and calls when it wakes", async () => {
  const { uart, rig, says } = await onWifi({ app: BATTERY });
  await says("resting");
  uart.pico.advance(590e6);
  await says("online");
  await says("resting");
  expect(rig.accepted).not.toEqual([]);
});

test("settings that were torn leave the link on the UART", async () => {
  const { uart } = await onWifi({ settings: encodeWifiSettings(SETTINGS).fill(0xff, 256) });
  const wired = new StreamRig(uart);
  await wired.open();
  expect(wired.hello?.board).toBe("pico");
});

test.runIf(IS_HUNT)("a line to the module that loses bytes leaves no lasting harm", async () => {
  const { uart, world, rig, says } = await onWifi();
  await says("online");
  for (const every of [7, 31, 101, 499]) {
    let count = 0;
    world.noise = (bytes) => bytes.filter(() => ++count % every !== 0);
    await rig.run(60_000);
    world.noise = (bytes) => bytes;
    await rig.run(90_000);
    expect(await rig.command("runs")).toMatchObject({ code: 0 });
  }
  expect(uart.pico.boots).toBe(1);
});
