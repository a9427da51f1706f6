/**
 * Whatever speaks on a serial line, played by the test: a GPS receiver, a meter's optical head, a terminal.
 */
import { checkOptions } from "../../protocols/options.ts";
import { type UartFormat, UartTransmitter, uartReceiver } from "./buses/uart.ts";
import type { Part } from "./circuit.ts";
import type { Lead } from "./wire.ts";

/** `tx` and `rx` are the board's pins, as in `new Uart(tx, rx, baud)`. */
export interface SerialOptions extends UartFormat {
  readonly tx: number;
  readonly rx: number;
}

const LINE_ENDS = [0x0a, 0x0d];
/** Further bytes of a line are dropped. */
const LINE_BYTES_MAX = 4096;

export class SerialDevice implements Part {
  readonly title = "serial device";
  readonly leads: { readonly rxd: Lead; readonly txd: Lead };
  /** What the board has sent, without garbled bytes. */
  readonly received: number[] = [];
  readonly #transmitter: UartTransmitter;
  readonly #format: UartFormat;
  readonly #lineListeners = new Set<(line: string) => void>();
  #line: number[] = [];

  constructor(options: SerialOptions) {
    checkOptions("parts", options, {
      tx: "number",
      rx: "number",
      baud: "number",
      parity: "string",
      stopBits: "number",
    });
    this.#format = options;
    this.#transmitter = new UartTransmitter(options.rx);
    const onByte = (byte: number, isWhole: boolean): void => {
      if (isWhole) this.#receive(byte);
    };
    const rxd = uartReceiver({ pin: options.tx, pullUp: true, format: () => options, onByte });
    this.leads = { rxd, txd: this.#transmitter.lead };
  }

  /** `received` as UTF-8. */
  get text(): string {
    return new TextDecoder().decode(Uint8Array.from(this.received));
  }
  send(data: string | Iterable<number>): void {
    this.#transmitter.send(typeof data === "string" ? new TextEncoder().encode(data) : data, this.#format);
  }
  /**
   * Calls `listener` with each line that the board sends, without its CR or LF. Empty lines are skipped. The listener can answer with
   * `send()`. Returns the function that removes it.
   */
  onLine(listener: (line: string) => void): () => void {
    this.#lineListeners.add(listener);
    return () => void this.#lineListeners.delete(listener);
  }

  #receive(byte: number): void {
    this.received.push(byte);
    if (!LINE_ENDS.includes(byte)) {
      if (this.#line.length < LINE_BYTES_MAX) this.#line.push(byte);
    } else if (this.#line.length > 0) {
      const line = new TextDecoder().decode(Uint8Array.from(this.#line));
      this.#line = [];
      for (const listener of this.#lineListeners) listener(line);
    }
  }
}
