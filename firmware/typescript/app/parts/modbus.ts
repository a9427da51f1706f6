/** Modbus. The class queues requests for the SDK's driver, and copies its answers. */
import * as sdk from "tardigrade/firmware";
import { Modbus as ModbusDriver } from "tardigrade/firmware/drivers/modbus";
import { Turns, turnsOf } from "../buses/turns.ts";
import { succeeded } from "./status.ts";

const REQUESTS_MAX = 8;

/** The SDK's driver has one buffer for all lines. */
const driverTurns = new Turns();
const enables: sdk.Output[] = [];

export interface ModbusOptions {
  /** The pin at DE and /RE of an RS-485 transceiver that does not turn round by itself. */
  readonly enablePin?: number;
  /** How long to wait for an answer. The default is 500. */
  readonly timeoutMs?: number;
  /** Whether the device puts the low half of a 32-bit value into the first of its two registers. */
  readonly isLowWordFirst?: boolean;
}

/**
 * A Modbus RTU device. Addresses count from 0, so register 30001 of a manual is input 0. The requests of all
 * devices take turns, and a device's ninth open request fails as PART_BUSY. A failure is reported, and gives
 * undefined or false.
 */
export class Modbus {
  private readonly driver: ModbusDriver;
  private readonly lineTurns: Turns;
  private requests = 0;

  /** `unit` is 1 to 247. @setup */
  constructor(uart: sdk.Uart, unit: number, options?: ModbusOptions) {
    if (!(unit >= 1 && unit <= 247)) throw new RangeError("A Modbus unit must be 1 to 247.");
    const pin = options?.enablePin;
    const enable = pin === undefined ? null : enableAt(pin);
    this.driver = new ModbusDriver(uart, unit, enable, options?.timeoutMs ?? 500);
    this.driver.isLowWordFirst = options?.isLowWordFirst ?? false;
    this.lineTurns = turnsOf(uart);
  }
  /** The code of the exception in the last answer, if it was one. */
  get exception(): number | undefined {
    return this.driver.exception || undefined;
  }
  /** Reads 1 to 125 input registers, by function 4. */
  readInputs(address: number, count: number): Promise<Registers | undefined> {
    return this.request(() => this.driver.readInputs(address, count), address, count);
  }
  /** Reads 1 to 125 holding registers, by function 3. */
  readHoldings(address: number, count: number): Promise<Registers | undefined> {
    return this.request(() => this.driver.readHoldings(address, count), address, count);
  }
  /** Writes a whole number from -32,768 to 65,535, by function 6. */
  writeRegister(address: number, value: number): Promise<boolean> {
    return this.write(fits(value, 0x1_0000), () => this.driver.writeRegister(address, value & 0xffff));
  }
  /** Writes 1 to 123 such numbers, by function 16. */
  writeRegisters(address: number, values: readonly number[]): Promise<boolean> {
    const bytes = new Uint8Array(2 * values.length);
    for (let at = 0; at < values.length; at += 1) {
      bytes[2 * at] = values[at] >> 8;
      bytes[2 * at + 1] = values[at];
    }
    const isValid = values.every((value) => fits(value, 0x1_0000));
    return this.write(isValid, () => this.driver.writeRegisters(address, bytes));
  }
  /** Writes a signed or unsigned 32-bit integer to two registers, by function 16. */
  writeInt32(address: number, value: number): Promise<boolean> {
    return this.write(fits(value, 0x1_0000_0000), () => this.driver.writeInt32(address, value | 0));
  }
  /** Writes a finite 32-bit float to two registers, by function 16. */
  writeFloat(address: number, value: number): Promise<boolean> {
    return this.write(Number.isFinite(value), () => this.driver.writeFloat(address, value));
  }
  /** Switches a coil, by function 5. */
  writeCoil(address: number, on: boolean): Promise<boolean> {
    return this.write(true, () => this.driver.writeCoil(address, on));
  }

  private async write(isValid: boolean, send: () => Promise<number>): Promise<boolean> {
    if (!isValid) return succeeded(-sdk.ARGUMENT, "modbus");
    return (await this.request(send, 0, 0)) !== undefined;
  }
  private async request(send: () => Promise<number>, first: number, count: number) {
    if (this.requests === REQUESTS_MAX) {
      sdk.reportError(sdk.PART_BUSY, "modbus");
      return undefined;
    }
    this.requests += 1;
    await this.lineTurns.take();
    await driverTurns.take();
    try {
      if (!succeeded(await send(), "modbus")) return undefined;
      const words = new Uint16Array(count);
      for (let at = 0; at < count; at += 1) words[at] = this.driver.register(at);
      return new Registers(first, words, this.driver.isLowWordFirst);
    } finally {
      driverTurns.pass();
      this.lineTurns.pass();
      this.requests -= 1;
    }
  }
}

/**
 * The registers of one answer, by their addresses in the device. One that was not read throws a RangeError.
 */
export class Registers {
  /** @internal */
  constructor(
    private readonly first: number,
    private readonly words: Uint16Array,
    private readonly isLowWordFirst: boolean,
  ) {}

  uint16(address: number): number {
    const at = address - this.first;
    if (at >= 0 && at < this.words.length) return this.words[at];
    throw new RangeError("This register was not read. Pass its address in the device, or read more.");
  }
  int16(address: number): number {
    return (this.uint16(address) << 16) >> 16;
  }
  uint32(address: number): number {
    return this.int32(address) >>> 0;
  }
  int32(address: number): number {
    const first = this.uint16(address);
    const second = this.uint16(address + 1);
    return this.isLowWordFirst ? (second << 16) | first : (first << 16) | second;
  }
  float(address: number): number {
    const bits = new DataView(new ArrayBuffer(4));
    bits.setInt32(0, this.int32(address));
    return bits.getFloat32(0);
  }
}

/** Returns the one output that all devices behind a transceiver share. */
function enableAt(pin: number): sdk.Output {
  for (const enable of enables) if (enable.pin === pin) return enable;
  const enable = new sdk.Output(pin, sdk.LOW);
  enables.push(enable);
  return enable;
}

/** Returns whether a value fits a signed or an unsigned integer that has `size` values. */
function fits(value: number, size: number): boolean {
  return Number.isInteger(value) && value >= -size / 2 && value < size;
}
