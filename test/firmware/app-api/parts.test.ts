// @module-tag slow
// @module-tag checked
/** A measurement gives its values, or undefined and an error record. */

import { writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { apiAppWriter } from "../../support/typescript/app-api.ts";
import { collectingDraft } from "../../support/typescript/drafts.ts";

const SENSORS = [
  ["Ads1115(bus)", "ads1115, sda: 16, scl: 17, a1: 2", { volts: 2 }],
  ["Bh1750(bus)", "bh1750, sda: 16, scl: 17, lux: 300", { lux: 300 }],
  [
    "Bme280(bus)",
    "bme280, sda: 16, scl: 17, temperature: 7, humidity: 40",
    { celsius: 7, humidity: 40, pascals: expect.closeTo(101_325, -1) },
  ],
  ["Dht22(2)", "dht22, pin: 2, temperature: 8, humidity: 41", { celsius: 8, humidity: 41 }],
  ["Ds18b20(new OneWire(3))", "ds18b20, pin: 3, temperature: -9", { celsius: -9 }],
  ["HcSr04(6, 7)", "hc-sr04, trig: 6, echo: 7", { meters: 1 }],
  ["Hx711(8, 9)", "hx711, dout: 8, sck: 9, counts: -77", { counts: -77 }],
  ["Ina219(bus)", "ina219, sda: 16, scl: 17, voltage: 12, current: 2", { volts: 12, amperes: 2 }],
  [
    "Scd4x(bus)",
    "scd4x, sda: 16, scl: 17, co2: 900, temperature: 10, humidity: 42",
    { ppm: 900, celsius: 10, humidity: 42 },
  ],
  ["Sht4x(bus)", "sht4x, sda: 16, scl: 17, temperature: 11, humidity: 43", { celsius: 11, humidity: 43 }],
] as const;

const path = apiAppWriter()(`
const bus = new I2c(16, 17);
${SENSORS.map(([made], at) => `const s${at} = new ${made};`).join("\n")}
const own = new I2cPart("own", bus, 0x76);
const analog = new Analog(1);
const total = stored("total", 5);
const identify = (wanted: number) => own.attempt(async () => {
  own.write([0xd0]);
  await sleep(5);
  if (own.read(1).getUint8(0) !== wanted) throw new PartError("PART_WRONG");
  return own.writeRead([0xd0], 1).getUint8(0);
});
export function setup() {
  command("all", {}, async () => {
    ${SENSORS.map((_, at) => `console.log(JSON.stringify((await s${at}.measure(${at === 0 ? 1 : ""})) ?? null));`).join("\n")}
    await sleep(100);
  });
  command("overlap", {}, async () => {
    const results = await Promise.all([s9.measure(), s9.measure(), identify(0x60), identify(0x60)]);
    console.log(results.map((result) => typeof result).join());
    const volts = await Promise.all([0, 1, 0, 1, 0, 1, 0, 1, 0].map((channel) => s0.measure(channel === 1 ? 1 : 0)));
    console.log(volts.map((one) => one && Math.round(one.volts)).join());
    console.log((await Promise.all(volts.map(() => identify(0x60)))).map((one) => (one ? 1 : 0)).join(""));
  });
  command("lose", {}, () => {
    event("freezer-temperature-too-high", { severity: "critical" });
    total.add(2);
    total.add(0 / 0);
    return total.value;
  });
  command("identify", { id: { type: "number", min: 0, max: 255 } }, ({ id }) => identify(id));
  command("analog", {}, () => event("level", { value: analog.measure(-10, 10), severity: "warning" }));
}`);
const wiring = SENSORS.map(([, part], at) => `  s${at}: { type: ${part} }`);
writeFileSync(path.replace("app.ts", "wiring.yaml"), ["parts:", ...wiring].join("\n"));
const app = await collectingDraft(path);

test("each sensor gives its values, and undefined once it is unplugged", async () => {
  const { board, parts, gateway } = await app.start();
  const rounded = (_: string, value: unknown) => (typeof value === "number" ? Math.round(value) : value);
  const measure = async () => {
    await gateway.command("all", {}, { timeoutMs: 30_000 });
    return gateway
      .logs()
      .slice(-SENSORS.length)
      .map((line) => JSON.parse(line, rounded));
  };
  await measure();
  expect(await measure()).toEqual(SENSORS.map(([, , values]) => values));
  for (const name of Object.keys(parts)) board.unplug(name);
  expect(await measure()).toEqual(SENSORS.map(() => null));
  expect(gateway.errors()).toHaveLength(SENSORS.length);
});

test("overlapping measurements take turns, and only a ninth open one is refused", async () => {
  const { clock, gateway } = await app.start();
  await gateway.command("overlap");
  await clock.advance("1s");
  expect(gateway.logs()).toEqual(["object,object,number,number", "0,2,0,2,0,2,0,2,", "111111110"]);
  expect(gateway.errors()).toEqual(["PART_BUSY", "PART_BUSY"]);
});

test("a refused event and NaN for a total are reported, and the total stays", async () => {
  const { clock, gateway } = await app.start();
  expect(await gateway.command("lose")).toBe(7);
  await clock.advance("1s");
  expect(gateway.errors()).toEqual(["ARGUMENT", "ARGUMENT"]);
});

test("your own driver ends at its first error, which is reported once, and then recovers", async () => {
  const { board, clock, gateway } = await app.start();
  expect(await gateway.command("identify", { id: 0x58 })).toBeUndefined();
  const plugIn = board.unplug("s2");
  for (const _ of [1, 2]) {
    expect(await gateway.command("identify", { id: 0x60 })).toBeUndefined();
    await clock.advance("2m");
  }
  plugIn();
  await clock.advance("1s");
  expect(await gateway.command("identify", { id: 0x60 })).toBe(0x60);
  expect(gateway.errors()).toEqual(["PART_WRONG", "PART_MISSING"]);
});

test("an analog input is scaled, and an event carries its value and severity", async () => {
  const { board, clock, gateway } = await app.start();
  board.setAnalog(1, 0.75);
  await gateway.command("analog");
  await clock.advance("1s");
  expect(gateway.records.at(-1)).toMatchObject({
    name: "level",
    severity: "warning",
    value: expect.closeTo(5, 1),
  });
});
