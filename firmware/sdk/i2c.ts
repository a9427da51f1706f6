/** I2C, with the board as the only controller. */
import { CAPABILITY_I2C } from "../../assembly/codec/limits.generated";
import { ARGUMENT, PART_MISSING } from "../../assembly/errors/codes.generated";
import { announce, USES_I2C_HZ, USES_I2C_TIMEOUT_MS } from "./announce";
import { claimTwo } from "./claim";
import * as tardi from "./tardi";

/** The others are reserved (UM10204, table 4). */
const FIRST_ADDRESS: i32 = 0x08;
const LAST_ADDRESS: i32 = 0x77;
/** As in firmware/system/app-peripherals.ts. */
const WHEN_STOPPED: u32 = u32.MAX_VALUE;

/**
 * An I2C bus on any two pins. It needs the capability `i2c`, and a 4.7 kΩ pull-up to 3V3 on each pin unless a
 * module has them. `hz` (10,000 to 400,000) is the maximum clock rate. A Pico reaches it with its own
 * controller, if `sda` is even and `scl` is the next pin. On other pins it reaches 210,000. A part may
 * stretch the clock by `timeoutMs` (up to 500) in each transfer. Addresses have 7 bits. Calls block until the
 * transfer ends. They fail with -PART_MISSING (the address was not acknowledged), -PART_REFUSED (a byte was
 * not acknowledged), -BUS_TIMEOUT, or -BUS_STUCK (nine clock pulses did not free the bus). `status` is 0,
 * -PIN_INVALID, -CAPABILITY_DENIED or -NOT_SUPPORTED.
 */
export class I2c {
  readonly status: i32;
  private readonly pins: u32;
  private readonly bytes: StaticArray<u8> = new StaticArray<u8>(3);

  constructor(
    sda: u32,
    scl: u32,
    private readonly hz: u32 = 100_000,
    private readonly timeoutMs: u32 = 25,
  ) {
    announce(USES_I2C_HZ, hz);
    announce(USES_I2C_TIMEOUT_MS, timeoutMs);
    this.pins = sda | (scl << 8);
    this.status = claimTwo(sda, scl, CAPABILITY_I2C);
  }

  /**
   * Writes the first `writes` bytes of `bytes`. After a repeated start, it reads `reads` bytes into the same
   * array. Both counts can be 0 to 256.
   */
  transfer(address: u32, bytes: StaticArray<u8>, writes: i32, reads: i32 = 0): i32 {
    if (this.status < 0) return this.status;
    if (max<u32>(writes, reads) > <u32>bytes.length) return -ARGUMENT;
    const ptr = changetype<usize>(bytes);
    // The system refuses a timeout that is too long, so the product must not wrap around.
    const timeoutUs = min<u32>(this.timeoutMs, u32.MAX_VALUE / 1000) * 1000;
    return tardi.i2c_transfer(this.pins, this.hz, timeoutUs, address, ptr, writes, reads);
  }
  /** Returns the byte in a register, or a negative error code. */
  readRegister(address: u32, register: u32): i32 {
    const status = this.readRegisters(address, register, this.bytes);
    return status < 0 ? status : <i32>this.bytes[0];
  }
  /** Reads `count` bytes into `into`, starting at `register`. */
  readRegisters(address: u32, register: u32, into: StaticArray<u8>, count: i32 = 1): i32 {
    if (into.length > 0) into[0] = <u8>register;
    return this.transfer(address, into, 1, count);
  }
  writeRegister(address: u32, register: u32, value: u32): i32 {
    this.bytes[0] = <u8>register;
    this.bytes[1] = <u8>value;
    return this.transfer(address, this.bytes, 2);
  }
  /** Reads a 16-bit register, high byte first. Returns 0 to 65535, or a negative error code. */
  readWord(address: u32, register: u32): i32 {
    const status = this.readRegisters(address, register, this.bytes, 2);
    return status < 0 ? status : (i32(this.bytes[0]) << 8) | this.bytes[1];
  }
  writeWord(address: u32, register: u32, word: u32): i32 {
    this.bytes[0] = <u8>register;
    this.bytes[1] = <u8>(word >> 8);
    this.bytes[2] = <u8>word;
    return this.transfer(address, this.bytes, 3);
  }
  /**
   * Names the message that makes a pin expander release its outputs: a register, and then `value` for each of two ports. It
   * is sent now, and whenever the app stops. An expander counts among the 16 outputs with a safe level. The app traps if
   * there is no room, or if the base is too old for this.
   */
  releaseWhenStopped(address: u32, register: u32, value: u32): void {
    if (this.writeWord(address, register, value * 0x101) == -ARGUMENT || this.status < 0) return;
    const ptr = changetype<usize>(this.bytes);
    if (tardi.i2c_transfer(this.pins, this.hz, WHEN_STOPPED, address, ptr, 2, 0) < 0) unreachable();
  }
  /** Returns the lowest address above `after` at which a part responds, or -PART_MISSING if there is none. */
  scan(after: i32 = 0): i32 {
    for (let address = max(after + 1, FIRST_ADDRESS); address <= LAST_ADDRESS; address += 1) {
      const status = this.transfer(address, this.bytes, 0);
      if (status != -PART_MISSING) return status < 0 ? status : address;
    }
    return -PART_MISSING;
  }
}
