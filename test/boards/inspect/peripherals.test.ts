// @module-tag slow
/** What `tardi inspect` says about buses, storage and topics. Each row is the callback of one timer. */
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { inspect } from "../../../boards/toolchain/inspect/inspect.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const ROWS: readonly (readonly [statements: string, ...touches: string[]])[] = [
  ["lamp.write(i2c.readRegister(0x76, 1) > 3)", "drives pin 18", "uses I2C 0x76 on pins 2, 3"],
  ["spi.transfer(fromSpi, 2); fan.write(fromSpi[0] > 3)", "drives pin 19", "uses SPI on pins 6, 7, 10, 11"],
  ["uart.write(bytes, 2); uart.flush(); uart.read(bytes)", "uses UART on pins 8, 9"],
  ["wire.command(1, 0)", "uses 1-Wire on pin 15"],
  ["pulses.read(1000, bytes)", "uses pulses on pin 16"],
  ["pulses.writeStrip(bytes)", "drives LED strip on pin 16"],
  [
    "storage.setBytes(key, bytes, 2); storage.getBytes(key, bytes)",
    "stores the key-value storage",
    "uses the key-value storage",
  ],
  ["label.report(label.value)", "reads shadow label", "sends shadow label"],
  ['publish("apps/a", "b")', "sends MQTT messages"],
  ["setClock(1e12); holdUpdates(1)", "uses the clock", "uses the hold on updates"],
];

const path = appWriter()([
  "import { every, holdUpdates, I2c, OneWire, Output, publish, Pulses, setClock, shadowText, Spi, Storage,",
  "  subscribe, Text, Uart } from 'tardigrade/firmware';",
  "const bytes = new StaticArray<u8>(3), fromSpi = new StaticArray<u8>(2), key = new Text(4);",
  "const i2c = new I2c(2, 3), spi = new Spi(6, 7, 10, 11), uart = new Uart(8, 9, 9600), wire = new OneWire(15);",
  "const pulses = new Pulses(16), storage = new Storage(), label = shadowText('label', '');",
  "const lamp = new Output(18), fan = new Output(19), door = new Output(20);",
  "export function setup(): void {",
  "subscribe('apps/door', (_topic, payload) => { door.write(payload.length > 0); });",
  ...ROWS.map(([statements], at) => `every(${1000 * (at + 1)}, () => { ${statements}; });`),
  "}",
]);
const { entries, flows } = await inspect(await buildApp({ path, board: "virtual" }));

test.each(ROWS.map(([statements, ...touches], at) => [statements, touches, at + 1] as const))(
  "%s",
  (_statements, expected, seconds) => {
    const { touches = [] } = entries.find(({ name }) => name === `every ${seconds} s`) ?? {};
    expect(touches.map(({ verb, what }) => `${verb} ${what}`).sort()).toEqual(expected);
  },
);

test("what comes from a bus or a topic is followed to the pin that it switches", () => {
  expect(flows.filter(({ to }) => to.startsWith("pin"))).toEqual([
    { from: ["I2C 0x76 on pins 2, 3"], to: "pin 18" },
    { from: ["SPI on pins 6, 7, 10, 11"], to: "pin 19" },
    { from: ["MQTT topics"], to: "pin 20" },
  ]);
});
