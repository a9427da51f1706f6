/** Displays and lights. This is Hitachi's HD44780, with its 4-bit interface behind a PCF8574. */
import * as sdk from "tardigrade/firmware";
import { PartError } from "../buses/attempts.ts";
import { I2cPart } from "../buses/i2c-part.ts";

/** The PCF8574's pins. P4 to P7 are DB4 to DB7. */
const RS = 0x01;
const RW = 0x02;
const E = 0x04;
const BACKLIGHT = 0x08;

const CLEAR_DISPLAY = 0x01;
const ENTRY_MODE_INCREMENT = 0x06;
const DISPLAY_ON = 0x0c;
const FUNCTION_SET = 0x20;
const EIGHT_BITS = 0x10;
const TWO_LINES = 0x08;
const SET_DDRAM_ADDRESS = 0x80;
const SECOND_LINE = 0x40;
const DDRAM_BYTES = 80;

const POWER_ON_MS = 50;
const SLOW_INSTRUCTION_MS = 5;

/** The character ROM A00 has these beyond ASCII, and lacks the backslash and the tilde. */
const SYMBOLS = "°äßµöΩü";
const SYMBOL_CODES = [0xdf, 0xe1, 0xe2, 0xe4, 0xef, 0xf4, 0xf5];
const BLANK = 0x20;
const QUESTION_MARK = 0x3f;

export interface Hd44780Options {
  /** The default is 0x27. A module with a PCF8574A has 0x3f. */
  readonly address?: number;
  /** The default is 16. */
  readonly columns?: 8 | 16 | 20 | 24 | 40;
  /** The default is 2. */
  readonly rows?: 1 | 2 | 4;
}

/**
 * A character LCD with the usual I2C adapter. It shows °äöüßµΩ, and ASCII without the backslash and the
 * tilde. Changes are sent in the background. A failure is reported, and the next call then restores all rows.
 */
export class Hd44780 {
  private readonly part: I2cPart;
  private readonly columns: number;
  private readonly rows: number;
  private readonly cells: Uint8Array;
  private backlight = BACKLIGHT;
  /** The rows that have to be sent, with one bit each. */
  private changed = 0;
  private isInitialized = false;
  private isUpdating = false;

  /** @setup */
  constructor(bus: sdk.I2c, options?: Hd44780Options) {
    this.columns = options?.columns ?? 16;
    this.rows = options?.rows ?? 2;
    if (this.columns * this.rows > DDRAM_BYTES) throw new RangeError("An HD44780 has at most 80 characters.");
    this.cells = new Uint8Array(this.columns * this.rows).fill(BLANK);
    this.part = new I2cPart("hd44780", bus, options?.address ?? 0x27);
  }
  /** Replaces a row, counted from 0. Text that is too long is cut, and an unknown character shows as ?. */
  print(row: number, text: string): void {
    if ((row & 3) !== row || row >= this.rows) {
      sdk.reportError(sdk.ARGUMENT, "hd44780");
      return;
    }
    for (let column = 0; column < this.columns; column += 1)
      this.cells[row * this.columns + column] = column < text.length ? codeOf(text[column]) : BLANK;
    void this.update(row);
  }
  setBacklight(on: boolean): void {
    this.backlight = on ? BACKLIGHT : 0;
    void this.update(0);
  }

  private async update(row: number): Promise<void> {
    this.changed |= 1 << row;
    if (this.isUpdating) return;
    this.isUpdating = true;
    do {
      // A failure may fall between the two halves of a byte, which only an initialization repairs.
      this.isInitialized = (await this.part.attempt(() => this.sendChanges())) ?? false;
    } while (this.isInitialized && this.changed !== 0);
    this.isUpdating = false;
  }
  private async sendChanges(): Promise<boolean> {
    if (!this.isInitialized || this.hasLostPower()) await this.initialize();
    for (let row = 0; row < this.rows; row += 1) {
      if ((this.changed & (1 << row)) === 0) continue;
      this.changed &= ~(1 << row);
      // Rows 2 and 3 continue the lines of rows 0 and 1.
      this.send(SET_DDRAM_ADDRESS | ((row & 1) * SECOND_LINE + (row >> 1) * this.columns), 0);
      for (let column = 0; column < this.columns; column += 1) {
        await sdk.sleep(1);
        if (this.hasLostPower()) throw new PartError("PART_DATA");
        this.send(this.cells[row * this.columns + column], RS);
      }
    }
    return true;
  }
  /** Follows "Initializing by Instruction", which works from any state of the interface. */
  private async initialize(): Promise<void> {
    await sdk.sleep(POWER_ON_MS);
    for (let times = 0; times < 3; times += 1) {
      this.pulse(FUNCTION_SET | EIGHT_BITS);
      await sdk.sleep(SLOW_INSTRUCTION_MS);
    }
    this.pulse(FUNCTION_SET);
    this.send(FUNCTION_SET | (this.rows > 1 ? TWO_LINES : 0), 0);
    this.send(CLEAR_DISPLAY, 0);
    await sdk.sleep(SLOW_INSTRUCTION_MS);
    this.send(ENTRY_MODE_INCREMENT, 0);
    this.send(DISPLAY_ON, 0);
    this.changed = (1 << this.rows) - 1;
  }
  /** Reads RW, which this driver never raises. The PCF8574 starts with all pins high. */
  private hasLostPower(): boolean {
    return (this.part.read(1).getUint8(0) & RW) !== 0;
  }
  private send(byte: number, rs: number): void {
    this.pulse((byte & 0xf0) | rs);
    this.pulse(((byte << 4) & 0xf0) | rs);
  }
  /** Sends half a byte. Even at 400 kHz, that takes longer than the 37 µs of an instruction. */
  private pulse(pins: number): void {
    const port = pins | this.backlight;
    this.part.write([port, port | E, port]);
  }
}

function codeOf(character: string): number {
  const code = character.charCodeAt(0);
  if (code >= BLANK && code < 0x7e && character !== "\\") return code;
  const at = SYMBOLS.indexOf(character);
  return at < 0 ? QUESTION_MARK : SYMBOL_CODES[at];
}
