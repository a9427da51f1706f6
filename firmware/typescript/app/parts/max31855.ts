/** Sensors. This is Maxim's MAX31855. */
import * as sdk from "tardigrade/firmware";
import { PartError } from "../buses/attempts.ts";
import { SpiPart } from "../buses/spi-part.ts";
import { celsiusWithin } from "./range.ts";
import { untilUptime } from "./warm-up.ts";

const POWER_UP_MS = 200;
const CONVERSION_MS = 100;
const RESERVED = 0x2_0008;
const FAULT = 0x1_0000;
const SCV_SCG_OC = 0x07;

/** The chip takes a type K thermocouple to be linear, with this many millivolts a degree. */
const SENSITIVITY = 0.041276;
/** NIST's ITS-90 inverse polynomials for type K, which turn millivolts into degrees. */
const BELOW_0_CELSIUS = [
  0, 25.173462, -1.1662878, -1.0833638, -0.8977354, -0.37342377, -8.6632643e-2, -1.0450598e-2, -5.1920577e-4,
];
const BELOW_500_CELSIUS = [
  0, 25.08355, 7.860106e-2, -0.2503131, 8.31527e-2, -1.228034e-2, 9.804036e-4, -4.41303e-5, 1.057734e-6,
  -1.052755e-8,
];
const ABOVE_500_CELSIUS = [
  -131.8058, 48.30222, -1.646031, 5.464731e-2, -9.650715e-4, 8.802193e-6, -3.11081e-8,
];
const MILLIVOLTS_MIN = -5.9;
const MILLIVOLTS_AT_500_CELSIUS = 20.644;
const MILLIVOLTS_MAX = 54.9;
const SEARCH_STEPS = 4;

/** A converter for a thermocouple on SPI, in mode 0. The bus's pin `mosi` stays unconnected. */
export class Max31855 {
  private readonly part: SpiPart;
  private readonly isTypeK: boolean;

  /**
   * `type` is the letter after the chip's name. The chip takes a thermocouple to be linear. For K, the
   * default, the driver corrects that from -200 to 1,372 °C. For the others, the chip gives -270 to 1,800 °C.
   * @setup
   */
  constructor(bus: sdk.Spi, options?: { type?: "K" | "J" | "N" | "T" | "E" | "R" | "S" }) {
    this.part = new SpiPart("max31855", bus);
    this.isTypeK = (options?.type ?? "K") === "K";
  }
  /**
   * Takes 101 ms. A failure is reported, and gives undefined. A faulty probe is SENSOR_RANGE, with the detail
   * 1 if it is open, 2 if it touches ground, and 4 if it touches the supply.
   */
  measure(): Promise<{ celsius: number; coldJunctionCelsius: number } | undefined> {
    return this.part.attempt(async () => {
      await untilUptime(POWER_UP_MS);
      await sdk.sleep(CONVERSION_MS);
      const bits = this.part.read(4).getInt32(0);
      // A chip without power reads as 0 °C at both junctions, which must not switch a heater on.
      if (bits === 0 || bits === -1) throw new PartError("PART_MISSING");
      if (bits & RESERVED) throw new PartError("PART_DATA");
      if (bits & (FAULT | SCV_SCG_OC)) throw new PartError("SENSOR_RANGE", bits & SCV_SCG_OC);
      const linearCelsius = (bits >> 18) / 4;
      const coldJunctionCelsius = ((bits << 16) >> 20) / 16;
      const celsius = this.isTypeK
        ? corrected(linearCelsius, coldJunctionCelsius)
        : celsiusWithin(linearCelsius, -270, 1800);
      return { celsius, coldJunctionCelsius };
    });
  }
}

function corrected(linearCelsius: number, coldCelsius: number): number {
  // This search finds the cold junction's voltage without a second set of polynomials.
  let millivolts = 0;
  for (let step = 0; step < SEARCH_STEPS; step += 1)
    millivolts += (coldCelsius - celsiusOf(millivolts)) * SENSITIVITY;
  millivolts += (linearCelsius - coldCelsius) * SENSITIVITY;
  if (!(millivolts >= MILLIVOLTS_MIN && millivolts <= MILLIVOLTS_MAX)) throw new PartError("SENSOR_RANGE");
  return celsiusOf(millivolts);
}

function celsiusOf(millivolts: number): number {
  const positive = millivolts < MILLIVOLTS_AT_500_CELSIUS ? BELOW_500_CELSIUS : ABOVE_500_CELSIUS;
  const coefficients = millivolts < 0 ? BELOW_0_CELSIUS : positive;
  return coefficients.reduceRight((sum, coefficient) => sum * millivolts + coefficient, 0);
}
