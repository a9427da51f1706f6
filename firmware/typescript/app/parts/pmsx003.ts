/** Sensors. This is Plantower's PMS5003 and its relatives, in active mode. */
import * as sdk from "tardigrade/firmware";
import { UartPart } from "../buses/uart-part.ts";
import { sumOf } from "./checksums.ts";
import { WarmUp } from "./warm-up.ts";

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
}

/** A sensor of particulate matter at 9,600 baud. A failure is reported, and gives undefined or false. */
export class Pmsx003 {
  private readonly part: UartPart;
  private readonly fan: WarmUp;
  private readonly frameBytes: number;

  /** @setup */
  constructor(uart: sdk.Uart, options?: Pmsx003Options) {
    if (uart.baud !== 9600) throw new RangeError("A PMSx003 needs a Uart with 9600 baud.");
    this.part = new UartPart("pmsx003", uart);
    // The sensor may still sleep from before the board's restart.
    this.fan = new WarmUp(options?.warmUpMs ?? 30_000, undefined);
    this.frameBytes = options?.frameBytes ?? 32;
  }
  /**
   * Takes up to 5 s, and gives PM1.0, PM2.5 and PM10 in µg/m³. The first call starts the fan, also after
   * `sleep()` or a missing sensor. For `warmUpMs` from then, the result is undefined without a report.
   */
  async measure(): Promise<{ pm1: number; pm25: number; pm10: number } | undefined> {
    const frame = await this.part.attempt(() => this.readFrame());
    if (frame === undefined || this.fan.remainingMs > 0) return undefined;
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
      return this.send(SLEEP_SET, SLEEP);
    });
  }

  private async readFrame(): Promise<DataView> {
    if (this.fan.startMs === undefined) {
      await this.send(SLEEP_SET, WAKEUP);
      await this.send(CHANGE_MODE, ACTIVE);
    }
    const checkAt = this.frameBytes - 2;
    const answer = this.part.read(this.frameBytes, {
      timeoutMs: TIMEOUT_MS,
      header: [START_1, START_2, 0, this.frameBytes - 4],
      isValid: (frame) => sumOf(frame, 0, checkAt) === frame.getUint16(checkAt),
    });
    return await this.fan.watch(answer);
  }
  private send(command: number, data: number): Promise<void> {
    const sum = START_1 + START_2 + command + data;
    this.part.write([START_1, START_2, command, 0, data, sum >> 8, sum & 0xff]);
    return sdk.sleep(COMMAND_MS);
  }
}
