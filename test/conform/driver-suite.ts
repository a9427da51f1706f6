/**
 * Each driver opposite its part: the data sheets' examples, and a code and one error record for each fault.
 */
import { describe, expect, test } from "vitest";
import { Ads1115 } from "../../boards/parts/ads1115.ts";
import { Bh1750 } from "../../boards/parts/bh1750.ts";
import { BME280_TRIM, Bme280 } from "../../boards/parts/bme280.ts";
import { Button } from "../../boards/parts/button.ts";
import { Dht22 } from "../../boards/parts/dht22.ts";
import { Ds18b20 } from "../../boards/parts/ds18b20.ts";
import { Ina219 } from "../../boards/parts/ina219.ts";
import { ModbusDevice } from "../../boards/parts/modbus-device.ts";
import { PulseMeter } from "../../boards/parts/pulse-meter.ts";
import { Relay } from "../../boards/parts/relay.ts";
import { Scd4x } from "../../boards/parts/scd4x.ts";
import { Servo } from "../../boards/parts/servo.ts";
import { Sht4x } from "../../boards/parts/sht4x.ts";
import { Ssd1306 } from "../../boards/parts/ssd1306.ts";
import { Ws2812 } from "../../boards/parts/ws2812.ts";
import type { BoardSuite } from "./board-suite.ts";
import { failed, I2C, peripheralsRig, UART } from "./peripherals-rig.ts";

const within = (value: number, distance: number) => expect.closeTo(value, -Math.log10(2 * distance));

