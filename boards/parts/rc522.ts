/** NXP MFRC522 on SPI, and one ISO 14443 A card that can be selected. The card's memory is not modelled. */

import { TardigradeError } from "../../protocols/error.ts";
import { checkOptions } from "../../protocols/options.ts";
import { SpiTarget } from "./buses/spi-target.ts";
import type { Part } from "./circuit.ts";
import { MS, SECOND } from "./timeline.ts";

const [COMMAND, COM_IRQ, FIFO_DATA, FIFO_LEVEL, BIT_FRAMING] = [0x01, 0x04, 0x09, 0x0a, 0x0d];
const [TX_CONTROL, TX_ASK, T_MODE, T_PRESCALER, T_RELOAD, VERSION] = [0x14, 0x15, 0x2a, 0x2b, 0x2c, 0x37];
const [TRANSCEIVE, SOFT_RESET] = [0x0c, 0x0f];
const [TIMER_IRQ, RX_IRQ] = [0x01, 0x20];
const DIV_IRQ = 0x05;
const MODE = 0x11;
const CRC_RESULT = 0x21;
const CALC_CRC = 0x03;
const CRC_IRQ = 0x04;
const CRC_PRESETS = [0x0000, 0x6363, 0xa671, 0xffff];
const REQA = 0x26;
const WUPA = 0x52;
const HLTA = [0x50, 0x00];
const CARRIER_HZ = 13_560_000;
/** A byte and its parity bit, at 128 cycles of the carrier each. */
const BYTE_NS = (9 * 128 * SECOND) / CARRIER_HZ;
const CARD_START_NS = 5 * MS;

/** Returns a frame with its CRC_A. */
export function withCrcA(bytes: readonly number[], preset = 0x6363): readonly number[] {
  let crc = preset;
  for (const byte of bytes)
    for (let bit = 0; bit < 8; bit += 1) crc = (crc ^ (byte >> bit)) & 1 ? (crc >> 1) ^ 0x8408 : crc >> 1;
  return [...bytes, crc & 0xff, crc >> 8];
}

export class Rc522 implements Part {
  readonly title = "RC522";
  readonly leads: SpiTarget["leads"];
  /** Simulates a fault: one bit of each answer of the card is flipped. */
  isNoisy = false;
  readonly #registers = new Uint8Array(64);
  #uid = "";
  #fifo: number[] = [];
  #fieldSinceNs = Number.POSITIVE_INFINITY;
  /** The cascade level at which the card waits to be selected. */
  #level: number | undefined;
  #isHalted = false;

