/** The types of parts that a wiring.yaml may name: their keys, and what scenarios and keys can turn. */
import { Ads1115 } from "../../../../boards/parts/ads1115.ts";
import { Aht20 } from "../../../../boards/parts/aht20.ts";
import { Bh1750 } from "../../../../boards/parts/bh1750.ts";
import { Bl0942 } from "../../../../boards/parts/bl0942.ts";
import { Bme280 } from "../../../../boards/parts/bme280.ts";
import { Button } from "../../../../boards/parts/button.ts";
import type { Part } from "../../../../boards/parts/circuit.ts";
import { Dht11 } from "../../../../boards/parts/dht11.ts";
import { Dht22 } from "../../../../boards/parts/dht22.ts";
import { Ds18b20 } from "../../../../boards/parts/ds18b20.ts";
import { Ds3231 } from "../../../../boards/parts/ds3231.ts";
import { Gps } from "../../../../boards/parts/gps.ts";
import { HcSr04 } from "../../../../boards/parts/hc-sr04.ts";
import { Hd44780 } from "../../../../boards/parts/hd44780.ts";
import { Hx711 } from "../../../../boards/parts/hx711.ts";
import { Ina219 } from "../../../../boards/parts/ina219.ts";
import { Jumpers } from "../../../../boards/parts/jumpers.ts";
import { Max31855 } from "../../../../boards/parts/max31855.ts";
import { Max31865 } from "../../../../boards/parts/max31865.ts";
import { Mcp23017 } from "../../../../boards/parts/mcp23017.ts";
import { MhZ19 } from "../../../../boards/parts/mh-z19.ts";
import { ModbusDevice } from "../../../../boards/parts/modbus-device.ts";
import { Mpu6050 } from "../../../../boards/parts/mpu6050.ts";
import { Ntc } from "../../../../boards/parts/ntc.ts";
import { Pcf8574 } from "../../../../boards/parts/pcf8574.ts";
import { Pmsx003 } from "../../../../boards/parts/pmsx003.ts";
import { PulseMeter } from "../../../../boards/parts/pulse-meter.ts";
import { Pzem004t } from "../../../../boards/parts/pzem004t.ts";
import { Rc522 } from "../../../../boards/parts/rc522.ts";
import { Relay } from "../../../../boards/parts/relay.ts";
import { RotaryEncoder } from "../../../../boards/parts/rotary-encoder.ts";
import { Rs485 } from "../../../../boards/parts/rs485.ts";
import { Scd4x } from "../../../../boards/parts/scd4x.ts";
import { SerialDevice } from "../../../../boards/parts/serial-device.ts";
import { Servo } from "../../../../boards/parts/servo.ts";
import { Sht3x } from "../../../../boards/parts/sht3x.ts";
import { Sht4x } from "../../../../boards/parts/sht4x.ts";
import { Ssd1306 } from "../../../../boards/parts/ssd1306.ts";
import { Stepper, Uln2003 } from "../../../../boards/parts/stepper.ts";
import { Ws2812 } from "../../../../boards/parts/ws2812.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { Range } from "./yaml-entry.ts";

export type OptionType = "pin" | Range | { readonly choices: readonly (string | number)[] };

export interface Control extends Range {
  /** What a key adds. */
  readonly step: number;
  readonly isSwitch?: boolean;
  get(part: Part): number;
  set(part: Part, value: number): void;
}

export interface PartType {
  /** Takes `needs` and `takes` as its options. */
  readonly Class: new (
    options: never,
  ) => Part;
  readonly needs: Readonly<Record<string, OptionType>>;
  readonly takes?: Readonly<Record<string, OptionType>>;
  /** Named as Wokwi names them, where it has the part. */
  readonly controls?: Readonly<Record<string, Control>>;
}

const whole = (low: number, high: number): Range => ({ low, high, isWhole: true });

export function dial(property: string, range: Range & { readonly step: number }): Control {
  return {
    ...range,
    get: (part) => Reflect.get(part, property),
    set: (part, value) => void Reflect.set(part, property, value),
  };
}

const temperature = (low: number, high: number) => dial("celsius", { low, high, unit: "°C", step: 0.5 });
const humidity = dial("humidity", { low: 0, high: 100, unit: "%", step: 1 });
const pressure = dial("pascals", { low: 30_000, high: 110_000, unit: "Pa", step: 100 });
const frequency = dial("hertz", { low: 0, high: 100_000, unit: "Hz", step: 1 });
const volts = (property: string, high: number) => dial(property, { low: 0, high, unit: "V", step: 0.1 });
const counter = (property: string, low: number, high: number) =>
  dial(property, { ...whole(low, high), step: 1 });
const acceleration = (axis: string) => dial(axis, { low: -16, high: 16, unit: "g", step: 0.1 });
const rotation = (axis: string) => dial(axis, { low: -2000, high: 2000, unit: "°/s", step: 10 });
const pressed: Control = {
  ...{ low: 0, high: 1, step: 1, isSwitch: true },
  get: (button: Button) => Number(button.isPressed),
  set: (button: Button, value) => {
    button.isPressed = value === 1;
  },
};

