/** For each driver, its chip's marks of failure, values beyond its range, and extreme values that are real. */
import type { Part } from "../../../boards/parts/circuit.ts";
import * as kit from "../../../host/exports/testing.ts";

/** The error that the gateway gets while the app gets nothing, or a part of the reading. An empty one stands for no reading. */
type Outcome = string | Readonly<Record<string, number | string | null>>;

export interface Row {
  /** The arguments of the driver's constructor. */
  readonly args: string;
  /** The call that gives a reading. The default is `measure()`. */
  readonly call?: string;
  readonly part: () => Part;
  /** Each case first gets a good reading, and then changes the part in these steps. The outcome is that of the last. */
  readonly cases: readonly (readonly [...changes: object[], outcome: Outcome])[];
}

/** These drive something, or count edges, so no chip can tell them of a failure. */
export const WITHOUT_READINGS: readonly string[] = [
  ...["Button", "PulseMeter", "RotaryEncoder"],
  ...["Hd44780", "Oled", "Relay", "Servo", "Ssd1306", "Stepper", "Ws2812"],
];

export const BUSES = `const bus = new I2c(16, 17), line = new Uart(8, 9, 9600), spi = new Spi(2, 3, 18, 19);`;
const I2C = { sda: 16, scl: 17 };
const LINE = { tx: 8, rx: 9 };
const SPI = { sck: 2, mosi: 3, miso: 18, cs: 19 };

/** This change cuts the power of the part. */
export const RESTART = {};
const DATA = "PART_DATA";
const RANGE = "SENSOR_RANGE";
const NOISE = [{ isNoisy: true }, DATA] as const;
const WEEKS_1024_MS = 1024 * 7 * 86_400_000;

function row<Chip extends Part>(
  args: string,
  part: () => Chip,
  cases: readonly (readonly [...changes: Partial<Chip>[], outcome: Outcome])[],
  call?: string,
): Row {
  return { args, part, cases, ...(call && { call }) };
}

/** Both ends of a range are readings, and what lies three degrees beyond them is none. */
function thermometer(lowest: number, highest: number): readonly (readonly [{ celsius: number }, Outcome])[] {
  return [
    [{ celsius: lowest }, { celsius: lowest }],
    [{ celsius: highest }, { celsius: highest }],
    [{ celsius: lowest - 3 }, RANGE],
    [{ celsius: highest + 2.5 }, RANGE],
  ];
}

const clone = { clone: "family-d", ignoresWrites: true } as const;

