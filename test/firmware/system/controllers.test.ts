// @module-tag hunt
// @module-tag release
/** The chip's SPI controllers, the second UART, fast timers and the dormant mode, on each board. */
import { describe, expect, test } from "vitest";
import { Bme280 } from "../../../boards/parts/bme280.ts";
import { SpiTarget } from "../../../boards/parts/buses/spi-target.ts";
import { Button } from "../../../boards/parts/button.ts";
import { Relay } from "../../../boards/parts/relay.ts";
import { SerialDevice } from "../../../boards/parts/serial-device.ts";
import { Lead } from "../../../boards/parts/wire.ts";
import { buildFirmware } from "../../../host/simulation/tools/firmware/firmware.ts";

describe.each(["virtual", "pico", "pico2"] as const)("%s", async (kind) => {
  const app = await buildFirmware("test/fixtures/apps/controllers/app.ts", { board: kind });

  test("SPI works in all four modes, near the wanted clock and never above it", async () => {
    const answer = (received: readonly number[]) => (received.at(-1) ?? 0x10) ^ 0x5d;
    const parts = [17, 20, 13, 14].map((cs, mode) => {
      const pins = mode < 2 ? { sck: 18, mosi: 19, miso: 16 } : { sck: 10, mosi: 11, miso: 12 };
      return new SpiTarget({ ...pins, cs, mode, answer });
    });
    const { gateway, clock } = await app.start({ parts: Object.fromEntries(parts.entries()) });
    for (const [mode, hz] of [16e6, 1e4, 1e6, 8e6].entries()) {
      const count = mode === 1 ? 3 : 256;
      await gateway.command("spi", { mode, count });
      await clock.advance(200);
      const [first, last, us = 0] = gateway.logs().at(-1)?.split(" ").map(Number) ?? [];
      expect([first, last]).toEqual([0x4d, (count - 2) ^ 0x5d]);
      expect(parts[mode]?.received).toEqual([...Array(count).keys()]);
      if (kind !== "virtual") expect((8e6 * count) / us / hz).toBeGreaterThan(0.5);
      expect((8e6 * count) / us / hz).toBeLessThan(1.01);
    }
  });

  test("I2C works on pins that no controller has", async () => {
    const { gateway, clock } = await app.start({ parts: { air: new Bme280({ sda: 3, scl: 2 }) } });
    await gateway.command("id");
    await clock.advance(200);
    expect(gateway.logs()).toEqual([`${0x60}`]);
  });

  test("two UARTs work at once, also after a restart, and a wrong parity is noticed", async () => {
    const fast = { tx: 6, rx: 7, baud: 115_200 };
    const parts = {
      first: new SerialDevice({ tx: 8, rx: 9, baud: 9600 }),
      second: new SerialDevice({ ...fast, parity: "even" }),
      odd: new SerialDevice({ ...fast, parity: "odd" }),
    };
    const { gateway, clock } = await app.start({ parts });
    await gateway.command("restart-app");
    parts.first.send("Grüße from the first port\n");
    parts.second.send("and more than a FIFO holds from the second\n");
    await clock.advance(200);
    expect(parts.second.text).toBe("Grüße from the first port");
    expect(parts.first.text).toBe("and more than a FIFO holds from the second");
    parts.odd.send("x");
    await clock.advance(10);
    parts.second.send("y\n");
    await clock.advance(300);
    expect(gateway.events().at(-1)).toBe("garbled");
  });

  test("a timer runs 4,000 times a second", async () => {
    const jumper = { title: "jumper", leads: { high: new Lead(26, { pullUp: true }) } };
    const { gateway, clock } = await app.start({ parts: { jumper } });
    await clock.until(() => gateway.events().includes("2000 ticks"), "1s");
    const [started = 0, counted = 0] = gateway.records.map(({ timeMs }) => timeMs);
    // A Pico skips the calls that are due while it starts.
    expect(counted - started).toBeGreaterThanOrEqual(499);
    expect(counted - started).toBeLessThan(kind !== "virtual" ? 570 : 502);
  });

  test("a board that is powered down has its outputs off, until a pin restarts it", async () => {
    const parts = { door: new Button({ pin: 22 }), lamp: new Relay({ pin: 15, on: "high" }) };
    const { board, gateway, clock } = await app.start({ parts });
    await gateway.command("off");
    expect(parts.lamp.starts).toBe(1);
    await clock.advance("10m");
    expect([board.pin(15), gateway.device().boot]).toEqual([0, 1]);
    const pressedMs = clock.nowMs;
    await board.press("door");
    await clock.until(() => gateway.events().length === 2, "20s");
    expect([gateway.device().boot, gateway.device().counts.possibleGaps, gateway.errors()]).toEqual([
      2,
      0,
      [],
    ]);
    expect(Math.abs((gateway.records[1]?.timeMs ?? 0) - pressedMs)).toBeLessThan(200);
  });
});
