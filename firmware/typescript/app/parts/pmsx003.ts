/** Sensors. This is Plantower's PMS5003 and its relatives, in active mode. */
import * as sdk from "tardigrade/firmware";
import { PartError } from "../buses/attempts.ts";
import { UartPart } from "../buses/uart-part.ts";
import { sumOf } from "./checksums.ts";
import { isSilence, WarmUp } from "./warm-up.ts";

const START_1 = 0x42;
const START_2 = 0x4d;
const CHANGE_MODE = 0xe1;
const ACTIVE = 1;
const SLEEP_SET = 0xe4;
const SLEEP = 0;
const WAKEUP = 1;

/** The places of the concentrations "under atmospheric environment". */
const PM1_0 = 10;
const PM2_5 = 12;
const PM10 = 14;

const COMMAND_MS = 100;
/** In steady air, frames are 2.3 s apart. This leaves time for a second one if the first is damaged. */
const TIMEOUT_MS = 4700;

export interface Pmsx003Options {
  /** A PMS3003 sends 24 and a PMS5003ST 40. The default is 32, as for the PMS1003, 5003, 7003 and A003. */
  readonly frameBytes?: 24 | 32 | 40;
  /** How long the fan needs to make the air flow steady. The default is 30,000. */
  readonly warmUpMs?: number;
  /**
   * Set this if the sensor has power while the board is powered down, so that it need not warm up again. The driver
   * assumes that by itself only in an app without outputs, because an output may switch the sensor.
   */
  readonly keepsPower?: boolean;
}

/** A sensor of particulate matter at 9,600 baud. A failure is reported, and gives undefined or false. */
export class Pmsx003 {
  private readonly part: UartPart;
  private readonly fan: WarmUp;
  private readonly frameBytes: number;
  private readonly keepsPower: boolean;
  private isFirstRead = true;

  /** @setup */
  constructor(uart: sdk.Uart, options?: Pmsx003Options) {
    if (uart.baud !== 9600) throw new RangeError("A PMSx003 needs a Uart with 9600 baud.");
    this.part = new UartPart("pmsx003", uart);
    this.fan = new WarmUp("pmsx003", options?.warmUpMs ?? 30_000);
    this.keepsPower = options?.keepsPower === true;
    this.frameBytes = options?.frameBytes ?? 32;
  }
  /**
   * Takes up to 5 s, and gives PM1.0, PM2.5 and PM10 in µg/m³. The first call starts the fan, also after
   * `sleep()` or a missing sensor. For `warmUpMs` from then, it reports WARMING_UP and gives undefined.
   * A fan that has run through a power-down counts as started. The sensor's own error code is the detail of PART_DATA.
   */
  async measure(): Promise<{ pm1: number; pm25: number; pm10: number } | undefined> {
    const frame = await this.part.attempt(() => this.readFrame());
    if (frame === undefined || this.fan.withholds()) return undefined;
    return { pm1: frame.getUint16(PM1_0), pm25: frame.getUint16(PM2_5), pm10: frame.getUint16(PM10) };
  }
  /** Starts the fan, and waits until `measure()` gives values. */
  async wake(): Promise<boolean> {
    if ((await this.part.attempt(() => this.readFrame())) === undefined) return false;
    await sdk.sleep(this.fan.remainingMs);
    return true;
  }
  /** Stops the fan and the laser, which wear out. */
  async sleep(): Promise<void> {
    await this.part.attempt(() => {
      this.fan.startMs = undefined;
      this.isFirstRead = false;
      return this.send(SLEEP_SET, SLEEP);
    });
  }

  private async readFrame(): Promise<DataView> {
    const downMs = this.isFirstRead ? sdk.lastPowerDownMs(this.keepsPower) : 0;
    this.isFirstRead = false;
    // Only a command wakes the sensor, so one that sends by itself has run through the whole power-down.
    if (downMs > 0) {
      this.fan.startMs = -downMs;
      try {
        return await this.nextFrame();
      } catch (error) {
        if (!isSilence(error)) throw error;
      }
    }
    // The sensor may still sleep from before the board's restart.
    if (this.fan.startMs === undefined) {
      await this.send(SLEEP_SET, WAKEUP);
      await this.send(CHANGE_MODE, ACTIVE);
    }
    return await this.nextFrame();
  }
  private async nextFrame(): Promise<DataView> {
    const checkAt = this.frameBytes - 2;
    const answer = this.part.read(this.frameBytes, {
      timeoutMs: TIMEOUT_MS,
      header: [START_1, START_2, 0, this.frameBytes - 4],
      isValid: (frame) => sumOf(frame, 0, checkAt) === frame.getUint16(checkAt),
    });
    const frame = await this.fan.watch(answer);
    // The last word before the checksum has the version and an error code. A PMS3003 has neither.
    const errorCode = this.frameBytes === 24 ? 0 : frame.getUint8(checkAt - 1);
    if (errorCode !== 0) throw new PartError("PART_DATA", errorCode);
    return frame;
  }
  private send(command: number, data: number): Promise<void> {
    const sum = START_1 + START_2 + command + data;
    this.part.write([START_1, START_2, command, 0, data, sum >> 8, sum & 0xff]);
    return sdk.sleep(COMMAND_MS);
  }
}
