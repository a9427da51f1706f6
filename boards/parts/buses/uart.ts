/**
 * Both halves of a UART. A wrong baud rate or parity garbles what it would on a real line.
 *
 * A character has ten or more bits, and playing each costs two events. That is needed only if somebody could
 * tell the difference. So where only receivers of the same format listen, the wire stays high, and they get
 * the whole byte at the time when they would have sampled its stop bit. If anything reads or changes the wire
 * before that time, the rest of the character is played bit by bit.
 *
 * The inner characters of a frame can pass without any event. Whoever takes them gets them together when the last of
 * them has passed, or earlier if somebody looks at the wire or reads the UART.
 */
import { SECOND } from "../timeline.ts";
import { Lead, type Level, type Wire } from "../wire.ts";

/** Eight data bits. */
export interface UartFormat {
  readonly baud: number;
  readonly parity?: "none" | "even" | "odd";
  readonly stopBits?: 1 | 2;
}

export interface UartReceiverOptions {
  readonly pin: number;
  readonly pullUp: boolean;
  /** Undefined while it does not listen. */
  readonly format: () => UartFormat | undefined;
  /** `isWhole`: parity and stop bit were right. */
  readonly onByte: (byte: number, isWhole: boolean) => void;
  /** Gets the inner characters of a frame some time after their arrival. Without it, onByte() gets each in time. */
  readonly onInner?: (bytes: readonly number[]) => void;
}

interface Character {
  readonly byte: number;
  readonly format: UartFormat;
  /** A character of the same frame follows, so nobody needs to be woken for this one. */
  readonly isInner?: boolean;
}

export interface UartReceiver extends Lead {
  /** The transmitter that has last sent it a whole character. */
  readonly sender: UartTransmitter | undefined;
}

/** This share of a character absorbs the rounding of times. */
const ROUNDING = 1e-6;

export function characterNs(format: UartFormat): number {
  return (sentBitsOf(format) * SECOND) / format.baud;
}

export function uartReceiver(options: UartReceiverOptions): UartReceiver {
  return new Receiver(options);
}

export class UartTransmitter {
  readonly lead: Lead;
  /** When the last stop bit will have left. */
  idleAtNs = 0;
  readonly #waiting: Character[] = [];
  #stop: (() => void) | undefined;
  /** The character that is being sent whole. */
  #whole: { readonly character: Character; readonly startNs: number } | undefined;
  /** It is set while characters pass without events. They stay in the queue until then. */
  #passUntil: ((nowNs: number, isLast: boolean) => void) | undefined;

  constructor(pin: number) {
    this.lead = new Lead(pin);
  }

