/** Sensors. This is Winsen's MH-Z19, with its versions B and C. */
import * as sdk from "tardigrade/firmware";
import { PartError } from "../buses/attempts.ts";
import { UartPart } from "../buses/uart-part.ts";
import { sumOf } from "./checksums.ts";
import { isSilence, WarmUp } from "./warm-up.ts";

const START_BYTE = 0xff;
const SENSOR_NUMBER = 0x01;
const READ_CO2_CONCENTRATION = 0x86;
const CALIBRATE_ZERO_POINT = 0x87;
const SELF_CALIBRATION = 0x79;
const ON = 0xa0;
const FRAME_BYTES = 9;
const COMMAND_MS = 100;
const TIMEOUT_MS = 500;
/** The widest range that the sensor can be set to. In more gas than its range, it sends the range's end. */
const PPM_MAX = 10_000;
/** The manual does not explain the bytes 6 and 7. They have this value while the sensor starts (Tasmota's driver). */
const STARTING = 15_000;

export interface MhZ19Options {
  /**
   * Whether the sensor takes each day's lowest value for 400 ppm. Switch it off in a greenhouse or cellar.
   * Without this option, the sensor keeps its setting.
   */
  readonly hasSelfCalibration?: boolean;
  /** The default is 180,000. An MH-Z19C needs 60,000. */
  readonly preheatMs?: number;
  /**
   * Set this if the sensor has power while the board is powered down, so that it need not warm up again. The driver
   * assumes that by itself only in an app without outputs, because an output may switch the sensor.
   */
  readonly keepsPower?: boolean;
}

/** A carbon dioxide sensor at 9,600 baud, for 1 to 10,000 ppm. */
export class MhZ19 {
  private readonly part: UartPart;
  private readonly preheat: WarmUp;
  private readonly hasSelfCalibration: boolean | undefined;
  private readonly keepsPower: boolean;
  private isFirstRead = true;
  private isConfigured = false;

  /** @setup */
  constructor(uart: sdk.Uart, options?: MhZ19Options) {
    if (uart.baud !== 9600) throw new RangeError("An MH-Z19 needs a Uart with 9600 baud.");
    this.part = new UartPart("mh-z19", uart);
    this.preheat = new WarmUp("mh-z19", options?.preheatMs ?? 180_000);
    this.keepsPower = options?.keepsPower === true;
    this.hasSelfCalibration = options?.hasSelfCalibration;
  }
  /**
   * A failure is reported, and gives undefined. The sensor makes its values up for `preheatMs` after it gets
   * power, or after it was missing. That is reported as WARMING_UP, and gives undefined too.
   */
  measure(): Promise<{ ppm: number } | undefined> {
    return this.part.attempt(async () => {
      const frame = await this.readConcentration();
      if (!this.isConfigured && this.hasSelfCalibration !== undefined) {
        this.send(SELF_CALIBRATION, this.hasSelfCalibration ? ON : 0);
        await sdk.sleep(COMMAND_MS);
        this.isConfigured = true;
      }
      if (this.preheat.withholds()) return undefined;
      const ppm = frame.getUint16(2);
      if (ppm === 0 || frame.getUint16(6) === STARTING) throw new PartError("PART_DATA");
      if (ppm > PPM_MAX) throw new PartError("SENSOR_RANGE");
      return { ppm };
    });
  }
  /**
   * Declares the present air to have 400 ppm. Run the sensor outdoors for 20 minutes first. A failure, or a
   * call while the sensor preheats, is reported and gives false.
   */
  async calibrateZero(): Promise<boolean> {
    const wasSent = await this.part.attempt(async () => {
      // The command has no answer, so a reading has to show that the sensor is there.
      await this.readConcentration();
      if (this.preheat.remainingMs > 0) throw new PartError("PART_REFUSED");
      this.send(CALIBRATE_ZERO_POINT, 0);
      await sdk.sleep(COMMAND_MS);
      return true;
    });
    return wasSent ?? false;
  }

  private async readConcentration(): Promise<DataView> {
    // Only now has the app created all its outputs.
    if (this.isFirstRead) this.preheat.startMs = -sdk.poweredBeforeBootMs(this.keepsPower);
    this.isFirstRead = false;
    // A sensor that was missing may have been replaced.
    if (this.preheat.startMs === undefined) this.isConfigured = false;
    return await this.preheat.watch(this.requestTwice());
  }
  /** A single request that is lost must not cost a whole warm-up. */
  private async requestTwice(): Promise<DataView> {
    for (let isLast = false; ; isLast = true) {
      this.send(READ_CO2_CONCENTRATION, 0);
      try {
        return await this.part.read(FRAME_BYTES, {
          timeoutMs: TIMEOUT_MS,
          header: [START_BYTE, READ_CO2_CONCENTRATION],
          isValid: (frame) => (sumOf(frame, 1, FRAME_BYTES) & 0xff) === 0,
        });
      } catch (error) {
        if (isLast || !isSilence(error)) throw error;
      }
    }
  }
  private send(command: number, value: number): void {
    const checksum = -(SENSOR_NUMBER + command + value) & 0xff;
    this.part.write([START_BYTE, SENSOR_NUMBER, command, value, 0, 0, 0, 0, checksum]);
  }
}
