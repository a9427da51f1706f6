/** Sensors. Each class turns the status and the fields of a driver into a result. Readers take turns. */
import * as sdk from "tardigrade/firmware";
import { Ads1115 as Ads1115Driver } from "tardigrade/firmware/drivers/ads1115";
import { Bh1750 as Bh1750Driver } from "tardigrade/firmware/drivers/bh1750";
import { Bme280 as Bme280Driver } from "tardigrade/firmware/drivers/bme280";
import { Dht22 as Dht22Driver } from "tardigrade/firmware/drivers/dht22";
import { Ds18b20 as Ds18b20Driver } from "tardigrade/firmware/drivers/ds18b20";
import { HcSr04 as HcSr04Driver } from "tardigrade/firmware/drivers/hc-sr04";
import { Hx711 as Hx711Driver } from "tardigrade/firmware/drivers/hx711";
import { Ina219 as Ina219Driver } from "tardigrade/firmware/drivers/ina219";
import { Scd4x as Scd4xDriver } from "tardigrade/firmware/drivers/scd4x";
import { Sht4x as Sht4xDriver } from "tardigrade/firmware/drivers/sht4x";
import { turnsOf } from "./buses/turns.ts";

const ONE_WIRE_DEVICES_MAX = 32;

/** Four analog inputs on I2C, at 0x48 (the default) to 0x4b. */
export class Ads1115 {
  private readonly driver: Ads1115Driver;

  /** @setup */
  constructor(bus: sdk.I2c, address = 0x48) {
    this.driver = new Ads1115Driver(bus, address);
  }
  /** Measures up to 4.096 V in 35 ms. A failure is reported, and gives undefined. */
  async measure(channel: 0 | 1 | 2 | 3): Promise<{ volts: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    if (hasFailed(await driver.measure(channel), driver, "ads1115")) return undefined;
    return { volts: driver.volts };
  }
}

/** A light sensor on I2C, at 0x23 (the default) or 0x5c. */
export class Bh1750 {
  private readonly driver: Bh1750Driver;

  /** @setup */
  constructor(bus: sdk.I2c, address = 0x23) {
    this.driver = new Bh1750Driver(bus, address);
  }
  /** Takes 206 ms, and measures up to 54,612 lx, which full sun exceeds. A failure is reported, and gives undefined. */
  async measure(): Promise<{ lux: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    if (hasFailed(await driver.measure(), driver, "bh1750")) return undefined;
    return { lux: driver.lux };
  }
}

/** A weather sensor on I2C, at 0x76 (the default) or 0x77. */
export class Bme280 {
  private readonly driver: Bme280Driver;

  /** @setup */
  constructor(bus: sdk.I2c, address = 0x76) {
    this.driver = new Bme280Driver(bus, address);
  }
  /** Takes 36 ms. A failure is reported, and gives undefined. */
  async measure(): Promise<{ celsius: number; humidity: number; pascals: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    if (hasFailed(await driver.measure(), driver, "bme280")) return undefined;
    return { celsius: driver.celsius, humidity: driver.humidity, pascals: driver.pascals };
  }
}

/** A thermometer and hygrometer on one pin. It needs the capability `pulses`. */
export class Dht22 {
  private readonly driver: Dht22Driver;

  /** @setup */
  constructor(pin: number) {
    this.driver = new Dht22Driver(pin);
  }
  /** Takes up to 4 s, and gives values that are at most 5 s old. A failure is reported, and gives undefined. */
  async measure(): Promise<{ celsius: number; humidity: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    if (hasFailed(await driver.measure(), driver, "dht22")) return undefined;
    return { celsius: driver.celsius, humidity: driver.humidity };
  }
}

/** A thermometer on 1-Wire. It needs an address only if it shares its bus. */
export class Ds18b20 {
  private readonly driver: Ds18b20Driver;

