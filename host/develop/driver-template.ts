/** The files of a new driver package: a TMP102 driver, its simulated part, and an app to test them. */
import { appFiles, json } from "./project-template.ts";

/** The entries of package.json that make it a driver package. */
export const DRIVER_PACKAGE = {
  version: "0.1.0",
  type: "module",
  keywords: ["tardigrade-driver"],
  exports: { ".": "./driver.ts", "./part": "./part.mjs" },
  files: ["driver.ts", "part.mjs"],
};

const DRIVER = `/** A driver for the temperature sensor TMP102. Replace it with that of your part. */
import { type I2c, I2cPart, sleep } from "tardigrade/app";

const TEMPERATURE = 0;
const CONFIGURATION = 1;
/** Together, these bits make the sensor convert once, and then shut down. */
const ONE_SHOT = 0x80;
const SHUTDOWN = 0x01;
const CONVERT_MS = 35;

export class Sensor {
  private readonly part: I2cPart;

  constructor(bus: I2c, address = 0x48) {
    this.part = new I2cPart("tmp102", bus, address);
  }

  /** A failure is reported, and gives undefined. */
  measure(): Promise<{ celsius: number } | undefined> {
    return this.part.attempt(async () => {
      this.part.write([CONFIGURATION, 0x60 | ONE_SHOT | SHUTDOWN, 0xa0]);
      await sleep(CONVERT_MS);
      const data = this.part.writeRead([TEMPERATURE], 2);
      return { celsius: (data.getInt16(0) >> 4) / 16 };
    });
  }
}
`;

const PART = `/**
 * The simulated sensor. Write it from the data sheet, so that it finds the driver's mistakes.
 * @type {import("tardigrade/testing").PartModule}
 */
export default ({ I2cTarget, wordRegisters }) => ({
  needs: { sda: "pin", scl: "pin" },
  takes: { address: { low: 0x48, high: 0x4b, isWhole: true } },
  controls: { temperature: { low: -40, high: 125, step: 0.5, unit: "°C" } },

  Class: class {
    title = "TMP102";
    temperature = 21;
    #result = 0;

    constructor({ sda, scl, address = 0x48 }) {
      const registers = wordRegisters({
        read: (register) => (register === 0 ? this.#result : 0),
        write: (register, word) => {
          // A conversion takes 26 ms. Times are in nanoseconds.
          if (register === 1 && word & 0x8000) this.leads.sda.time.after(26e6, () => this.#convert());
        },
      });
      this.i2c = new I2cTarget({ sda, scl }, address, registers);
      this.leads = this.i2c.leads;
    }

    /** Called in a power cut. */
    reset() {
      this.i2c.reset();
      this.#result = 0;
    }

    #convert() {
      this.#result = Math.round(this.temperature * 16) << 4;
    }
  },
});
`;

const APP = `/** Tries the driver. This app is not part of the package. */
import { every, I2c } from "tardigrade/app";
import { Sensor } from "./driver";

const sensor = new Sensor(new I2c(16, 17));

export function setup() {
  every(1000, async () => {
    const reading = await sensor.measure();
    console.log(\`temperature \${reading?.celsius}\`);
  });
}
`;

const SCENARIO = `name: The driver reads temperatures above and below zero
steps:
  - wait-serial: temperature 21
  - set-control: { part-id: sensor, control: temperature, value: -12.5 }
  - wait-serial: temperature -12.5
`;

const TEST = `import assert from "node:assert/strict";
import { test } from "node:test";
import { buildFirmware } from "tardigrade/testing";

const app = await buildFirmware(new URL("../app.ts", import.meta.url));

test("a missing sensor is reported, and gives no reading", async () => {
  const { board, clock, gateway } = await app.start();
  board.unplug("sensor");
  await clock.advance("3s");
  assert.equal(gateway.logs().at(-1), "temperature undefined");
  assert.notDeepEqual(gateway.errors(), []);
});
`;

export function driverFiles(name: string): Readonly<Record<string, string>> {
  const { "app.test.yaml": _, ...project } = appFiles(name);
  return {
    "driver.ts": DRIVER,
    "part.mjs": PART,
    ...project,
    "app.ts": APP,
    "app.json": json({ name, version: "0.1.0", language: "typescript", capabilities: ["i2c", "log"] }),
    "wiring.yaml": "parts:\n  sensor: { type: ./part.mjs, sda: 16, scl: 17 }\n",
    "measure.test.yaml": SCENARIO,
    "test/app.test.mts": TEST,
  };
}