/** Two input registers of a Modbus device. */
export function floatControl(address: number): Control {
  return {
    ...{ low: -1e12, high: 1e12, step: 1 },
    get: ({ inputs }: ModbusDevice) => {
      const bits = ((inputs.get(address) ?? 0) << 16) | (inputs.get(address + 1) ?? 0);
      return new Float32Array(Int32Array.of(bits).buffer)[0] as number;
    },
    set: (device: ModbusDevice, value) => device.setFloat(address, value),
  };
}

const PIN = { pin: "pin" } as const;
const I2C = { sda: "pin", scl: "pin" } as const;
const SPI = { sck: "pin", mosi: "pin", miso: "pin", cs: "pin" } as const;
const SERIAL = { tx: "pin", rx: "pin" } as const;
const UART = { ...SERIAL, baud: whole(300, 1_000_000) } as const;
const FORMAT = { parity: { choices: ["none", "even", "odd"] }, stopBits: { choices: [1, 2] } };
const address = whole(0x08, 0x77);
const bounceMs = { low: 0, high: 1000 };
const ohms = { low: 1, high: 10_000_000 };
const warmUpMs = whole(0, 600_000);
const dust = (property: string) => dial(property, { low: 0, high: 1000, unit: "µg/m³", step: 5 });
const mains = (wattsMin: number, wattsMax: number) => ({
  voltage: dial("volts", { low: 0, high: 260, unit: "V", step: 1 }),
  power: dial("watts", { low: wattsMin, high: wattsMax, unit: "W", step: 50 }),
  powerFactor: dial("powerFactor", { low: 0.1, high: 1, step: 0.05 }),
  frequency: dial("hertz", { low: 45, high: 65, unit: "Hz", step: 0.1 }),
});

