/** One case for each driver of `tardigrade/app`: its part, and what the app or the part must then show. */
import { expect } from "vitest";
import * as kit from "../../host/exports/testing.ts";

export const PIN_NAMES = ["sda", "scl", "sck", "mosi", "miso", "cs", "tx", "rx", "a", "b", "pwm"] as const;
export type Pins = Readonly<Record<(typeof PIN_NAMES)[number], number>>;

/** This is source of the app. `made` follows `const it = new`, and the test gets the value of `step`. */
export interface Script {
  readonly made: string;
  readonly step: string;
}

export interface PortCase extends Script {
  make(pins: Pins): kit.Part;
  /** The part gets these once it is wired. */
  readonly values?: object;
  /** Returns what the part shows, if that is judged in place of the step's value. */
  show?(part: kit.Part): unknown;
  readonly expected: unknown;
  /** The error of a sensor that is unplugged. */
  readonly missing?: string;
}

type Make = PortCase["make"];

function sensor(
  made: string,
  make: Make,
  values: Record<string, number>,
  missing = "PART_MISSING",
): PortCase {
  const near = Object.entries(values).map(([key, value]) => [key, expect.closeTo(value, 0.5)]);
  return {
    made,
    step: "it.measure()",
    make,
    values,
    expected: expect.objectContaining(Object.fromEntries(near)),
    missing,
  };
}
function input(made: string, step: string, make: Make, values: object, expected: unknown): PortCase {
  return { made, step, make, values, expected };
}
function output<One extends kit.Part>(
  made: string,
  step: string,
  make: (pins: Pins) => One,
  show: (part: One) => unknown,
  expected: unknown,
): PortCase {
  return { made, step, make, show, expected };
}

const i2c = ({ sda, scl }: Pins) => ({ sda, scl });
const spi = ({ sck, mosi, miso, cs }: Pins) => ({ sck, mosi, miso, cs });
export const line = ({ tx, rx }: Pins) => ({ tx, rx });
const firstRow = (part: kit.Ssd1306) => kit.displayText(part)[0];
const CLIMATE = { celsius: -8, humidity: 41 };

function fullModbusDevice(pins: Pins): kit.Part {
  const part = new kit.ModbusDevice({ ...line(pins), baud: 9600, parity: "even", enable: pins.b });
  for (let at = 0; at < 125; at += 1) part.holdings.set(at, at);
  return part;
}

export const DUST = sensor(
  "Pmsx003(uart(9600), { warmUpMs: 0 })",
  (pins) => new kit.Pmsx003({ ...line(pins), warmUpMs: 0 }),
  { pm25: 300 },
);
export const THERMISTOR = sensor(
  "Ntc(0)",
  () => new kit.Ntc({ channel: 0 }),
  { celsius: 25 },
  "SENSOR_RANGE",
);

/** These need the port's `read_pulses` or `write_strip`. */
export const PULSE_CASES: readonly PortCase[] = [
  sensor("Dht11(pin.a)", ({ a }) => new kit.Dht11({ pin: a }), CLIMATE),
  sensor("Dht22(pin.a)", ({ a }) => new kit.Dht22({ pin: a }), CLIMATE),
  output(
    "Ws2812(pin.a, 2); it.fill(0x123456)",
    "it.show()",
    ({ a }) => new kit.Ws2812({ pin: a, length: 2 }),
    ({ colors }) => [...colors],
    [0x123456, 0x123456],
  ),
];

