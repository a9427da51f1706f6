/** The values that a wiring may give each part. The ranges of the sensors are those of their data sheets. */

import { join } from "node:path";
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";
import { Panel } from "../../../../../host/simulation/tools/firmware/panel.ts";
import { assemble } from "../../../../../host/simulation/tools/firmware/wiring.ts";
import { wiringBeside } from "../../../../../host/simulation/tools/firmware/wiring-file.ts";
import { folderWith } from "../../../../support/folder-with.ts";

const I2C = "sda: 4, scl: 5";
const SERIAL = "tx: 0, rx: 1";
const SPI = "sck: 2, miso: 4, cs: 5";
const wiringOf = (keys: string) =>
  wiringBeside(join(folderWith({ "wiring.yaml": `parts: { p: { type: ${keys} } }` }), "app.ts"));

test.each<[string, Record<string, readonly [low: number, high: number, step?: number]>]>([
  [`ads1115, ${I2C}`, { address: [8, 119], a3: [0, 5, 0.1] }],
  [`aht20, ${I2C}`, { temperature: [-40, 85, 0.5], humidity: [0, 100, 1] }],
  [`bh1750, ${I2C}`, { lux: [0, 100_000, 50] }],
  [
    `bl0942, ${SERIAL}`,
    {
      address: [0, 3],
      shuntOhms: [0.0001, 1],
      dividerRatio: [1, 100_000],
      power: [-7000, 7000, 50],
      voltage: [0, 260, 1],
      powerFactor: [0.1, 1, 0.05],
      frequency: [45, 65, 0.1],
    },
  ],
  [`bme280, ${I2C}`, { temperature: [-40, 85], pressure: [30_000, 110_000, 100] }],
  ["button, pin: 2", { bounceMs: [0, 1000] }],
  ["dht11, pin: 2", { temperature: [-20, 60] }],
  ["dht22, pin: 2", { temperature: [-40, 80] }],
  ["ds18b20, pin: 2", { temperature: [-55, 125], bits: [9, 12], serial: [0, 0xffff_ffff_ffff] }],
  [
    "gps, rx: 1",
    {
      baud: [4800, 115_200],
      latitude: [-90, 90, 0.001],
      longitude: [-180, 180, 0.001],
      altitude: [-500, 50_000, 1],
      speed: [0, 500, 1],
      satellites: [0, 24, 1],
    },
  ],
  ["hc-sr04, trig: 2, echo: 3", { distance: [2, 1000, 5] }],
  ["hx711, dout: 2, sck: 3", { counts: [-8_388_608, 8_388_607, 1000] }],
  [`ina219, ${I2C}`, { shuntOhms: [0.0001, 1000], voltage: [0, 26], current: [-1000, 1000, 0.1] }],
  [`max31855, ${SPI}`, { temperature: [-200, 1350] }],
  [`max31865, mosi: 3, ${SPI}`, { temperature: [-200, 850], nominalOhms: [1, 10_000_000] }],
  [`mcp23017, ${I2C}`, { grounded: [0, 65_535] }],
  [`mh-z19, ${SERIAL}`, { co2: [0, 5000, 50], preheatMs: [0, 600_000] }],
  [`modbus, baud: 9600, ${SERIAL}`, { unit: [1, 247] }],
  [`mpu6050, ${I2C}`, { accelX: [-16, 16, 0.1], rotationZ: [-2000, 2000, 10] }],
  ["ntc, channel: 0", { beta: [1000, 10_000], temperature: [-55, 300] }],
  ["ntc", { channel: [0, 9] }],
  [`pcf8574, ${I2C}`, { grounded: [0, 255] }],
  [`pmsx003, ${SERIAL}`, { pm25: [0, 1000, 5] }],
  ["pulse-meter, pin: 2", { pulseMs: [0.001, 10_000], frequency: [0, 100_000, 1] }],
  [`pzem004t, ${SERIAL}`, { address: [1, 247], power: [0, 23_000], energy: [0, 9999, 1] }],
  [`rc522, mosi: 3, ${SPI}`, { card: [0, 0xffff_ffff] }],
  ["rotary-encoder, a: 2, b: 3", { position: [-100_000, 100_000] }],
  [`scd4x, ${I2C}`, { co2: [0, 40_000, 50], temperature: [-10, 60] }],
  [`serial, ${SERIAL}`, { baud: [300, 1_000_000] }],
  [`sht3x, ${I2C}`, { temperature: [-40, 125] }],
  [`sht4x, ${I2C}`, { temperature: [-40, 125] }],
])("%s refuses a value beyond its range, and a key turns it up by one step", (part, ranges) => {
  for (const [name, [low, high, step]] of Object.entries(ranges)) {
    expect(() => wiringOf(`${part}, ${name}: ${high + 1}`)).toThrow(
      new RegExp(`number from ${low} to ${high}[ ,]`),
    );
    if (step === undefined) continue;
    const wiring = wiringOf(`${part}, ${name}: ${low}`);
    const panel = new Panel(wiring, [assemble(wiring).parts], new SimulatedClock());
    const row = panel.lines().findIndex((line) => line.includes(`p ${name} `));
    for (const key of [...Array(row).fill("down"), "right"]) panel.key(key);
    expect(Number(panel.lines()[row]?.split(/ +/)[3])).toBeCloseTo(low + step, 4);
  }
});

test.each([
  [`bl0942, ${SERIAL}, baud`, "4800, 9600"],
  [`hd44780, ${I2C}, columns`, "8, 16, 20, 24, 40"],
  [`hd44780, ${I2C}, rows`, "1, 2, 4"],
  [`pmsx003, ${SERIAL}, frameBytes`, "24, 32, 40"],
  [`serial, ${SERIAL}, baud: 9600, stopBits`, "1, 2"],
  [`ssd1306, ${I2C}, height`, "32, 64"],
])("%s is one of %s", (key, choices) =>
  expect(() => wiringOf(`${key}: 7`)).toThrow(`write one of ${choices}.`),
);

test("a Modbus device's floats are controls, and an address is a whole number", () => {
  const wiring = wiringOf(
    `modbus, baud: 9600, ${SERIAL}, note: meter, floats: { a: { address: 0, value: -230.1 }, b: { address: 4 } }`,
  );
  expect(wiring).toMatchObject([{ note: "meter", floats: { a: 0, b: 4 } }]);
  expect(new Panel(wiring, [assemble(wiring).parts], new SimulatedClock()).lines().slice(0, 2)).toEqual([
    "> p a  -230.1 ",
    "  p b  0 ",
  ]);
  expect(() => wiringOf(`bme280, ${I2C}, address: 8.5`)).toThrow("a whole number");
});
