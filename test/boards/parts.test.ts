/**
 * Parts by themselves: the worked examples of their data sheets, and that they refuse what a sheet forbids.
 */
import { describe, expect, test } from "vitest";
import { BME280_TRIM, fineTemperature, pascalsOf } from "../../boards/parts/bme280.ts";
import { oneWireCrc } from "../../boards/parts/buses/one-wire-device.ts";
import { Circuit, type Part } from "../../boards/parts/circuit.ts";
import { dht22Bytes } from "../../boards/parts/dht22.ts";
import { Ds18b20 } from "../../boards/parts/ds18b20.ts";
import { modbusCrc } from "../../boards/parts/modbus-device.ts";
import { Sht4x, sensirionCrc } from "../../boards/parts/sht4x.ts";
import type { Drive } from "../../boards/parts/wire.ts";
import { Ws2812 } from "../../boards/parts/ws2812.ts";

test("worked examples", () => {
  const fine = fineTemperature(519_888, BME280_TRIM);
  expect([Math.floor(fine), pascalsOf(415_148, fine, BME280_TRIM)]).toEqual([
    128_422,
    expect.closeTo(100_653.27, 1),
  ]);
  expect(sensirionCrc(0xbeef)).toBe(0x92);
  expect(oneWireCrc([0x02, 0x1c, 0xb8, 0x01, 0, 0, 0])).toBe(0xa2);
  expect(modbusCrc([0x02, 0x07])).toEqual([0x41, 0x12]);
  expect(dht22Bytes({ humidity: 65.8, celsius: 26.9 })).toEqual([0x02, 0x92, 0x01, 0x0d, 0xa2]);
  expect(dht22Bytes({ humidity: 0, celsius: -10.1 }).slice(2, 4)).toEqual([0x80, 0x65]);
});

/** A hand on the wires: sets a pin, waits, and reads it. */
function handOn(part: Part) {
  const circuit = new Circuit([part]);
  let ns = 0;
  circuit.time.source = { nowNs: () => ns, rescheduled: () => {} };
  circuit.supplyChanged();
  return (pin: number, drive: Drive, us: number): number => {
    circuit.wire(pin).setBoard(drive, 0);
    ns += us * 1000;
    circuit.time.run(ns);
    return circuit.wire(pin).level;
  };
}
const bitsOf = (byte: number) => Array.from({ length: 8 }, (_, bit) => (byte >> bit) & 1);

describe("DS18B20", () => {
  function scratchpad({ celsius = 20, waitMs = 750, resetUs = 480, zeroUs = 60, sampleUs = 14 }) {
    const line = handOn(Object.assign(new Ds18b20({ pin: 0 }), { celsius }));
    const slot = (bit: number): number => {
      line(0, 0, bit ? 1 : zeroUs);
      const level = line(0, undefined, sampleUs - 1);
      line(0, undefined, 60);
      return level;
    };
    for (const command of [0x44, 0xbe]) {
      line(0, undefined, waitMs * 1000);
      line(0, 0, resetUs);
      line(0, undefined, 480);
      for (const bit of [0xcc, command].flatMap(bitsOf)) slot(bit);
    }
    return Buffer.from(
      Array.from({ length: 9 }, () => bitsOf(0xff).reduce((byte, bit, at) => byte | (slot(bit) << at), 0)),
    );
  }
  test("table 1", () => {
    const words = [125, 85, 25.0625, 10.125, -0.5, -10.125, -55].map((celsius) =>
      scratchpad({ celsius }).readUInt16LE(),
    );
    expect(words).toEqual([0x07d0, 0x0550, 0x0191, 0x00a2, 0xfff8, 0xff5e, 0xfc90]);
  });
  test("read too soon, it has its power-on value", () => {
    expect(scratchpad({ waitMs: 740 }).toString("hex")).toBe("50054b467fff0c101c");
  });
  test.each([{ resetUs: 470 }, { zeroUs: 55 }, { sampleUs: 16 }])("%o reads nothing", (timing) => {
    expect(scratchpad(timing).toString("hex")).toBe("ff".repeat(9));
  });
});

test("an SHT4x does not answer while it measures, nor a clock that is too fast", () => {
  const line = handOn(new Sht4x({ sda: 0, scl: 1 }));
  const isAcknowledged = (afterUs: number, bytes: number[], lowUs = 1.3): boolean => {
    let level = 1;
    line(1, 0, afterUs);
    line(1, undefined, 5);
    line(0, 0, 5);
    for (const bit of bytes.flatMap((byte) => [...bitsOf(byte).reverse(), 1])) {
      line(1, 0, 0);
      level = line(0, bit ? undefined : 0, lowUs);
      line(1, undefined, 0.6);
    }
    return level === 0;
  };
  expect([isAcknowledged(1000, [0x88, 0xfd], 1.2), isAcknowledged(5, [0x88, 0xfd])]).toEqual([false, true]);
  expect([isAcknowledged(8000, [0x89]), isAcknowledged(300, [0x89])]).toEqual([false, true]);
});

test.each([
  [0.8, 280, 0x020103],
  [0.6, 280, 0],
  [0.8, 50, 0],
])("a WS2812 whose ones take %d µs and whose reset takes %d shows %i", (oneUs, resetUs, color) => {
  const strip = new Ws2812({ pin: 0, length: 1 });
  const line = handOn(strip);
  line(0, 0, 300);
  for (const bit of [1, 2, 3].flatMap((byte) => bitsOf(byte).reverse())) {
    line(0, 1, bit ? oneUs : 0.4);
    line(0, 0, bit ? 0.45 : 0.85);
  }
  line(0, 0, resetUs);
  expect(strip.colors).toEqual([color]);
});