export const CASES: readonly PortCase[] = [
  input("Ads1115(i2c())", "it.measure(1)", (pins) => new kit.Ads1115(i2c(pins)), { a1: 2 }, { volts: 2 }),
  sensor("Aht20(i2c())", (pins) => new kit.Aht20(i2c(pins)), CLIMATE),
  sensor("Bh1750(i2c())", (pins) => new kit.Bh1750(i2c(pins)), { lux: 300 }),
  sensor("Bme280(i2c())", (pins) => new kit.Bme280(i2c(pins)), CLIMATE),
  sensor("Ina219(i2c())", (pins) => new kit.Ina219(i2c(pins)), { volts: 12, amperes: 2 }),
  sensor("Scd4x(i2c())", (pins) => new kit.Scd4x(i2c(pins)), { ppm: 900 }),
  sensor("Sht3x(i2c())", (pins) => new kit.Sht3x(i2c(pins)), CLIMATE),
  sensor("Sht4x(i2c())", (pins) => new kit.Sht4x(i2c(pins)), CLIMATE),
  input("Ds3231(i2c())", "it.write(18e11) ? it.read() : 0", (pins) => new kit.Ds3231(i2c(pins)), {}, 18e11),
  input(
    "Mcp23017(i2c())",
    "[it.release(3), it.read(3)]",
    (pins) => new kit.Mcp23017(i2c(pins)),
    { grounded: 8 },
    [true, "low"],
  ),
  input("Pcf8574(i2c())", "[it.read(2), it.read(3)]", (pins) => new kit.Pcf8574(i2c(pins)), { grounded: 8 }, [
    "high",
    "low",
  ]),
  input(
    "Mpu6050(i2c()); it.onSample((motion) => { seen = motion?.z; }); it.start(4)",
    "seen",
    (pins) => new kit.Mpu6050(i2c(pins)),
    {},
    1,
  ),
  output(
    "Hd44780(i2c())",
    'it.print(0, "21 C")',
    (pins) => new kit.Hd44780(i2c(pins)),
    ({ lines }) => lines[0],
    "21 C",
  ),
  output("Ssd1306(i2c())", 'it.print(0, "21 C")', (pins) => new kit.Ssd1306(i2c(pins)), firstRow, "21 C"),
  output(
    'Oled(i2c()); it.text(0, 0, "Hi")',
    "it.show()",
    (pins) => new kit.Ssd1306(i2c(pins)),
    firstRow,
    "Hi",
  ),

  sensor("Max31855(spi(0))", ({ sck, miso, cs }) => new kit.Max31855({ sck, miso, cs }), { celsius: 250 }),
  sensor("Max31865(spi(3))", (pins) => new kit.Max31865(spi(pins)), { celsius: -50 }),
  input(
    "Rc522(spi(0))",
    "it.read()",
    (pins) => new kit.Rc522(spi(pins)),
    { card: 0x1234_5678 },
    { uid: "12345678" },
  ),

  sensor("Bl0942(uart(4800))", (pins) => new kit.Bl0942(line(pins)), { volts: 240, watts: 1200 }),
  sensor("MhZ19(uart(9600), { preheatMs: 0 })", (pins) => new kit.MhZ19({ ...line(pins), preheatMs: 0 }), {
    ppm: 1234,
  }),
  DUST,
  sensor("Pzem004t(uart(9600))", (pins) => new kit.Pzem004t(line(pins)), { volts: 220, watts: 1760 }),
  input("Gps(uart(9600))", "it.fix?.latitude", ({ rx }) => new kit.Gps({ rx }), { latitude: -33.5 }, -33.5),
  // The longest answer has 255 bytes, and must not be cut where a port's interrupt waits for more.
  input(
    "Modbus(uart(9600, UART_8E1), 1, { enablePin: pin.b })",
    "(await it.readHoldings(0, 125))?.uint16(124)",
    fullModbusDevice,
    {},
    124,
  ),

  sensor("Ds18b20(new OneWire(pin.a))", ({ a }) => new kit.Ds18b20({ pin: a }), { celsius: -9 }),
  {
    ...sensor("HcSr04(pin.a, pin.b)", ({ a, b }) => new kit.HcSr04({ trig: a, echo: b }), { meters: 2 }),
    values: { centimeters: 200 },
  },
  sensor("Hx711(pin.a, pin.b)", ({ a, b }) => new kit.Hx711({ dout: a, sck: b }), { counts: -77 }),
  input("Button(pin.a)", "it.isPressed", ({ a }) => new kit.Button({ pin: a }), { isPressed: true }, true),
  input(
    "PulseMeter(pin.a)",
    "it.hertz",
    ({ a }) => new kit.PulseMeter({ pin: a }),
    { hertz: 10 },
    expect.closeTo(10, 1),
  ),
  input(
    "RotaryEncoder(pin.a, pin.b)",
    "it.position",
    ({ a, b }) => new kit.RotaryEncoder({ a, b }),
    { position: -3 },
    -3,
  ),
  output(
    "Servo(pin.pwm)",
    "it.write(45)",
    ({ pwm }) => new kit.Servo({ pin: pwm }),
    ({ degrees }) => degrees,
    expect.closeTo(45, 0),
  ),
  output(
    "Stepper(pin.a, pin.b)",
    "it.moveTo(20, { speed: 500 })",
    ({ a, b }) => new kit.Stepper({ step: a, dir: b }),
    ({ position }) => position,
    20,
  ),
  output(
    'Output(pin.a, { offLevel: "high" })',
    "it.write(true)",
    ({ a }) => new kit.Relay({ pin: a }),
    ({ isOn }) => isOn,
    true,
  ),
  THERMISTOR,
];
