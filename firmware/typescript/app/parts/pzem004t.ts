/** Mains meters. This is Peacefair's PZEM-004T V3, which adds an address and a function to Modbus RTU. */
import * as sdk from "tardigrade/firmware";
import { bufferOf, PartError } from "../buses/attempts.ts";
import { UartPart } from "../buses/uart-part.ts";
import { modbusCrcOf } from "./checksums.ts";

const GENERAL_ADDRESS = 0xf8;
const READ_INPUT_REGISTER = 0x04;
const WRITE_SINGLE_REGISTER = 0x06;
const RESET_ENERGY = 0x42;

const VOLTAGE = 0;
const CURRENT = 1;
const POWER = 3;
const ENERGY = 5;
const FREQUENCY = 7;
const POWER_FACTOR = 8;
const INPUT_REGISTERS = 10;
const MODBUS_RTU_ADDRESS = 2;

/** These are twice the meter's ratings, so that a real overvoltage or overload is still a reading. */
const VOLTS_MAX = 520;
const AMPERES_MAX = 200;

/** Frames are at least 3.5 characters apart. */
const SILENCE_MS = 5;
const TIMEOUT_MS = 500;

/**
 * A PZEM-004T V3 at 9,600 baud. The mains supply it, so it is missing while they are off. A failure is
 * reported, and gives undefined or false.
 */
export class Pzem004t {
  private readonly part: UartPart;
  private address: number;

  /** A meter needs an `address`, from 1 to 247, only if it shares its line. @setup */
  constructor(uart: sdk.Uart, address?: number) {
    if (uart.baud !== 9600) throw new RangeError("A PZEM-004T needs a Uart with 9600 baud.");
    if (address !== undefined) checkAddress(address);
    this.address = address ?? GENERAL_ADDRESS;
    this.part = new UartPart("pzem004t", uart, this.address);
  }
  /**
   * Takes about 0.1 s, and measures up to 520 V and 200 A, which is twice its rating. The meter keeps `kwh` through a
   * power cut, and starts from 0 again at 10,000.
   */
  measure(): Promise<
    Record<"volts" | "amperes" | "watts" | "kwh" | "hertz" | "powerFactor", number> | undefined
  > {
    return this.part.attempt(async () => {
      const reply = await this.ask([READ_INPUT_REGISTER, 0, 0, 0, INPUT_REGISTERS], 5 + 2 * INPUT_REGISTERS);
      const word = (register: number) => reply.getUint16(3 + 2 * register);
      const lowThenHigh = (register: number) => word(register) + word(register + 1) * 0x1_0000;
      const volts = word(VOLTAGE) / 10;
      const amperes = lowThenHigh(CURRENT) / 1000;
      if (volts > VOLTS_MAX || amperes > AMPERES_MAX) throw new PartError("SENSOR_RANGE");
      return {
        volts,
        amperes,
        watts: lowThenHigh(POWER) / 10,
        kwh: lowThenHigh(ENERGY) / 1000,
        hertz: word(FREQUENCY) / 10,
        powerFactor: word(POWER_FACTOR) / 100,
      };
    });
  }
  async resetEnergy(): Promise<boolean> {
    return (await this.part.attempt(() => this.ask([RESET_ENERGY], 4))) !== undefined;
  }
  /** Stores an address from 1 to 247 in the meter. New meters all have 1, so connect one at a time. */
  async setAddress(address: number): Promise<boolean> {
    checkAddress(address);
    const request = [WRITE_SINGLE_REGISTER, 0, MODBUS_RTU_ADDRESS, 0, address];
    if ((await this.part.attempt(() => this.ask(request, 8))) === undefined) return false;
    if (this.address !== GENERAL_ADDRESS) this.address = address;
    return true;
  }

  private async ask(request: readonly number[], replyBytes: number): Promise<DataView> {
    const crcAt = 1 + request.length;
    const bytes = bufferOf([this.address, ...request], crcAt + 2);
    const view = new DataView(bytes.buffer);
    view.setUint16(crcAt, modbusCrcOf(view, 0, crcAt), true);
    await sdk.sleep(SILENCE_MS);
    this.part.write(bytes);
    return await this.part.read(replyBytes, {
      timeoutMs: TIMEOUT_MS,
      header: this.address === GENERAL_ADDRESS ? [] : [this.address],
      isValid: (reply) => reply.getUint8(1) === request[0] && modbusCrcOf(reply, 0, replyBytes) === 0,
    });
  }
}

function checkAddress(address: number): void {
  if (!(address >= 1 && address <= 247)) throw new RangeError("A PZEM-004T's address must be 1 to 247.");
}
