/**
 * The 1-Wire interface of a part: reset, time slots and the ROM commands. Its timing is the least forgiving
 * that the DS18B20's data sheet allows, so that a master which works here has kept to all of it.
 */
import { checkOptions } from "../../../protocols/options.ts";
import { US } from "../timeline.ts";
import { Lead, type Level } from "../wire.ts";

/** A part's side of a transaction: it yields its bit for each slot, 1 to listen, and gets the line's. */
export type Slots<Result = void> = Generator<number, Result, number>;

const RESET_NS = 480 * US;
/** Every device is low between these two. */
const PRESENCE_FROM_NS = 60 * US;
const PRESENCE_UNTIL_NS = 75 * US;
/** A device samples somewhere between these two, and its own 0 is valid up to the first. */
const SAMPLE_FROM_NS = 15 * US;
const SLOT_NS = 60 * US;
const ZERO_NS_MAX = 120 * US;

const READ_ROM = 0x33;
const MATCH_ROM = 0x55;
const SKIP_ROM = 0xcc;
const SEARCH_ROM = 0xf0;

/** The CRC of Maxim's application note 27. */
export function oneWireCrc(bytes: readonly number[]): number {
  let register = 0;
  for (const byte of bytes) {
    register ^= byte;
    for (let shifts = 0; shifts < 8; shifts += 1)
      register = register & 1 ? (register >> 1) ^ 0x8c : register >> 1;
  }
  return register;
}

export function* receiveByte(): Slots<number> {
  let byte = 0;
  for (let bit = 0; bit < 8; bit += 1) byte |= (yield 1) << bit;
  return byte;
}

export function* sendBytes(bytes: readonly number[]): Slots {
  for (const bit of bitsOf(bytes)) yield bit;
}

function bitsOf(bytes: readonly number[]): readonly number[] {
  return bytes.flatMap((byte) => Array.from({ length: 8 }, (_, bit) => (byte >> bit) & 1));
}

export class OneWireDevice {
  readonly lead: Lead;
  /** The family code, serial number and CRC, in the order in which they are sent. */
  readonly rom: readonly number[];
  readonly #selected: () => Slots;
  /** Undefined while it waits for a reset. */
  #slots: Slots | undefined;
  #bit = 1;
  #fellNs = 0;
  #deafUntilNs = 0;

  constructor(options: { pin: number; family: number; serial: number; selected: () => Slots }) {
    checkOptions("parts", options, {
      pin: "any",
      family: "number",
      serial: "number",
      selected: "function",
    });
    const serial = Array.from({ length: 6 }, (_, at) => Math.floor(options.serial / 256 ** at) % 256);
    this.rom = [options.family, ...serial, oneWireCrc([options.family, ...serial])];
    this.#selected = options.selected;
    this.lead = new Lead(options.pin, { pullUp: true, onChange: (level) => this.#changed(level) });
  }

  reset(): void {
    this.#slots = undefined;
  }

  #changed(level: Level): void {
    const { nowNs } = this.lead.time;
    const sinceNs = Math.round(nowNs - this.#fellNs);
    if (level === 0) this.#fellNs = nowNs;
    if (level === 1 && sinceNs >= RESET_NS) this.#answerReset(nowNs);
    else if (this.#slots !== undefined && nowNs >= this.#deafUntilNs) {
      if (level === 0) this.#beginSlot(sinceNs);
      else this.#endSlot(sinceNs);
    }
  }

  #answerReset(nowNs: number): void {
    this.#deafUntilNs = nowNs + RESET_NS - 1;
    this.lead.time.after(PRESENCE_FROM_NS, () => this.#pullLow(PRESENCE_UNTIL_NS - PRESENCE_FROM_NS));
    this.#slots = this.#transaction();
    this.#next(1);
  }
  #beginSlot(sinceLastNs: number): void {
    if (sinceLastNs < SLOT_NS) this.reset();
    else if (this.#bit === 0) this.#pullLow(SAMPLE_FROM_NS);
  }
  #endSlot(lowNs: number): void {
    if (lowNs <= SAMPLE_FROM_NS) this.#next(1);
    else if (lowNs >= SLOT_NS && lowNs <= ZERO_NS_MAX) this.#next(0);
    else this.reset();
  }
  #next(heard: number): void {
    const step = this.#slots?.next(heard);
    if (step === undefined || step.done) this.reset();
    else this.#bit = step.value;
  }
  #pullLow(ns: number): void {
    this.lead.drive(0);
    this.lead.time.after(ns, () => this.lead.drive(undefined));
  }

  *#transaction(): Slots {
    const command = yield* receiveByte();
    if (command === SEARCH_ROM) return yield* this.#search();
    if (command === READ_ROM) yield* sendBytes(this.rom);
    else if (command === MATCH_ROM) {
      for (const byte of this.rom) if ((yield* receiveByte()) !== byte) return;
    } else if (command !== SKIP_ROM) return;
    yield* this.#selected();
  }
  *#search(): Slots {
    for (const bit of bitsOf(this.rom)) {
      yield bit;
      yield bit ^ 1;
      if ((yield 1) !== bit) return;
    }
  }
}