export function driverSuite(suite: BoardSuite): void {
  describe(`${suite.name}: drivers`, () => {
    test.each([
      BME280_TRIM,
      { ...BME280_TRIM, T1: 33_000, T3: 50, P4: 8000, P5: -120, H3: 9, H5: -40, H6: -20 },
    ])("BME280, trim %#: the corners of its ranges", async (trim) => {
      const part = new Bme280({ ...I2C, trim });
      const { outcome } = await peripheralsRig(suite, part);
      const corners = [
        [25.08, 45, 100_653],
        [-40, 0, 110_000],
        [85, 100, 30_000],
        [-40, 100, 30_000],
        [85, 0, 110_000],
      ] as const;
      for (const [celsius, humidity, pascals] of corners) {
        Object.assign(part, { celsius, humidity, pascals });
        // The sheet's arithmetic of 32 bits is some pascals off; the part is good to 100.
        expect(await outcome("bme280")).toEqual([
          0,
          within(celsius, 0.011),
          within(humidity, 0.03),
          within(pascals, 7),
        ]);
      }
    });

    test("SHT4x, DS18B20 (table 1 of its sheet) and DHT22 (its manual's examples)", async () => {
      const [sht, probe, dht] = [new Sht4x(I2C), new Ds18b20({ pin: 15 }), new Dht22({ pin: 16 })];
      const { outcome, call, lines } = await peripheralsRig(suite, sht, probe, dht);
      Object.assign(dht, { celsius: 26.9, humidity: 65.8 });
      expect([await call("dht22"), await call("dht22")]).toEqual([0, failed("PART_BUSY")]);
      await lines(1);
      dht.celsius = -10.1;
      expect([await outcome("dht22"), await outcome("dht22")]).toEqual([
        [0, 26.9, 65.8, 0],
        [0, -10.1, 65.8, 0],
      ]);
      // -10 °C in twelve bits.
      dht.celsius = 0xf9c / 10;
      await outcome("dht22");
      expect(await outcome("dht22")).toEqual([failed("PART_DATA"), Number.NaN, Number.NaN, 0]);
      for (const [celsius, humidity, told] of [
        [-40, 33.3, 33.3],
        [125, 110, 100],
        [0, -3, 0],
      ] as const) {
        Object.assign(sht, { celsius, humidity });
        expect(await outcome("sht4x")).toEqual([0, within(celsius, 0.002), told, 0]);
      }
      for (const celsius of [125, 85, 25.0625, 0, -0.5, -25.0625, -55]) {
        probe.celsius = celsius;
        expect(await outcome("ds18b20")).toEqual([0, celsius, 0, 0]);
      }
    });

    test.each([
      ["bme280", () => new Bme280(I2C), { chipId: 0x58 }, "PART_WRONG"],
      ["sht4x", () => new Sht4x(I2C), { isNoisy: true }, "PART_DATA"],
      ["ds18b20", () => new Ds18b20({ pin: 15, bits: 9 }), { isNoisy: true }, "PART_DATA"],
      ["scd4x", () => new Scd4x(I2C), { isNoisy: true }, "PART_DATA"],
      ["ina219", () => Object.assign(new Ina219(I2C), { volts: 20 }), { amperes: -3.3 }, "SENSOR_RANGE"],
      ["dht22", () => new Dht22({ pin: 16 }), { isNoisy: true }, "PART_DATA"],
    ] as const)(
      "%s: a missing part and a wrong answer give a code, NaN and one record each",
      async (name, make, fault, code) => {
        const part = make();
        const { rig, outcome, errors, circuit } = await peripheralsRig(suite, part);
        const twice = async (status: number, celsius: unknown) => {
          for (const _ of [1, 2]) expect((await outcome(name)).slice(0, 2)).toEqual([status, celsius]);
        };
        const plugIn = circuit.unplug(part);
        await twice(failed("PART_MISSING"), Number.NaN);
        plugIn();
        await rig.run(30);
        await twice(0, within(20, 0.01));
        Object.assign(part, fault);
        await twice(failed(code), Number.NaN);
        expect([errors(name), errors("system")]).toEqual([[failed("PART_MISSING"), failed(code)], []]);
      },
    );

    test("ADS1115, BH1750, INA219 and SCD4x on one bus; the last goes on over the app's restart", async () => {
      const adc = Object.assign(new Ads1115(I2C), { a0: 0.0005, a1: 3.3, a2: -0.01, a3: 5 });
      const light = Object.assign(new Bh1750(I2C), { lux: 28_067 });
      const meter = Object.assign(new Ina219(I2C), { volts: 11.98, amperes: -3.19 });
      const air = Object.assign(new Scd4x(I2C), { celsius: 25, humidity: 37 });
      const { rig, outcome, call, circuit } = await peripheralsRig(suite, adc, light, meter, air);
      for (const [channel, volts] of [0.0005, 3.3, -0.01].entries())
        expect(await outcome("ads1115", channel)).toEqual([0, volts, 0, 0]);
      expect([await outcome("ads1115", 3), await call("ads1115", 4)]).toEqual([
        [failed("SENSOR_RANGE"), Number.NaN, 0, 0],
        failed("ARGUMENT"),
      ]);
      expect(await outcome("bh1750")).toEqual([0, within(0x8390 / 1.2, 0.001), 0, 0]);
      expect(await outcome("ina219")).toEqual([0, 11.98, -3.19, 0]);
      for (const ppm of [500, 40_000]) {
        air.ppm = ppm;
        expect(await outcome("scd4x")).toEqual([0, 25, 37, ppm]);
        await rig.command("restart-app");
      }
      for (const part of [adc, light]) circuit.unplug(part);
      for (const name of ["ads1115", "bh1750"])
        expect(await outcome(name)).toEqual([failed("PART_MISSING"), Number.NaN, 0, 0]);
    });

    test("Modbus: the specification's examples, the longest answer, an exception, a late answer", async () => {
      const device = new ModbusDevice({ ...UART, unit: 17 });
      for (let at = 0; at < 125; at += 1) device.holdings.set(at, at);
      device.holdings.set(0x6b, 555).set(0x6d, 100);
      device.coils.set(0xac, false);
      const { rig, outcome, call, listenFor } = await peripheralsRig(suite, device);
      const none = failed("ARGUMENT");
      const sent = () => Buffer.from(device.request).toString("hex");
      await listenFor("nothing");
      await rig.run(10);
      expect([await outcome("holdings", 0x6b, 3), sent()]).toEqual([[0, 555, 100, 0], "1103006b00037687"]);
      expect([await outcome("coil", 0xac, 1), sent()]).toEqual([[0, none, none, 0], "110500acff004e8b"]);
      expect([await outcome("register", 1, 3), sent()]).toEqual([[0, none, none, 0], "1106000100039a9b"]);
      expect([device.coils.get(0xac), device.holdings.get(1)]).toEqual([true, 3]);
      expect([await outcome("holdings", 0, 125), await call("holdings", 0, 126)]).toEqual([
        [0, 0, 2, 0],
        none,
      ]);
      expect(await outcome("holdings", 124, 2)).toEqual([failed("PART_REFUSED"), none, none, 2]);
      device.delayMs = 600;
      expect(await outcome("holdings", 10, 3)).toEqual([failed("PART_MISSING"), none, none, 0]);
      device.delayMs = 0;
      await rig.run(200);
      expect(await outcome("holdings", 20, 3)).toEqual([0, 20, 22, 0]);
    });

    test("SSD1306 of 32 rows, WS2812, servo and relay", async () => {
      const [display, strip] = [new Ssd1306({ ...I2C, height: 32 }), new Ws2812({ pin: 17, length: 20 })];
      const [servo, relay] = [new Servo({ pin: 18 }), new Relay({ pin: 27 })];
      const { rig, call } = await peripheralsRig(suite, display, strip, servo, relay);
      const wrong = failed("ARGUMENT");
      expect([await call("print", 0, "LT"), await call("print", 4, "")]).toEqual([0, wrong]);
      await rig.run(600);
      expect(display.picture().split("\n")).toEqual(["█     ▀▀█▀▀", "█       █", "█       █", "▀▀▀▀▀   ▀"]);
      expect([
        await call("pixel", 0, 0x123456),
        await call("pixel", 19, 0xff0081),
        await call("pixel", 20),
      ]).toEqual([0, 0, wrong]);
      expect(strip.colors).toEqual([0x123456, ...new Array(18).fill(0), 0xff0081]);
      expect([servo.degrees, await call("servo", 45), await call("servo", 181), servo.degrees]).toEqual([
        undefined,
        0,
        wrong,
        within(45, 0.1),
      ]);
      expect([await call("servo", -1), servo.degrees]).toEqual([0, undefined]);
      expect([relay.starts, await call("relay", 1), relay.isOn]).toEqual([0, 0, true]);
      await rig.run(2100);
      expect([await call("relay", 1), await call("relay", 0), await call("relay", 1)]).toEqual([
        failed("OUTPUT_TRIPPED"),
        0,
        failed("PART_BUSY"),
      ]);
      expect([relay.isOn, relay.starts]).toEqual([false, 1]);
    });

    test("a button's gestures and a meter's pulses, through their bounces", async () => {
      const [button, meter] = [
        new Button({ pin: 25, bounceMs: 5 }),
        new PulseMeter({ pin: 28, bounceMs: 0.2 }),
      ];
      const { rig, call, lines } = await peripheralsRig(suite, button, meter);
      meter.hertz = 12.5;
      // Down and up in turn: a glitch, a click, two, a long one, a click.
      for (const ms of [8, 400, 80, 400, 80, 100, 80, 400, 900, 400, 700, 400]) {
        button.isPressed = !button.isPressed;
        await rig.run(ms);
      }
      expect(await lines(4)).toEqual(["click", "double click", "long press", "click"]);
      expect(await call("hertz")).toBeCloseTo(12.5, 1);
      meter.hertz = 0;
      await rig.run(1200);
      expect([await call("pulses"), await call("pulses"), meter.count]).toEqual([49, 0, 49]);
      expect(await call("hertz")).toBeLessThan(1);
    });
  });
}
