/** A character LCD with the ROM A00, behind the usual adapter with a PCF8574. */
import { checkOptions } from "../../protocols/options.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";
import { Hd44780Controller } from "./hd44780-controller.ts";

const RS = 0x01;
const RW = 0x02;
const E = 0x04;
const BACKLIGHT = 0x08;
const SYMBOLS = "¥→←°äßµöΩü█";
const SYMBOL_CODES = [0x5c, 0x7e, 0x7f, 0xdf, 0xe1, 0xe2, 0xe4, 0xef, 0xf4, 0xf5, 0xff];

export class Hd44780 implements Part {
  readonly title = "HD44780";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"];
  readonly #columns: number;
  readonly #rows: number;
  #controller = new Hd44780Controller(0);
  #port = 0xff;

  /** The default is 16 columns and 2 rows, at 0x27. */
  constructor(options: I2cPins & Readonly<Partial<Record<"address" | "columns" | "rows", number>>>) {
    checkOptions("parts", options, {
      sda: "number",
      scl: "number",
      address: "number",
      columns: "number",
      rows: "number",
    });
    this.#columns = options.columns ?? 16;
    this.#rows = options.rows ?? 2;
    this.i2c = new I2cTarget(options, options.address ?? 0x27, {
      begin: () => true,
      write: (byte) => this.#write(byte),
      read: () => this.#read(),
    });
    this.leads = this.i2c.leads;
  }

  /** The text of each row, without blanks at its end. ▒ stands for a Japanese or self-made character. */
  get lines(): readonly string[] {
    const length = this.#columns;
    const codesOf = (row: number) =>
      Array.from({ length }, (_, column) => this.#controller.codeAt(row & 1, (row >> 1) * length + column));
    return Array.from({ length: this.#rows }, (_, row) => codesOf(row).map(characterOf).join("").trimEnd());
  }
  get isLit(): boolean {
    return (this.#port & BACKLIGHT) !== 0;
  }

  show(): readonly string[] {
    return this.lines.map((line) => `│ ${line}`);
  }

  reset(): void {
    this.i2c.reset();
    this.#port = 0xff;
    this.#controller = new Hd44780Controller(this.leads.sda.time.nowNs);
  }

  #write(byte: number): boolean {
    const port = this.#port;
    const strobe = { isData: (port & RS) !== 0, isRead: (port & RW) !== 0, nibble: port >> 4 };
    if (port & ~byte & E) this.#controller.latch(strobe, this.leads.sda.time.nowNs);
    this.#port = byte;
    return true;
  }

  #read(): number {
    const port = this.#port;
    if ((port & (RW | E)) !== (RW | E)) return port;
    return port & ((this.#controller.output((port & RS) !== 0, this.leads.sda.time.nowNs) << 4) | 15);
  }
}

function characterOf(code: number): string {
  return (
    SYMBOLS[SYMBOL_CODES.indexOf(code)] ?? (code >= 0x20 && code < 0x7e ? String.fromCharCode(code) : "▒")
  );
}
