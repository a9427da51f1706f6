/** Johnny-Five's drivers, which were written for real parts, work with the simulated ones. */
import { EventEmitter } from "node:events";
import { createRequire } from "node:module";
import { expect, onTestFinished, test, vi } from "vitest";
import * as kit from "../../../host/exports/testing.ts";
import { I2C, PartBench } from "../../support/boards/part-bench.ts";

const five = createRequire(import.meta.url)("johnny-five");
/** Johnny-Five counts on the time that a message takes on Firmata's serial line. */
const MESSAGE_US = 1500;
const SAMPLE_MS = 20;

type Bytes = number | readonly number[];

function firmataOn(bench: PartBench): EventEmitter {
  const write = (address: number, ...bytes: readonly Bytes[]): void => {
    bench.wait(MESSAGE_US);
    expect(
      bench.write(
        address,
        bytes.flat().map((byte) => byte & 0xff),
      ),
    ).toBe(true);
  };
  const read = (address: number, ...rest: readonly unknown[]): void => {
    if (rest.length === 3) write(address, rest[0] as number);
    (rest.at(-1) as (bytes: unknown) => void)(bench.read(address, rest.at(-2) as number));
  };
  return Object.assign(new EventEmitter(), {
    name: "bench",
    isReady: true,
    HIGH: 1,
    LOW: 0,
    MODES: { INPUT: 0, OUTPUT: 1, ANALOG: 2, PWM: 3, SERVO: 4 },
    pins: [{ supportedModes: [0, 2], analogChannel: 0 }],
    analogPins: [0],
    pinMode: () => {},
    analogRead: (channel: number, done: (counts: number) => void) =>
      setInterval(() => done(Math.round(1023 * Number(bench.circuit.analogAt(channel)))), SAMPLE_MS),
    i2cConfig: () => {},
    i2cWrite: write,
    i2cWriteReg: write,
    i2cReadOnce: (...given: Parameters<typeof read>) => setTimeout(() => read(...given), 2),
    i2cRead: (...given: Parameters<typeof read>) => setInterval(() => read(...given), SAMPLE_MS),
  });
}

function connect(part: kit.Part, className: string, options: object) {
  vi.useFakeTimers({ toFake: ["Date", "setTimeout", "clearTimeout", "setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const bench = new PartBench(part);
  setInterval(() => bench.wait(2000), 2);
  const board = new five.Board({ io: firmataOn(bench), repl: false, debug: false, sigint: false });
  board.pins = new five.Board.Pins(board);
  return new five[className]({ board, ...options });
}

/** Johnny-Five ignores a BME280's first second. */
const settle = () => vi.advanceTimersByTimeAsync(1200);
const near = (value: number) => expect.closeTo(value, 1);

test("it follows a BH1750 in continuous mode", async () => {
  const part = new kit.Bh1750(I2C);
  const light = connect(part, "Light", { controller: "BH1750" });
  for (const lux of [300, 12_345]) {
    part.lux = lux;
    await settle();
    expect(light.lux).toBe(lux);
  }
});

test.each([
  ["SHT31D", kit.Sht3x],
  ["BME280", kit.Bme280],
])("it reads the temperature and humidity of the %s", async (controller, Class) => {
  const address = controller === "BME280" ? 0x76 : 0x44;
  const part = Object.assign(new Class({ ...I2C, address }), { celsius: 31, humidity: 64 });
  const { thermometer, hygrometer } = connect(part, "Multi", { controller, address });
  await settle();
  expect([thermometer.celsius, hygrometer.relativeHumidity]).toEqual([near(31), near(64)]);
});

test("it reads an MPU-6050", async () => {
  const part = Object.assign(new kit.Mpu6050(I2C), { x: 0.5, y: -0.25 });
  const motion = connect(part, "Accelerometer", { controller: "MPU6050" });
  await settle();
  expect([motion.x, motion.y, motion.z]).toEqual([0.5, -0.25, 1].map(near));
});

test("it reads an ADS1115", async () => {
  const adc = connect(Object.assign(new kit.Ads1115(I2C), { a1: 3.072 }), "Expander", {
    controller: "ADS1115",
  });
  const heard = vi.fn();
  adc.analogRead(1, heard);
  await settle();
  expect(heard).toHaveBeenLastCalledWith(16_384);
});

test("it reads a thermistor as Grove's module wires it", async () => {
  const part = new kit.Ntc({ channel: 0, beta: 3975, wiredTo: "supply" });
  const thermometer = connect(part, "Thermometer", { controller: "GROVE", pin: 0 });
  for (const celsius of [-10, 70]) {
    part.celsius = celsius;
    await settle();
    expect(thermometer.celsius).toBeCloseTo(celsius, 0);
  }
});

test.each([
  ["PCF8574", kit.Pcf8574],
  ["MCP23017", kit.Mcp23017],
])("it switches an output of the %s", (controller, Class) => {
  const part = new Class(I2C);
  const expander = connect(part, "Expander", { controller });
  expander.pinMode(3, expander.MODES.OUTPUT);
  for (const level of [1, 0]) {
    expander.digitalWrite(3, level);
    expect((("levels" in part ? part.levels : part.outputs) >> 3) & 1).toBe(level);
  }
});

test("it writes on the rows of an HD44780", () => {
  const part = new kit.Hd44780({ ...I2C, columns: 20, rows: 4 });
  const lcd = connect(part, "LCD", { controller: "PCF8574", cols: 20, rows: 4 });
  lcd.useChar("heart");
  lcd.clear().print("top").cursor(2, 1).print("third").cursor(3, 0).print(":heart:");
  expect([part.lines, part.isLit]).toEqual([["top", "", " third", "▒"], true]);
  lcd.command(0x18);
  expect(part.lines[0]).toBe("op");
});