  constructor(options: Readonly<Record<"sck" | "mosi" | "miso" | "cs", number>>) {
    checkOptions("parts", options, { sck: "number", mosi: "number", miso: "number", cs: "number" });
    const { sck, mosi, miso, cs } = options;
    this.leads = new SpiTarget({ sck, mosi, miso, cs, answer: (received) => this.#access(received) }).leads;
  }

  /** The identifier of the card on the reader, as 8, 14 or 20 hexadecimal digits, or "" for no card. */
  get uid(): string {
    return this.#uid;
  }
  set uid(uid: string) {
    if (!/^([\da-f]{8}([\da-f]{6}){0,2})?$/i.test(uid))
      throw new TardigradeError(
        "ARGUMENT",
        `A card's uid has 8, 14 or 20 hexadecimal digits, unlike "${uid}".`,
      );
    this.#uid = uid;
    this.#isHalted = false;
    this.#level = undefined;
  }
  /** An identifier of four bytes as a number, or 0 for no card. */
  get card(): number {
    return Number.parseInt(this.#uid || "0", 16);
  }
  set card(card: number) {
    this.uid = card === 0 ? "" : card.toString(16).padStart(8, "0");
  }

  reset(): void {
    this.#registers.fill(0);
    this.#registers[VERSION] = 0x92;
    this.#registers[MODE] = 0x3f;
    this.#fifo = [];
    this.#write(TX_CONTROL, 0x80);
  }

  #access(received: readonly number[]): number {
    const [first = 0, last = 0] = [received[0], received.at(-1)];
    if (first & 0x80) return last & 0x80 ? this.#read((last >> 1) & 63) : 0;
    if (received.length > 1) this.#write(first >> 1, last);
    return 0;
  }

  #read(register: number): number {
    if (register === FIFO_LEVEL) return this.#fifo.length;
    return (register === FIFO_DATA ? this.#fifo.shift() : this.#registers[register]) ?? 0;
  }

  #write(register: number, byte: number): void {
    this.#registers[register] = [COM_IRQ, DIV_IRQ].includes(register) ? this.#read(register) & ~byte : byte;
    if (register === FIFO_DATA) this.#fifo.push(byte);
    else if (register === FIFO_LEVEL && byte & 0x80) this.#fifo = [];
    else if (register === COMMAND && byte === SOFT_RESET) this.reset();
    else if (register === COMMAND && byte === CALC_CRC) this.#calculateCrc();
    else if (register === BIT_FRAMING && byte & 0x80 && this.#read(COMMAND) === TRANSCEIVE)
      this.#transmit(byte & 7);
    else if (register === TX_CONTROL) this.#switchField((byte & 3) !== 0);
  }

  #switchField(isOn: boolean): void {
    this.#fieldSinceNs = isOn ? this.leads.cs.time.nowNs : Number.POSITIVE_INFINITY;
    this.#level = undefined;
    this.#isHalted = false;
  }

  #calculateCrc(): void {
    const frame = withCrcA(this.#fifo.splice(0), CRC_PRESETS[this.#read(MODE) & 3]);
    this.#registers.set(frame.slice(-2).reverse(), CRC_RESULT);
    this.#registers[DIV_IRQ] = CRC_IRQ;
  }

  #transmit(lastBits: number): void {
    const { time } = this.leads.cs;
    const frame = this.#fifo.splice(0);
    const isHeard =
      this.#uid !== "" && time.nowNs - this.#fieldSinceNs >= CARD_START_NS && this.#read(TX_ASK) & 0x40;
    const answer = isHeard ? this.#answer(frame, lastBits) : undefined;
    if (answer === undefined && !(this.#read(T_MODE) & 0x80)) return;
    const ticks = this.#read(T_RELOAD) * 256 + this.#read(T_RELOAD + 1) + 1;
    const timeoutNs = (ticks * (2 * this.#read(T_PRESCALER) + 1) * SECOND) / CARRIER_HZ;
    time.after(frame.length * BYTE_NS + (answer ? (answer.length + 1) * BYTE_NS : timeoutNs), () => {
      this.#fifo = (answer ?? []).map((byte, at) => (this.isNoisy && at === 1 ? byte ^ 1 : byte));
      this.#registers[COM_IRQ] = answer ? RX_IRQ : TIMER_IRQ;
    });
  }

  #answer(frame: readonly number[], lastBits: number): readonly number[] | undefined {
    const uid = (this.#uid.match(/../g) ?? []).map((pair) => Number.parseInt(pair, 16));
    const [level, lastLevel] = [this.#level, (uid.length - 4) / 3];
    if (level === undefined) {
      this.#isHalted ||= frame.join() === withCrcA(HLTA).join();
      const isCalled = frame[0] === WUPA || (frame[0] === REQA && !this.#isHalted);
      if (lastBits !== 7 || !isCalled) return undefined;
      this.#level = 0;
      return [(lastLevel << 6) | 0x04, 0x00];
    }
    const four = level === lastLevel ? uid.slice(-4) : [0x88, ...uid.slice(3 * level, 3 * level + 3)];
    const checked = [...four, four.reduce((sum, byte) => sum ^ byte)];
    const is = (expected: readonly number[]) => lastBits === 0 && frame.join() === expected.join();
    if (is([0x93 + 2 * level, 0x20])) return checked;
    const isSelected = is(withCrcA([0x93 + 2 * level, 0x70, ...checked]));
    this.#level = isSelected && level < lastLevel ? level + 1 : undefined;
    return isSelected ? withCrcA([level < lastLevel ? 0x04 : 0x08]) : undefined;
  }
}