  /** @setup */
  constructor(bus: sdk.OneWire, address?: bigint) {
    this.driver = new Ds18b20Driver(bus, address);
  }
  /** Returns up to 32 addresses on a bus, in 16 ms for each. A failure is reported, and gives none. */
  static search(bus: sdk.OneWire): bigint[] {
    const found = new BigUint64Array(ONE_WIRE_DEVICES_MAX);
    const count = bus.search(found);
    if (count < 0) sdk.reportError(-count, "ds18b20");
    const addresses: bigint[] = [];
    for (let at = 0; at < count; at += 1) addresses.push(found[at]);
    return addresses;
  }
  /** Takes 776 ms, or twice that. A failure is reported, and gives undefined. */
  async measure(): Promise<{ celsius: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    if (hasFailed(await driver.measure(), driver, "ds18b20")) return undefined;
    return { celsius: driver.celsius };
  }
}

/** An ultrasonic distance sensor for 0.02 to 4 m. On 5 V, its pin ECHO needs a divider down to 3.3 V. */
export class HcSr04 {
  private readonly driver: HcSr04Driver;

  /** @setup */
  constructor(trig: number, echo: number) {
    this.driver = new HcSr04Driver(trig, echo);
  }
  /** Takes 61 ms, and assumes 20 °C by default. A failure is reported, and gives undefined. */
  async measure(airCelsius = 20): Promise<{ meters: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    driver.celsius = airCelsius;
    if (hasFailed(await driver.measure(), driver, "hc-sr04")) return undefined;
    return { meters: driver.meters };
  }
}

/** A load cell's converter. The filter `calibrate()` turns its counts into a weight. */
export class Hx711 {
  private readonly driver: Hx711Driver;

  /** @setup */
  constructor(dout: number, sck: number) {
    this.driver = new Hx711Driver(dout, sck);
  }
  /** Usually takes up to 130 ms. A failure is reported, and gives undefined. */
  async measure(): Promise<{ counts: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    if (hasFailed(await driver.measure(), driver, "hx711")) return undefined;
    return { counts: driver.counts };
  }
}

/** A current sensor on I2C, at 0x40 (the default) to 0x4f. The default shunt has 0.1 Ω. */
export class Ina219 {
  private readonly driver: Ina219Driver;

  /** @setup */
  constructor(bus: sdk.I2c, address = 0x40, shuntOhms = 0.1) {
    this.driver = new Ina219Driver(bus, address, shuntOhms);
  }
  /** Takes 28 ms. A failure is reported, and gives undefined. */
  async measure(): Promise<{ volts: number; amperes: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    if (hasFailed(await driver.measure(), driver, "ina219")) return undefined;
    return { volts: driver.volts, amperes: driver.amperes };
  }
}

/** A carbon dioxide sensor on I2C. */
export class Scd4x {
  private readonly driver: Scd4xDriver;

  /** @setup */
  constructor(bus: sdk.I2c) {
    this.driver = new Scd4xDriver(bus);
  }
  /** Takes up to 6 s, or 12 s at first. A failure is reported, and gives undefined. */
  async measure(): Promise<{ ppm: number; celsius: number; humidity: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    if (hasFailed(await driver.measure(), driver, "scd4x")) return undefined;
    return { ppm: driver.ppm, celsius: driver.celsius, humidity: driver.humidity };
  }
}

/** A thermometer and hygrometer on I2C, at 0x44 (the default) to 0x46. */
export class Sht4x {
  private readonly driver: Sht4xDriver;

  /** @setup */
  constructor(bus: sdk.I2c, address = 0x44) {
    this.driver = new Sht4xDriver(bus, address);
  }
  /** Takes 35 ms. A failure is reported, and gives undefined. */
  async measure(): Promise<{ celsius: number; humidity: number } | undefined> {
    const { driver } = this;
    await turnsOf(driver).join();
    if (hasFailed(await driver.measure(), driver, "sht4x")) return undefined;
    return { celsius: driver.celsius, humidity: driver.humidity };
  }
}

/** Ends a reader's turn. A driver reports its failures itself, except that its last measurement is still running. */
function hasFailed(status: number, driver: object, name: string): boolean {
  if (status === (-sdk.PART_BUSY | 0)) sdk.reportError(sdk.PART_BUSY, name);
  else turnsOf(driver).pass();
  return status < 0;
}