export const ROWS: Readonly<Record<string, Row>> = {
  Ads1115: row(
    "bus",
    () => new kit.Ads1115(I2C),
    [
      [{ a0: 4.2 }, RANGE],
      [{ a0: -4.2 }, RANGE],
      [{ a0: -0.2 }, { volts: -0.2 }],
    ],
    "measure(0)",
  ),
  Aht20: row("bus", () => new kit.Aht20(I2C), [
    NOISE,
    [{ measureMs: 1000 }, DATA],
    [{ celsius: -50 }, DATA],
    ...thermometer(-40, 85),
  ]),
  Bh1750: row("bus", () => new kit.Bh1750(I2C), [
    [{ lux: 100_000 }, RANGE],
    [{ lux: 54_600 }, { lux: 54_600 }],
    [{ lux: 0 }, { lux: 0 }],
  ]),
  Bl0942: row("line", () => new kit.Bl0942({ ...LINE, baud: 9600 }), [
    NOISE,
    [{ watts: 20_000 }, RANGE],
    [{ watts: -20_000 }, RANGE],
    [{ volts: 1100 }, RANGE],
    [{ watts: -6000 }, { watts: -6000 }],
  ]),
  Bme280: row("bus", () => new kit.Bme280(I2C), [
    [{ chipId: 0x58 }, "PART_WRONG"],
    ...thermometer(-40, 85),
    [{ pascals: 29_000 }, RANGE],
    [{ pascals: 111_000 }, RANGE],
    [{ pascals: 30_000, humidity: 0 }, { humidity: 0 }],
    [{ pascals: 110_000, humidity: 100 }, { humidity: 100 }],
  ]),
  Dht11: row("10", () => new kit.Dht11({ pin: 10 }), [NOISE, ...thermometer(-40, 80)]),
  Dht22: row("11", () => new kit.Dht22({ pin: 11 }), [
    NOISE,
    [{ celsius: 0, humidity: 0 }, DATA],
    [{ celsius: 0.1, humidity: 1 }, DATA],
    [{ celsius: 0, humidity: 30 }, { celsius: 0 }],
    [{ celsius: -40 }, { celsius: -40 }],
    [{ celsius: 125 }, { celsius: 125 }],
    [{ celsius: -43 }, RANGE],
    [{ celsius: 400 }, DATA],
  ]),
  Ds18b20: row("new OneWire(12)", () => new kit.Ds18b20({ pin: 12 }), [
    NOISE,
    [{ failsToConvert: true }, DATA],
    [{ hasWeakSupply: true }, DATA],
    ...thermometer(-55, 125),
    [{ celsius: 85 }, { celsius: 85 }],
    [{ ...clone, celsius: 24.9 }, { celsius: 25 }, { celsius: 25 }],
    [{ ...clone, celsius: 4 }, { hasWeakSupply: true }, DATA],
    [{ clone: "family-d", celsius: 24.9 }, { hasWeakSupply: true }, DATA],
  ]),
  Ds3231: row("bus", () => new kit.Ds3231(I2C), [[{ hasBattery: false }, RESTART, DATA]], "read()"),
  Gps: row(
    "secondUart(20, 21, 9600)",
    () => new kit.Gps({ rx: 21 }),
    [
      [{ satellites: 2 }, {}],
      [{ latitude: 91 }, {}],
      [{ latitude: -90 }, { latitude: -90 }],
      [{ startMs: Date.UTC(2026, 0) - WEEKS_1024_MS }, { error: DATA, timeMs: null, altitude: 46 }],
    ],
    "fix",
  ),
  HcSr04: row("6, 7", () => new kit.HcSr04({ trig: 6, echo: 7 }), [
    [{ centimeters: 600 }, RANGE],
    [{ centimeters: 1 }, RANGE],
    [{ centimeters: 400 }, { meters: 4 }],
  ]),
  Hx711: row("13, 14", () => new kit.Hx711({ dout: 13, sck: 14 }), [
    [{ counts: 1e8 }, RANGE],
    [{ counts: -1e8 }, RANGE],
    [{ counts: -8e6 }, { counts: -8e6 }],
  ]),
  Ina219: row("bus", () => new kit.Ina219(I2C), [
    [{ amperes: 4 }, RANGE],
    [{ amperes: -4 }, RANGE],
    [{ volts: 33 }, RANGE],
    [
      { volts: 28.8, amperes: -3 },
      { volts: 28.8, amperes: -3 },
    ],
  ]),
  Max31855: row('spi, { type: "J" }', () => new kit.Max31855({ sck: 2, miso: 18, cs: 19 }), [
    [{ fault: "open" }, RANGE],
    [{ fault: "short-to-ground" }, RANGE],
    [{ fault: "short-to-supply" }, RANGE],
    [{ celsius: 2200 }, RANGE],
    [{ celsius: -40, coldJunctionCelsius: -40 }, { celsius: -40 }],
  ]),
  Max31865: row("new Spi(2, 3, 18, 15, 1)", () => new kit.Max31865({ ...SPI, cs: 15 }), [
    [{ fault: "open" }, RANGE],
    [{ fault: "short" }, RANGE],
    [{ fault: "force-open" }, RANGE],
    [{ fault: "overvoltage" }, RANGE],
    ...thermometer(-200, 850),
  ]),
  Mcp23017: row("bus", () => new kit.Mcp23017(I2C), [[{ grounded: 0xffff }, { value: 0 }]], "readAll()"),
  MhZ19: row("line, { preheatMs: 0 }", () => new kit.MhZ19({ ...LINE, preheatMs: 0 }), [
    NOISE,
    [{ ppm: 0 }, DATA],
    [{ isStarting: true }, DATA],
    [{ rangePpm: 65_535, ppm: 65_535 }, RANGE],
    [{ ppm: 30_000 }, { ppm: 5000 }],
  ]),
  Modbus: row(
    "line, 1",
    () => Object.assign(new kit.ModbusDevice({ ...LINE, baud: 9600 }), { inputs: new Map([[0, 7]]) }),
    [NOISE, [{ inputs: new Map() }, "PART_REFUSED"], [{ delayMs: 5000 }, "PART_MISSING"]],
    "readInputs(0, 1).then((words) => words?.uint16(0))",
  ),
  // A shock beyond the range is clipped, because an alarm must see it.
  Mpu6050: row(
    "bus, { address: 0x69 }",
    () => new kit.Mpu6050({ ...I2C, address: 0x69 }),
    [
      [
        { x: 9, y: -9 },
        { x: 4, y: -4 },
      ],
    ],
    "start(10), sleep(400).then(() => motion)",
  ),
  Ntc: row("0", () => new kit.Ntc({ channel: 0 }), [
    [{ fault: "open" }, RANGE],
    [{ fault: "short" }, RANGE],
    [{ celsius: -50 }, RANGE],
    [{ celsius: 160 }, RANGE],
    [{ celsius: -40 }, { celsius: -40 }],
  ]),
  Pcf8574: row(
    "bus, 0x21",
    () => new kit.Pcf8574({ ...I2C, address: 0x21 }),
    [[{ grounded: 0xff }, { value: 0 }]],
    "readAll()",
  ),
  Pmsx003: row("line, { warmUpMs: 0 }", () => new kit.Pmsx003({ ...LINE, warmUpMs: 0 }), [
    NOISE,
    [{ errorCode: 1 }, DATA],
    [
      { pm1: 0, pm25: 3000 },
      { pm1: 0, pm25: 3000 },
    ],
  ]),
  Pzem004t: row("line", () => new kit.Pzem004t(LINE), [
    NOISE,
    [{ volts: 6553.5 }, RANGE],
    [{ watts: 50_000 }, RANGE],
    [{ volts: 400 }, { volts: 400 }],
  ]),
  // A garbled answer, as from two cards at once, counts as no card.
  Rc522: row(
    "spi",
    () => Object.assign(new kit.Rc522(SPI), { card: 0x1234_5678 }),
    [[{ isNoisy: true }, { uid: null }]],
    "read()",
  ),
  Scd4x: row("bus", () => new kit.Scd4x(I2C), [
    NOISE,
    [{ ppm: 0 }, DATA],
    [{ ppm: 40_001 }, RANGE],
    [{ ppm: 40_000 }, { ppm: 40_000 }],
    ...thermometer(-40, 125),
  ]),
  Sht3x: row("bus, 0x45", () => new kit.Sht3x({ ...I2C, address: 0x45 }), [NOISE, ...thermometer(-40, 125)]),
  Sht4x: row("bus", () => new kit.Sht4x(I2C), [
    NOISE,
    ...thermometer(-40, 125),
    [{ humidity: 104 }, { humidity: 100 }],
  ]),
};
