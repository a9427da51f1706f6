/** Simulated parts know the commands that our own drivers do not use, so that your driver can use them. */
import { expect, test } from "vitest";
import { bytesOf, wordAt } from "../../../boards/parts/bytes.ts";
import { modbusCrc } from "../../../boards/parts/modbus-device.ts";
import { sensirionBytes } from "../../../boards/parts/sht4x.ts";
import * as kit from "../../../host/exports/testing.ts";
import { I2C, PartBench } from "../../support/boards/part-bench.ts";

const LINE = { tx: 2, rx: 3 };

/**
 * Returns a function that writes bytes, waits, and reads one word. It gives false if the write is refused.
 */
function onI2c(part: kit.Part, address: number) {
  const bench = new PartBench(part);
  return (bytes: readonly number[], ms = 1) => {
    const isTaken = bench.write(address, bytes);
    bench.wait(ms * 1000);
    const answer = isTaken && bench.read(address, 2);
    return answer && wordAt(answer, 0);
  };
}

function onSensirion(part: kit.Part, address: number) {
  const ask = onI2c(part, address);
  return (command: number, ms = 1, ...words: number[]) =>
    ask([...bytesOf([command]), ...sensirionBytes(words, false)], ms);
}

function onSerial(part: kit.Part, baud: number) {
  const host = new kit.SerialDevice({ tx: LINE.rx, rx: LINE.tx, baud });
  const bench = new PartBench(part, host);
  return (hex: string, ms = 100): string => {
    host.received.length = 0;
    host.send(Buffer.from(hex, "hex"));
    bench.wait(ms * 1000);
    return Buffer.from(host.received).toString("hex");
  };
}

test("an INA219 measures from power-on, and works out current and power once it is calibrated", () => {
  const part = Object.assign(new kit.Ina219({ ...I2C, shuntOhms: 0.002 }), { volts: 11.98, amperes: 10 });
  const ask = onI2c(part, 0x40);
  expect([ask([1]), ask([2]), ask([4])]).toEqual([2000, 0x5d9a, 0]);
  expect([ask([5, 0x50, 0]), ask([4]), ask([3])]).toEqual([0x5000, 10_000, 5990]);
  ask([0, 0x39, 0x9b], 2);
  part.amperes = 1;
  expect([ask([3]), ask([2]), ask([0, 0x80, 0]), ask([1])]).toEqual([5990, 0x5d98, 0x399f, 200]);
});

test("an ADS1115 converts continuously, and keeps its thresholds", () => {
  const part = new kit.Ads1115(I2C);
  const ask = onI2c(part, 0x48);
  ask([1, 0x42, 0x83], 10);
  part.a0 = 1;
  expect([ask([0]), ask([3, 1, 2])]).toEqual([8000, 0x102]);
});

test("a BH1750 scales with its measurement time, and resets only while it is on", () => {
  const ask = onI2c(new kit.Bh1750(I2C), 0x23);
  expect([ask([0x23], 24), ask([0x07]), ask([0x01]), ask([0x07])]).toEqual([360, 360, 360, 0]);
  expect([ask([0x44]), ask([0x6a]), ask([0x21], 350), ask([], 10)]).toEqual([0, 0, 0, 1440]);
});

test("an SCD4x tells its serial number only while it is awake and idle", () => {
  const ask = onSensirion(new kit.Scd4x(I2C), 0x62);
  const serials = [0x36e0, 0x36f6, 0x21ac, 0x3f86].map((command) => [ask(command, 500), ask(0x3682)][1]);
  expect(serials).toEqual([false, 0xf896, false, 0xf896]);
});

test("an SCD4x keeps persisted settings and a calibration until its factory reset", () => {
  const ask = onSensirion(new kit.Scd4x(I2C), 0x62);
  ask(0x2427, 1, 500);
  ask(0x3615, 800);
  ask(0x2427, 1, 900);
  ask(0x3646, 30);
  expect([ask(0x2322), ask(0x362f, 400, 420)]).toEqual([500, 0x8000 - 80]);
  expect([ask(0x219d, 5000), ask(0xec05), ask(0xec05)]).toEqual([undefined, 420, undefined]);
  ask(0x3632, 1200);
  expect(ask(0x2322)).toBe(0);
});

