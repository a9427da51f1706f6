/** Mains meters. This is Belling's BL0942 on a UART, with the settings that it has at power-on. */
import type * as sdk from "tardigrade/firmware";
import { PartError } from "../buses/attempts.ts";
import { UartPart } from "../buses/uart-part.ts";
import { sumOf } from "./checksums.ts";
import { untilUptime } from "./warm-up.ts";

const READ = 0x58;
const FULL_PACKET = 0xaa;
const HEAD = 0x55;

/** The places in a packet. Each register has three bytes, with the lowest first. */
const I_RMS = 1;
const V_RMS = 4;
const WATT = 10;
const CF_CNT = 13;
const FREQ = 16;
const CHECKSUM = 22;

const RMS_FULL_SCALE = 0xff_ffff;
const WATT_FULL_SCALE = 0x7f_ffff;
const VREF = 1.218;
/** The registers are refreshed every 400 ms, and hold 0 before that. */
const POWER_ON_MS = 1000;
const TIMEOUT_MS = 200;

export interface Bl0942Options {
  /** The default is 0.001. Change it to calibrate the current. */
  readonly shuntOhms?: number;
  /** The mains voltage divided by that at the pin VP. The default is 3,824.5, for 5 × 390 kΩ and 510 Ω. */
  readonly dividerRatio?: number;
  /** What the pins A2 and A1 select. The default is 0. */
  readonly address?: 0 | 1 | 2 | 3;
}

/**
 * The meter in many smart plugs, usually at 4,800 baud. Its pins carry mains voltage unless it is isolated.
 */
export class Bl0942 {
  private readonly part: UartPart;
  private readonly command: number;
  private readonly amperesPerMillivolt: number;
  private readonly voltsPerMillivolt: number;

  /** @setup */
  constructor(uart: sdk.Uart, options?: Bl0942Options) {
    const shuntOhms = options?.shuntOhms ?? 0.001;
    const dividerRatio = options?.dividerRatio ?? 3824.5;
    if (!(shuntOhms > 0 && dividerRatio > 0))
      throw new RangeError("shuntOhms and dividerRatio must be above 0.");
    const address = options?.address ?? 0;
    this.amperesPerMillivolt = 0.001 / shuntOhms;
    this.voltsPerMillivolt = 0.001 * dividerRatio;
    this.command = READ | address;
    this.part = new UartPart("bl0942", uart, address);
  }
  /**
   * Takes 70 ms. `watts` is negative while power flows back, and `kwh` grows in both directions. `kwh` starts
   * from 0 at power-on, and at 3,135 with the defaults. A failure is reported, and gives undefined.
   * A value that fills its register is SENSOR_RANGE.
   */
  measure(): Promise<Record<"volts" | "amperes" | "watts" | "kwh" | "hertz", number> | undefined> {
    const { part, command, amperesPerMillivolt, voltsPerMillivolt } = this;
    return part.attempt(async () => {
      await untilUptime(POWER_ON_MS);
      part.write([command, FULL_PACKET]);
      const packet = await part.read(CHECKSUM + 1, {
        timeoutMs: TIMEOUT_MS,
        header: [HEAD],
        isValid: (bytes) => (~(command + sumOf(bytes, 0, CHECKSUM)) & 0xff) === bytes.getUint8(CHECKSUM),
      });
      const signed = (at: number) => packet.getInt32(at - 1, true) >> 8;
      const unsigned = (at: number) => signed(at) & 0xff_ffff;
      const isFull = unsigned(V_RMS) === RMS_FULL_SCALE || unsigned(I_RMS) === RMS_FULL_SCALE;
      if (isFull || Math.abs(signed(WATT)) >= WATT_FULL_SCALE) throw new PartError("SENSOR_RANGE");
      const wattsPerCount = (VREF * VREF * amperesPerMillivolt * voltsPerMillivolt) / 3537;
      const periodUs = packet.getUint16(FREQ, true);
      return {
        volts: (unsigned(V_RMS) * VREF * voltsPerMillivolt) / 73_989,
        amperes: (unsigned(I_RMS) * VREF * amperesPerMillivolt) / 305_978,
        watts: signed(WATT) * wattsPerCount,
        kwh: (unsigned(CF_CNT) * 1638.4 * 256 * wattsPerCount) / 3_600_000,
        hertz: periodUs === 0 ? 0 : 1_000_000 / periodUs,
      };
    });
  }
}
