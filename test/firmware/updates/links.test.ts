// @module-tag hunt
// @module-tag release
/** An update of base and app over USB and Wi-Fi, where erasing flash stops the link and a restart ends it. */
import { expect, test } from "vitest";
import { encodeWifiSettings } from "../../../boards/flashers/wifi-settings.ts";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { EspAtModule, type EspCall } from "../../support/boards/esp-at.ts";
import { PICO } from "../../support/boards/pico-target.ts";
import { UsbHost } from "../../support/boards/usb-host.ts";
import { flipped, updateOf, withParts } from "../../support/updates/releases.ts";
import { firstBuild, UpdateWorld } from "../../support/updates/update-world.ts";

/** Each puts a board at the world's line, and gives what lets a millisecond pass. */
const LINKS = {
  usb: (world: UpdateWorld, flash: Uint8Array) => {
    world.pico = new PicoBoard({ flash, analog: () => 0 });
    const host = new UsbHost(world.pico);
    host.onBytes = (bytes) => world.line.send(bytes);
    world.line.onData((bytes) => host.write(bytes));
    return () => {
      host.run(1);
      if (host.hasDevice || !world.pico.usb?.isAttached) return;
      host.enumerate();
      host.open();
      host.write(Uint8Array.of(0));
    };
  },
  wifi: (world: UpdateWorld, flash: Uint8Array) => {
    const settings = {
      network: "Barn",
      password: "",
      host: "gateway.test",
      port: 1,
      device: "a",
      key: "k",
      tls: true,
    };
    flash.set(encodeWifiSettings(settings), PICO.flash.wifi?.offset);
    let current: EspCall | undefined;
    const module = new EspAtModule({
      send: (bytes) => world.pico.receiveUart(0, bytes),
      connect: (call) => {
        current = call;
        world.clock.alarm(1, call.onOpen);
        return { write: (bytes) => world.line.send(bytes), close: () => {} };
      },
    });
    module.networks.set(settings.network, settings.password);
    world.pico = new PicoBoard({
      flash,
      analog: () => 0,
      onUart: (uart, bytes) => uart === 0 && module.receive(bytes),
    });
    world.line.onData((bytes) => current?.onData(bytes));
    return () => {
      world.pico.advance(1000);
      module.advance(1);
    };
  },
};

test.each(["usb", "wifi"] as const)("over %s it is confirmed within a minute", async (link) => {
  const first = await firstBuild();
  const world = new UpdateWorld();
  const advance = LINKS[link](world, flashOf(PICO, first));
  const step = (): void => {
    advance();
    world.clock.alarm(1, step);
  };
  await world.open(world.serialOptions());
  world.pico.powerOn();
  step();
  await world.until(() => world.firmware !== undefined);
  const update = withParts(await updateOf("pico", 5, { settleMs: 100, trialMs: 30_000 }), {
    base: flipped(first.base.bytes, 0),
  });
  const beganMs = world.clock.monotonicMs();
  expect([await world.update(update), world.pico.boots]).toEqual(["confirmed", 2]);
  expect(world.clock.monotonicMs() - beganMs).toBeLessThan(60_000);
});