  send(bytes: Iterable<number>, format: UartFormat, isInner = false): void {
    const { nowNs } = this.lead.time;
    const before = this.#waiting.length;
    for (const byte of bytes) this.#waiting.push({ byte: byte & 0xff, format, isInner });
    const bits = (this.#waiting.length - before) * sentBitsOf(format);
    this.idleAtNs = Math.max(this.idleAtNs, nowNs) + bits * (SECOND / format.baud);
    if (this.#stop === undefined) this.#begin(nowNs);
  }

  /**
   * Takes the characters that have yet to arrive, up to but without the last one or the next `delimiter`. The receiver
   * does not get them. `onEnd` gets the count of those that have passed, which is lower if catchUp() came between.
   */
  takeInner(delimiter: number, onEnd: (passed: number) => void): readonly number[] {
    const whole = this.#whole;
    if (whole === undefined) return [];
    const bytes = [whole.character, ...this.#waiting].map(({ byte }) => byte);
    const inner = bytes.slice(0, bytes.indexOf(delimiter));
    if (inner.length === 0) return inner;
    this.#stop?.();
    this.#whole = undefined;
    this.#waiting.unshift(whole.character);
    this.#skip(inner.length, whole.startNs, (passed) => onEnd(passed.length));
    return inner;
  }

  /** Hands over the inner characters that have passed. With `isLast`, the rest are sent one by one. */
  catchUp(isLast: boolean): void {
    if (this.#passUntil === undefined) return;
    // Asking for the time runs the events that are due, and one of them may end the skip.
    const { nowNs } = this.lead.time;
    this.#passUntil?.(nowNs, isLast);
  }

  /** Removes the last characters from the queue. */
  withdraw(count: number): void {
    for (const { format } of this.#waiting.splice(Math.max(0, this.#waiting.length - count)))
      this.idleAtNs -= characterNs(format);
    this.catchUp(true);
  }

  abort(): void {
    this.lead.wire?.reveal();
    this.#stop?.();
    this.#waiting.length = 0;
    this.idleAtNs = 0;
    this.#begin(0);
  }

  /** Begins the next character now, or releases the line if there is none. */
  #begin(nowNs: number): void {
    const character = this.#waiting.shift();
    if (character === undefined) {
      this.#stop = undefined;
      this.lead.drive(undefined);
    } else if (!this.#sendWhole(character, nowNs)) this.#play(character, 0, nowNs);
  }

  /** Sends the next character from `startNs` on, or then releases the line. */
  #goOn(startNs: number): void {
    const next = this.#waiting[0];
    if (next !== undefined && this.#sendWhole(next, startNs)) this.#waiting.shift();
    else this.#stop = this.lead.time.at(startNs, () => this.#begin(startNs));
  }

  /** Lets the first characters of the queue pass from `startNs` on, with one event for all of them. */
  #skip(count: number, startNs: number, onPassed: (bytes: readonly number[]) => void): void {
    const { format } = this.#waiting[0] as Character;
    const wire = this.lead.wire as Wire;
    const lengthNs = characterNs(format);
    const firstNs = startNs + ((sampledBitsOf(format) - 0.5) * SECOND) / format.baud;
    let done = 0;
    const passUntil = (nowNs: number, isLast: boolean): void => {
      const due = Math.min(count, Math.floor((nowNs - firstNs) / lengthNs + 1 + ROUNDING));
      if (due <= done && !isLast) return;
      const passed = this.#waiting.splice(0, due - done);
      done += passed.length;
      if (isLast) {
        this.#stop?.();
        this.#passUntil = undefined;
        wire.onReveal = undefined;
        this.#goOn(startNs + done * lengthNs);
      }
      onPassed(passed.map(({ byte }) => byte));
    };
    const lastNs = firstNs + (count - 1) * lengthNs;
    this.#stop = wire.time.at(lastNs, () => passUntil(lastNs, true));
    this.#passUntil = passUntil;
    wire.onReveal = (nowNs) => {
      passUntil(nowNs, true);
      wire.reveal();
    };
  }

  /** Drives the bit that began at `startNs`, and then those after it. */
  #play(character: Character, bit: number, startNs: number): void {
    const { byte, format } = character;
    const endNs = startNs + SECOND / format.baud;
    this.#stop = this.lead.time.at(endNs, () =>
      bit + 1 < sentBitsOf(format) ? this.#play(character, bit + 1, endNs) : this.#begin(endNs),
    );
    this.lead.drive(((levelsOf(byte, format) >> bit) & 1) as Level);
  }

  /** Returns false if the character has to be played. `startNs` may lie within the previous stop bit. */
  #sendWhole(character: Character, startNs: number): boolean {
    const { byte, format } = character;
    const { wire, time } = this.lead;
    const receivers = wire?.isHighAndUnwatched ? wire.listeners : [];
    const isReady = (lead: Lead): lead is Receiver => lead instanceof Receiver && lead.isReadyFor(format);
    if (wire === undefined || receivers.length === 0 || !receivers.every(isReady)) return false;
    this.lead.drive(1);
    this.#whole = receivers.length === 1 ? { character, startNs } : undefined;
    for (const receiver of receivers) receiver.sender = this;
    const bitNs = SECOND / format.baud;
    this.#stop = time.at(later(startNs + bitNs / 2, sampledBitsOf(format) - 1, bitNs), () => {
      wire.onReveal = undefined;
      this.#whole = undefined;
      const endNs = later(startNs, sentBitsOf(format), bitNs);
      const onInner = receivers.length === 1 ? receivers[0]?.onInner : undefined;
      if (onInner === undefined || !this.#waiting[0]?.isInner) this.#goOn(endNs);
      else this.#skip(this.#waiting.findLastIndex(({ isInner }) => isInner) + 1, endNs, onInner);
      for (const receiver of receivers) receiver.onByte(byte, true);
    });
    wire.onReveal = (nowNs) => {
      this.#stop?.();
      this.#whole = undefined;
      if (nowNs < startNs) {
        this.#waiting.unshift(character);
        this.#stop = time.at(startNs, () => this.#begin(startNs));
        return;
      }
      for (const receiver of receivers) receiver.joinLate(character, startNs, nowNs);
      const bit = Math.floor((nowNs - startNs) / bitNs);
      this.#play(character, bit, later(startNs, bit, bitNs));
    };
    return true;
  }
}

