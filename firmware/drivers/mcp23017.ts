/** Microchip MCP23017, which adds 16 pins over I2C. */
import { ARGUMENT, I2c, reported } from "tardigrade/firmware";

/** The registers of port A. Each is followed by that of port B. */
const IODIR: u32 = 0x00;
const GPPU: u32 = 0x0c;
const GPIO: u32 = 0x12;
const OLAT: u32 = 0x14;
const PINS: u32 = 16;

/**
 * An expander at 0x20 to 0x27. Pins 0 to 7 are GPA0 to GPA7, and 8 to 15 GPB0 to GPB7. All begin as inputs
 * with a pull-up. Calls can fail with -ARGUMENT or a code of I2c. When the app stops, its outputs float, as they
 * do at power-on.
 */
export class Mcp23017 {
  private inputs: u32 = 0xffff;
  private pullUps: u32 = 0xffff;
  private levels: u32 = 0;
  private status: i32 = 0;

  constructor(
    private readonly bus: I2c,
    private readonly address: u32 = 0x20,
  ) {
    bus.releaseWhenStopped(address, IODIR, 0xff);
  }

  /** Makes a pin an output with this level. Returns 0. */
  write(pin: u32, level: bool): i32 {
    if (pin >= PINS) return -ARGUMENT;
    this.inputs &= ~(1 << pin);
    // A pull-up could switch a transistor on when the output is released.
    this.pullUps &= ~(1 << pin);
    this.levels = (this.levels & ~(1 << pin)) | (u32(level) << pin);
    return this.noted(this.configure());
  }
  /** Makes a pin an input. Returns 0. */
  release(pin: u32, hasPullUp: bool = true): i32 {
    if (pin >= PINS) return -ARGUMENT;
    this.inputs |= 1 << pin;
    this.pullUps = (this.pullUps & ~(1 << pin)) | (u32(hasPullUp) << pin);
    return this.noted(this.configure());
  }
  /** Returns a pin's level, 0 or 1, or a negative error code. */
  read(pin: u32): i32 {
    const levels = pin < PINS ? this.readAll() : -ARGUMENT;
    return levels < 0 ? levels : (levels >> pin) & 1;
  }
  /** Returns the levels of all pins, with pin 0 in the lowest bit, or a negative error code. */
  readAll(): i32 {
    const status = this.configure();
    const word = this.noted(status < 0 ? status : this.bus.readWord(this.address, GPIO));
    return word < 0 ? word : i32(bswap<u16>(u16(word)));
  }

  /** The part may have lost its supply since the last call. An output has its level before it drives. */
  private configure(): i32 {
    let status = this.put(OLAT, this.levels);
    if (status == 0) status = this.put(GPPU, this.pullUps);
    return status < 0 ? status : this.put(IODIR, this.inputs);
  }
  private put(register: u32, bits: u32): i32 {
    return this.bus.writeWord(this.address, register, bswap<u16>(u16(bits)));
  }
  private noted(result: i32): i32 {
    if (min(result, 0) != this.status) this.status = reported(min(result, 0), "mcp23017", this.address);
    return result;
  }
}
