/** Sensors. This is Maxim's MAX31865, in single shots, so that its bias current hardly warms the probe. */
import * as sdk from "tardigrade/firmware";
import { PartError } from "../buses/attempts.ts";
import { SpiPart } from "../buses/spi-part.ts";

const CONFIGURATION = 0x00;
const RTD_MSB = 0x01;
const HIGH_FAULT_THRESHOLD_MSB = 0x03;
const FAULT_STATUS = 0x07;
const WRITE = 0x80;

const VBIAS = 0x80;
const ONE_SHOT = 0x20;
const THREE_WIRE = 0x10;
const AUTOMATIC_FAULT_DETECTION = 0x04;
const FAULT_STATUS_CLEAR = 0x02;
const FILTER_50_HZ = 0x01;
const FAULT_BITS = 0xfc;

const BIAS_SETTLING_MS = 10;
const CONVERSION_MS = 66;

/** The Callendar-Van Dusen coefficients of IEC 60751, and R / R0 just outside -200 and 850 °C. */
const A = 3.9083e-3;
const B = -5.775e-7;
const C = -4.183e-12;
const RATIO_MIN = 0.18;
const RATIO_MAX = 3.91;
const NEWTON_STEPS = 5;

export interface Max31865Options {
  /** The resistance at 0 °C, which is 100 for a PT100 (the default) and 1,000 for a PT1000. */
  readonly nominalOhms?: number;
  /** The module's reference resistor. The default is 4.3 times `nominalOhms`. */
  readonly referenceOhms?: number;
  /** The default is 2. The module's solder bridges must agree. */
  readonly wires?: 2 | 3 | 4;
  /** The frequency to filter out. The default is 50. */
  readonly mainsHz?: 50 | 60;
}

/** A converter for a PT100 or PT1000 on SPI, in mode 1 or 3: `new Spi(sck, mosi, miso, cs, 1)`. */
export class Max31865 {
  private readonly part: SpiPart;
  private readonly nominalOhms: number;
  private readonly referenceOhms: number;
  private readonly settings: number;

  /** @setup */
  constructor(bus: sdk.Spi, options?: Max31865Options) {
    this.nominalOhms = options?.nominalOhms ?? 100;
    this.referenceOhms = options?.referenceOhms ?? 4.3 * this.nominalOhms;
    if (!(this.nominalOhms > 0 && this.referenceOhms > this.nominalOhms))
      throw new RangeError("referenceOhms must be above nominalOhms, and both above 0.");
    this.settings = (options?.wires === 3 ? THREE_WIRE : 0) | (options?.mainsHz === 60 ? 0 : FILTER_50_HZ);
    this.part = new SpiPart("max31865", bus);
  }
  /**
   * Takes 87 ms. A failure is reported, and gives undefined. A broken or shorted probe is SENSOR_RANGE, with
   * the Fault Status register as its detail.
   */
  measure(): Promise<{ celsius: number; ohms: number } | undefined> {
    const { part } = this;
    return part.attempt(async () => {
      part.write([WRITE | HIGH_FAULT_THRESHOLD_MSB, 0xff, 0xff, 0x00, 0x00]);
      this.configure(VBIAS | FAULT_STATUS_CLEAR);
      await sdk.sleep(BIAS_SETTLING_MS);
      this.configure(VBIAS | AUTOMATIC_FAULT_DETECTION);
      // The detection interrupts the current, so the input has to settle again.
      await sdk.sleep(BIAS_SETTLING_MS);
      this.configure(VBIAS | ONE_SHOT);
      await sdk.sleep(CONVERSION_MS);
      const registers = part.writeRead([CONFIGURATION], 8);
      this.configure(0);

      const thresholds = registers.getInt32(HIGH_FAULT_THRESHOLD_MSB);
      if (thresholds === 0 || thresholds === -1) throw new PartError("PART_MISSING");
      const faults = registers.getUint8(FAULT_STATUS) & FAULT_BITS;
      const configuration = registers.getUint8(CONFIGURATION) & ~ONE_SHOT;
      if (configuration !== (VBIAS | this.settings)) throw new PartError("PART_DATA");
      const ohms = ((registers.getUint16(RTD_MSB) >> 1) * this.referenceOhms) / 32_768;
      const ratio = ohms / this.nominalOhms;
      if (faults !== 0 || ratio < RATIO_MIN || ratio > RATIO_MAX) throw new PartError("SENSOR_RANGE", faults);
      return { celsius: celsiusOf(ratio), ohms };
    });
  }

  private configure(bits: number): void {
    this.part.write([WRITE | CONFIGURATION, bits | this.settings]);
  }
}

function celsiusOf(ratio: number): number {
  let t = 0;
  for (let step = 0; step < NEWTON_STEPS; step += 1) {
    const atT = 1 + A * t + B * t * t + (t < 0 ? C * (t - 100) * t * t * t : 0);
    t += (ratio - atT) / (A + 2 * B * t);
  }
  return t;
}