const TYPES = {
  ads1115: {
    Class: Ads1115,
    needs: I2C,
    takes: { address },
    controls: Object.fromEntries(["a0", "a1", "a2", "a3"].map((input) => [input, volts(input, 5)])),
  },
  aht20: { Class: Aht20, needs: I2C, controls: { temperature: temperature(-40, 85), humidity } },
  bh1750: {
    Class: Bh1750,
    needs: I2C,
    takes: { address },
    controls: { lux: dial("lux", { low: 0, high: 100_000, unit: "lx", step: 50 }) },
  },
  bl0942: {
    Class: Bl0942,
    needs: SERIAL,
    takes: {
      baud: { choices: [4800, 9600] },
      address: whole(0, 3),
      shuntOhms: { low: 0.0001, high: 1 },
      dividerRatio: { low: 1, high: 100_000 },
    },
    controls: mains(-7000, 7000),
  },
  bme280: {
    Class: Bme280,
    needs: I2C,
    takes: { address },
    controls: { temperature: temperature(-40, 85), humidity, pressure },
  },
  button: { Class: Button, needs: PIN, takes: { bounceMs }, controls: { pressed } },
  dht11: { Class: Dht11, needs: PIN, controls: { temperature: temperature(-20, 60), humidity } },
  dht22: { Class: Dht22, needs: PIN, controls: { temperature: temperature(-40, 80), humidity } },
  ds18b20: {
    Class: Ds18b20,
    needs: PIN,
    takes: { serial: whole(0, 2 ** 48 - 1), bits: whole(9, 12) },
    controls: { temperature: temperature(-55, 125) },
  },
  ds3231: { Class: Ds3231, needs: I2C, takes: { sqw: "pin" } },
  gps: {
    Class: Gps,
    needs: { rx: "pin" },
    takes: { baud: whole(4800, 115_200) },
    controls: {
      latitude: dial("latitude", { low: -90, high: 90, unit: "°", step: 0.001 }),
      longitude: dial("longitude", { low: -180, high: 180, unit: "°", step: 0.001 }),
      altitude: dial("altitude", { low: -500, high: 50_000, unit: "m", step: 1 }),
      speed: dial("speed", { low: 0, high: 500, unit: "m/s", step: 1 }),
      satellites: counter("satellites", 0, 24),
    },
  },
  "hc-sr04": {
    Class: HcSr04,
    needs: { trig: "pin", echo: "pin" },
    controls: { distance: dial("centimeters", { low: 2, high: 1000, unit: "cm", step: 5 }) },
  },
  hd44780: {
    Class: Hd44780,
    needs: I2C,
    takes: { address, columns: { choices: [8, 16, 20, 24, 40] }, rows: { choices: [1, 2, 4] } },
  },
  hx711: {
    Class: Hx711,
    needs: { dout: "pin", sck: "pin" },
    controls: { counts: dial("counts", { ...whole(-(2 ** 23), 2 ** 23 - 1), step: 1000 }) },
  },
  ina219: {
    Class: Ina219,
    needs: I2C,
    takes: { address, shuntOhms: { low: 0.0001, high: 1000 } },
    controls: {
      voltage: volts("volts", 26),
      current: dial("amperes", { low: -1000, high: 1000, unit: "A", step: 0.1 }),
    },
  },
  jumpers: { Class: Jumpers, needs: { first: "pin", second: "pin" }, takes: { third: "pin" } },
  max31855: {
    Class: Max31855,
    needs: { sck: "pin", miso: "pin", cs: "pin" },
    controls: { temperature: temperature(-200, 1350) },
  },
  max31865: {
    Class: Max31865,
    needs: SPI,
    takes: { nominalOhms: ohms, referenceOhms: ohms },
    controls: { temperature: temperature(-200, 850) },
  },
  mcp23017: {
    Class: Mcp23017,
    needs: I2C,
    takes: { address },
    controls: { grounded: counter("grounded", 0, 0xffff) },
  },
  "mh-z19": {
    Class: MhZ19,
    needs: SERIAL,
    takes: { preheatMs: warmUpMs },
    controls: { co2: dial("ppm", { low: 0, high: 5000, unit: "ppm", step: 50 }) },
  },
  modbus: { Class: ModbusDevice, needs: UART, takes: { ...FORMAT, unit: whole(1, 247), enable: "pin" } },
  mpu6050: {
    Class: Mpu6050,
    needs: I2C,
    takes: { address },
    controls: {
      accelX: acceleration("x"),
      accelY: acceleration("y"),
      accelZ: acceleration("z"),
      rotationX: rotation("gyroX"),
      rotationY: rotation("gyroY"),
      rotationZ: rotation("gyroZ"),
    },
  },
  ntc: {
    Class: Ntc,
    needs: { channel: whole(0, 9) },
    takes: {
      nominalOhms: ohms,
      beta: { low: 1000, high: 10_000 },
      seriesOhms: ohms,
      wiredTo: { choices: ["ground", "supply"] },
    },
    controls: { temperature: temperature(-55, 300) },
  },
  pcf8574: {
    Class: Pcf8574,
    needs: I2C,
    takes: { address, int: "pin" },
    controls: { grounded: counter("grounded", 0, 0xff) },
  },
  pmsx003: {
    Class: Pmsx003,
    needs: SERIAL,
    takes: { frameBytes: { choices: [24, 32, 40] }, warmUpMs },
    controls: { pm1: dust("pm1"), pm25: dust("pm25"), pm10: dust("pm10") },
  },
  "pulse-meter": {
    Class: PulseMeter,
    needs: PIN,
    takes: { pulseMs: { low: 0.001, high: 10_000 }, bounceMs },
    controls: { frequency },
  },
  pzem004t: {
    Class: Pzem004t,
    needs: SERIAL,
    takes: { address: whole(1, 247) },
    controls: { ...mains(0, 23_000), energy: dial("kwh", { low: 0, high: 9999, unit: "kWh", step: 1 }) },
  },
  rc522: {
    Class: Rc522,
    needs: SPI,
    controls: { card: counter("card", 0, 0xffff_ffff) },
  },
  relay: { Class: Relay, needs: PIN, takes: { on: { choices: ["low", "high"] } } },
  "rotary-encoder": {
    Class: RotaryEncoder,
    needs: { a: "pin", b: "pin" },
    controls: { position: counter("position", -100_000, 100_000) },
  },
  rs485: { Class: Rs485, needs: UART, takes: { enable: "pin" } },
  scd4x: {
    Class: Scd4x,
    needs: I2C,
    controls: {
      co2: dial("ppm", { low: 0, high: 40_000, unit: "ppm", step: 50 }),
      temperature: temperature(-10, 60),
      humidity,
    },
  },
  serial: { Class: SerialDevice, needs: UART, takes: FORMAT },
  servo: { Class: Servo, needs: PIN },
  sht3x: {
    Class: Sht3x,
    needs: I2C,
    takes: { address },
    controls: { temperature: temperature(-40, 125), humidity },
  },
  sht4x: {
    Class: Sht4x,
    needs: I2C,
    takes: { address },
    controls: { temperature: temperature(-40, 125), humidity },
  },
  ssd1306: {
    Class: Ssd1306,
    needs: I2C,
    takes: { address, height: { choices: [32, 64] }, controller: { choices: ["ssd1306", "sh1106"] } },
  },
  stepper: { Class: Stepper, needs: { step: "pin", dir: "pin" } },
  uln2003: { Class: Uln2003, needs: { in1: "pin", in2: "pin", in3: "pin", in4: "pin" } },
  ws2812: { Class: Ws2812, needs: { ...PIN, length: whole(1, LIMITS.STRIP_PIXELS_MAX) } },
} satisfies Record<string, PartType>;

export type PartTypeName = keyof typeof TYPES;
export const PART_TYPES: Readonly<Record<PartTypeName, PartType>> = TYPES;