test("an SHT3x stretches the clock on request, and gives each periodic result once", () => {
  const ask = onSensirion(Object.assign(new kit.Sht3x(I2C), { celsius: 25 }), 0x44);
  expect([ask(0xf32d), ask(0x2c06), ask(0x2130, 20)]).toEqual([0x8010, 0x6666, undefined]);
  expect([ask(0xe000), ask(0xe000, 1000), ask(0xe000), ask(0x2400)]).toEqual([
    0x6666,
    undefined,
    0x6666,
    false,
  ]);
  for (const command of [0x3093, 0x306d, 0x3041]) ask(command);
  expect([ask(0xf32d), ask(0x2400, 14)]).toEqual([0x2000, undefined]);
});

test("a PCF8574 holds INT low from a change until the next read", () => {
  const part = new kit.Pcf8574({ ...I2C, int: 2 });
  const bench = new PartBench(part);
  part.grounded = 4;
  expect([bench.set(2, undefined), bench.read(0x20, 1), bench.set(2, undefined)]).toEqual([0, [0xfb], 1]);
});

test("an HD44780 shows its busy flag, and loses what is written meanwhile", () => {
  const part = new kit.Hd44780(I2C);
  const ask = onI2c(part, 0x27);
  const pulses = (...ports: number[]) => ports.flatMap((port) => [port | 4, port]);
  ask(pulses(0x20, 0x20, 0x80, 0x00, 0xc0));
  expect(ask([...pulses(0x00, 0x10, 0x41, 0x11), 0xf6], 0)).toBe(0x8686);
  expect(ask([], 2)).toBe(0x0606);
  ask(pulses(0xf2, 0xf2, 0x41, 0x21));
  expect(part.show()).toEqual(["│ B", "│ "]);
});

test("a BL0942 takes a setting only after it is unlocked", () => {
  const ask = onSerial(new kit.Bl0942(LINE), 4800);
  const writeAndRead = "a8198f0000af5819";
  expect([writeAndRead, "a81d550000e5", writeAndRead].map((hex) => ask(hex))).toEqual([
    "87000007",
    "",
    "8f0000ff",
  ]);
});

test("a PZEM-004T refuses the address 0, and ignores a wrong CRC", () => {
  const ask = onSerial(new kit.Pzem004t(LINE), 9600);
  const request = [1, 6, 0, 2, 0, 0];
  // A real meter sent this exception in ESPurna's pull request 2283.
  expect(ask(Buffer.from([...request, ...modbusCrc(request)]).toString("hex"))).toBe("0186030261");
  expect([ask("01040000000a700d").slice(0, 10), ask("01040000000a700e")]).toEqual(["01041408fc", ""]);
});

test("a PMSx003 in passive mode sends only when it is asked", () => {
  const ask = onSerial(new kit.Pmsx003(LINE), 9600);
  expect(ask("424de100000170", 5000)).toBe("424d0004e1000174");
  expect(ask("424de200000171")).toHaveLength(64);
});

test("an RC522 calculates a CRC, and a halted card answers only a wake-up", () => {
  const bench = new PartBench(Object.assign(new kit.Rc522({ sck: 0, mosi: 1, miso: 2, cs: 3 }), { card: 1 }));
  const transfer = (...bytes: number[]): number => {
    let heard = 0;
    bench.set(3, 0);
    for (const bit of bytes.map((byte) => byte.toString(2).padStart(8, "0")).join("")) {
      bench.set(1, bit === "1" ? 1 : 0);
      heard = (heard << 1) | bench.set(2, undefined);
      for (const level of [1, 0] as const) bench.set(0, level);
    }
    bench.set(3, 1, 5000);
    return heard & 0xff;
  };
  const write = (register: number, ...bytes: number[]) => transfer(register << 1, ...bytes);
  const read = (register: number) => transfer(0x80 | (register << 1), 0);
  const answeredBytes = (lastBits: number, ...frame: number[]): number => {
    write(0x09, ...frame);
    write(0x01, 0x0c);
    write(0x0d, 0x80 | lastBits);
    return read(0x0a);
  };
  write(0x11, 0x3d);
  write(0x09, 0x50, 0);
  write(0x01, 0x03);
  expect([0x05, 0x22, 0x21].map(read)).toEqual([0x04, 0x57, 0xcd]);
  write(0x15, 0x40);
  write(0x14, 0x83);
  expect([answeredBytes(0, 0x50, 0, 0x57, 0xcd), answeredBytes(7, 0x26), answeredBytes(7, 0x52)]).toEqual([
    0, 0, 2,
  ]);
});

test("an HC-SR04 holds ECHO low before its first trigger, also against a pull-up", () => {
  expect(new PartBench(new kit.HcSr04({ trig: 0, echo: 1 })).set(1, undefined)).toBe(0);
});
