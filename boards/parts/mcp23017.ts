/** Microchip MCP23017 on I2C, with its registers in pairs as after a reset. Interrupts are not modelled. */
import { checkOptions } from "../../protocols/options.ts";
import { byteRegisters } from "./buses/byte-registers.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";

const [IODIR, IPOL, GPPU, GPIO, OLAT, REGISTERS] = [0x00, 0x02, 0x0c, 0x12, 0x14, 0x16];

export class Mcp23017 implements Part {
  readonly title = "MCP23017";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  /** A bit set of the pins that a switch connects to ground. GPA0 is the lowest bit. */
  grounded = 0;
  readonly #registers = new Uint8Array(REGISTERS);

  constructor(options: I2cPins & { readonly address?: number }) {
    checkOptions("parts", options, { sda: "number", scl: "number", address: "number" });
    const isPort = (register: number): boolean => (register & ~1) === GPIO;
    const device = byteRegisters({
      read: (register) =>
        isPort(register) ? (this.#levels() >> (8 * (register & 1))) & 0xff : (this.#registers[register] ?? 0),
      write: (register, byte) => {
        this.#registers[isPort(register) ? OLAT + (register & 1) : register] = byte;
      },
      next: (register) => (register + 1) % REGISTERS,
    });
    this.i2c = new I2cTarget(options, options.address ?? 0x20, device);
    this.leads = this.i2c.leads;
  }

  /** A bit set of the outputs that are high. */
  get outputs(): number {
    return this.#pair(OLAT) & ~this.#pair(IODIR);
  }

  show(): readonly string[] {
    return [`outputs ${this.outputs.toString(2).padStart(16, "0")}`];
  }

  reset(): void {
    this.i2c.reset();
    this.#registers.fill(0).fill(0xff, IODIR, IODIR + 2);
  }

  /** An open input without its pull-up reads 0. */
  #levels(): number {
    return this.outputs | (((this.#pair(GPPU) & ~this.grounded) ^ this.#pair(IPOL)) & this.#pair(IODIR));
  }
  #pair(register: number): number {
    return new DataView(this.#registers.buffer).getUint16(register, true);
  }
}
