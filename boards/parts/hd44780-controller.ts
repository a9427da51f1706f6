/**
 * The instructions and memories of Hitachi's HD44780, with DB0 to DB3 unconnected. The cursor is not shown.
 */
import { MS, US } from "./timeline.ts";

const POWER_ON_NS = 40 * MS;
const INSTRUCTION_NS = 37 * US;
const HOME_NS = 1520 * US;
const SECOND_LINE = 0x40;
const DDRAM_BYTES = 80;
const CGRAM_BYTES = 64;
const BLANK = 0x20;

/** The pins while E is high. */
export interface Strobe {
  readonly isData: boolean;
  readonly isRead: boolean;
  readonly nibble: number;
}

export class Hd44780Controller {
  readonly #ddram = new Uint8Array(DDRAM_BYTES).fill(BLANK);
  readonly #cgram = new Uint8Array(CGRAM_BYTES);
  #memory = this.#ddram;
  #index = 0;
  #step = 1;
  #shift = 0;
  #shiftsOnWrite = false;
  #isOn = false;
  #hasTwoLines = false;
  #hasFourBits = false;
  #highNibble: number | undefined;
  #busyUntilNs: number;

  constructor(poweredNs: number) {
    this.#busyUntilNs = poweredNs + POWER_ON_NS;
  }

  /** Returns the code of the character that is shown at a place of line 0 or 1. */
  codeAt(line: number, place: number): number {
    if (!this.#isOn || (line === 1 && !this.#hasTwoLines)) return BLANK;
    return this.#ddram[line * this.#lineBytes + wrap(place + this.#shift, this.#lineBytes)] as number;
  }

  /** Returns what the controller puts on DB4 to DB7 during a read. */
  output(isData: boolean, nowNs: number): number {
    const isSecondLine = this.#memory === this.#ddram && this.#index >= this.#lineBytes;
    const address = isSecondLine ? SECOND_LINE + this.#index - this.#lineBytes : this.#index;
    const status = (nowNs < this.#busyUntilNs ? 0x80 : 0) | address;
    const byte = isData ? (this.#memory[this.#index] as number) : status;
    return this.#highNibble === undefined ? byte >> 4 : byte & 15;
  }

  /** Takes the falling edge of E. What is written while the controller is busy is lost. */
  latch({ isData, isRead, nibble }: Strobe, nowNs: number): void {
    if (!isRead && nowNs < this.#busyUntilNs) return;
    if (this.#hasFourBits && this.#highNibble === undefined) {
      this.#highNibble = nibble;
      return;
    }
    // The unconnected pins have pull-ups.
    const byte = this.#highNibble === undefined ? (nibble << 4) | 15 : (this.#highNibble << 4) | nibble;
    this.#highNibble = undefined;
    if (isRead && isData) this.#move(this.#step);
    if (isRead) return;
    this.#busyUntilNs = nowNs + (!isData && byte < 4 ? HOME_NS : INSTRUCTION_NS);
    if (isData) this.#write(byte);
    else this.#execute(byte);
  }

  get #lineBytes(): number {
    return this.#hasTwoLines ? DDRAM_BYTES / 2 : DDRAM_BYTES;
  }

  #write(byte: number): void {
    this.#memory[this.#index] = byte;
    this.#move(this.#step);
    if (this.#shiftsOnWrite && this.#memory === this.#ddram) this.#shift += this.#step;
  }

  #move(step: number): void {
    this.#index = wrap(this.#index + step, this.#memory.length);
  }

  /** Runs the instruction that the highest set bit selects. */
  #execute(byte: number): void {
    if (byte & 0x80) this.#setDdramAddress(byte & 0x7f);
    else if (byte & 0x40) {
      this.#memory = this.#cgram;
      this.#index = byte & 0x3f;
    } else if (byte & 0x20) {
      this.#hasFourBits = (byte & 0x10) === 0;
      this.#hasTwoLines = (byte & 0x08) !== 0;
    } else if (byte & 0x10) this.#shiftCursorOrDisplay(byte);
    else if (byte & 0x08) this.#isOn = (byte & 0x04) !== 0;
    else if (byte & 0x04) {
      this.#step = byte & 0x02 ? 1 : -1;
      this.#shiftsOnWrite = (byte & 0x01) !== 0;
    } else if (byte !== 0) this.#returnHome(byte === 1);
  }

  #shiftCursorOrDisplay(byte: number): void {
    const right = byte & 0x04 ? 1 : -1;
    if (byte & 0x08) this.#shift -= right;
    else this.#move(right);
  }

  #setDdramAddress(address: number): void {
    const isSecondLine = this.#hasTwoLines && address >= SECOND_LINE;
    this.#memory = this.#ddram;
    this.#index = (isSecondLine ? this.#lineBytes + address - SECOND_LINE : address) % DDRAM_BYTES;
  }

  #returnHome(clears: boolean): void {
    this.#setDdramAddress(0);
    this.#shift = 0;
    if (!clears) return;
    this.#ddram.fill(BLANK);
    this.#step = 1;
  }
}

function wrap(value: number, size: number): number {
  return ((value % size) + size) % size;
}