/** Samples each bit in its middle, and one stop bit only, as UARTs do. */
class Receiver extends Lead implements UartReceiver {
  sender: UartTransmitter | undefined;
  readonly onInner: UartReceiverOptions["onInner"];
  readonly onByte: UartReceiverOptions["onByte"];
  readonly #format: UartReceiverOptions["format"];
  #isReceiving = false;

  constructor({ pin, pullUp, format, onByte, onInner }: UartReceiverOptions) {
    super(pin, { pullUp, onChange: (level) => this.#hearEdge(level) });
    this.onByte = onByte;
    this.onInner = onInner;
    this.#format = format;
  }

  isReadyFor(sent: UartFormat): boolean {
    const own = this.#isReceiving ? undefined : this.#format();
    return own?.baud === sent.baud && (own.parity ?? "none") === (sent.parity ?? "none");
  }

  /** Goes on as if it had sampled the character from its start until now. */
  joinLate({ byte, format }: Character, startNs: number, nowNs: number): void {
    const bitNs = SECOND / format.baud;
    const count = Math.min(Math.round((nowNs - startNs) / bitNs), sampledBitsOf(format) - 1);
    const levels = levelsOf(byte, format) & ((1 << count) - 1);
    this.#sampleAt(later(startNs + bitNs / 2, count, bitNs), format, levels, count);
  }

  #hearEdge(level: Level): void {
    const format = level === 0 && !this.#isReceiving ? this.#format() : undefined;
    if (format !== undefined) this.#sampleAt(this.time.nowNs + SECOND / format.baud / 2, format, 0, 0);
  }

  /** `earlier` has the levels of the bits before this one. */
  #sampleAt(atNs: number, format: UartFormat, earlier: number, bit: number): void {
    this.#isReceiving = true;
    this.time.at(atNs, () => {
      const levels = earlier | (this.level << bit);
      this.#isReceiving = false;
      // The edge was a glitch if the start bit is high.
      if (levels & 1) return;
      const count = sampledBitsOf(format);
      if (bit + 1 < count) return this.#sampleAt(atNs + SECOND / format.baud, format, levels, bit + 1);
      const byte = (levels >> 1) & 0xff;
      this.onByte(byte, levels === (levelsOf(byte, format) & ((1 << count) - 1)));
    });
  }
}

/** Returns a character's levels as bits, with the start bit lowest. All bits from the stop bit on are 1. */
function levelsOf(byte: number, { parity = "none" }: UartFormat): number {
  let check = parity === "even" ? 0 : 1;
  if (parity !== "none") for (let rest = byte; rest > 0; rest >>= 1) check ^= rest & 1;
  return (byte << 1) | (check << 9) | (-1 << 10);
}

function sampledBitsOf({ parity = "none" }: UartFormat): number {
  return parity === "none" ? 10 : 11;
}

function sentBitsOf(format: UartFormat): number {
  return sampledBitsOf(format) + (format.stopBits ?? 1) - 1;
}

/** Adds one bit after the other, so that the time is rounded as it is when the bits are played. */
function later(fromNs: number, bits: number, bitNs: number): number {
  let ns = fromNs;
  for (let bit = 0; bit < bits; bit += 1) ns += bitNs;
  return ns;
}
