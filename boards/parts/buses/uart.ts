/** Both halves of a UART, bit by bit: a wrong baud rate or parity garbles what it would on a real line. */
import { SECOND } from "../timeline.ts";
import { Lead, type Level } from "../wire.ts";

/** Eight data bits. */
export interface UartFormat {
  readonly baud: number;
  readonly parity?: "none" | "even" | "odd";
  readonly stopBits?: 1 | 2;
}

function bitsOf(byte: number, { parity = "none", stopBits = 1 }: UartFormat): Level[] {
  const data = Array.from({ length: 8 }, (_, bit): Level => ((byte >> bit) & 1 ? 1 : 0));
  const isOdd = data.filter((bit) => bit === 1).length % 2 === 1;
  const check: Level[] = parity === "none" ? [] : [isOdd === (parity === "even") ? 1 : 0];
  return [0, ...data, ...check, ...new Array<Level>(stopBits).fill(1)];
}

export function characterNs(format: UartFormat): number {
  return (bitsOf(0, format).length * SECOND) / format.baud;
}

export class UartTransmitter {
  readonly lead: Lead;
  /** When the last stop bit will have left. */
  idleAtNs = 0;
  readonly #bits: { readonly level: Level; readonly ns: number }[] = [];
  #stop: (() => void) | undefined;

  constructor(pin: number) {
    this.lead = new Lead(pin);
  }

  send(bytes: Iterable<number>, format: UartFormat): void {
    const ns = SECOND / format.baud;
    const bits = [...bytes].flatMap((byte) => bitsOf(byte, format));
    for (const level of bits) this.#bits.push({ level, ns });
    this.idleAtNs = Math.max(this.idleAtNs, this.lead.time.nowNs) + bits.length * ns;
    if (this.#stop === undefined) this.#shift();
  }

  abort(): void {
    this.#stop?.();
    this.#bits.length = 0;
    this.idleAtNs = 0;
    this.#shift();
  }

  #shift(): void {
    const bit = this.#bits.shift();
    this.#stop = bit && this.lead.time.after(bit.ns, () => this.#shift());
    this.lead.drive(bit?.level);
  }
}

export interface UartReceiverOptions {
  readonly pin: number;
  readonly pullUp: boolean;
  /** Undefined while it does not listen. */
  readonly format: () => UartFormat | undefined;
  /** `isWhole`: parity and stop bit were right. */
  readonly onByte: (byte: number, isWhole: boolean) => void;
}

/** Samples each bit in its middle, and one stop bit only, as UARTs do. */
export function uartReceiver({ pin, pullUp, format, onByte }: UartReceiverOptions): Lead {
  let isReceiving = false;
  const sample = (heard: Level[], count: number, used: UartFormat): void => {
    heard.push(lead.level);
    isReceiving = heard[0] === 0 && heard.length < count;
    if (isReceiving) lead.time.after(SECOND / used.baud, () => sample(heard, count, used));
    if (heard.length < count) return;
    const byte = heard.slice(1, 9).reduce<number>((sum, bit, at) => sum | (bit << at), 0);
    const expected = bitsOf(byte, used);
    onByte(
      byte,
      heard.every((bit, at) => bit === expected[at]),
    );
  };
  const lead = new Lead(pin, {
    pullUp,
    onChange: (level) => {
      const used = level === 0 && !isReceiving ? format() : undefined;
      if (used === undefined) return;
      isReceiving = true;
      lead.time.after(SECOND / used.baud / 2, () =>
        sample([], (used.parity ?? "none") === "none" ? 10 : 11, used),
      );
    },
  });
  return lead;
}
