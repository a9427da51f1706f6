/** An RS-485 transceiver. A test of a group joins those of its boards to one line. Alone, it hears nothing. */
import { checkOptions } from "../../protocols/options.ts";
import { characterNs, UartTransmitter, uartReceiver } from "./buses/uart.ts";
import type { Part } from "./circuit.ts";
import { Lead } from "./wire.ts";

export interface Rs485Options {
  /** The board's pins, as in `new Uart(tx, rx, baud)`. */
  readonly tx: number;
  readonly rx: number;
  readonly baud: number;
  /** The board's pin at DE. Without it, the transceiver turns round by itself. */
  readonly enable?: number;
}

export class Rs485 implements Part {
  readonly title = "RS-485 transceiver";
  readonly leads: { readonly di: Lead; readonly ro: Lead; readonly de?: Lead };
  readonly baud: number;
  /** Gets each character that the board has put on the line, at its end in the board's time. @internal */
  onSent: (byte: number, isWhole: boolean, endNs: number) => void = () => {};
  readonly #transmitter: UartTransmitter;

  constructor(options: Rs485Options) {
    checkOptions("parts", options, { tx: "number", rx: "number", baud: "number", enable: "number" });
    const { tx, rx, baud, enable } = options;
    this.baud = baud;
    this.#transmitter = new UartTransmitter(rx);
    const onByte = (byte: number, isWhole: boolean): void => {
      if (this.leads.de?.level !== 0) this.onSent(byte, isWhole, this.leads.di.time.nowNs);
    };
    this.leads = {
      di: uartReceiver({ pin: tx, pullUp: true, format: () => ({ baud }), onByte }),
      ro: this.#transmitter.lead,
      ...(enable === undefined ? {} : { de: new Lead(enable) }),
    };
  }

  /** Whether the board keeps the driver on, which jams the line even while it sends nothing. */
  get isDriving(): boolean {
    return this.leads.de?.level === 1;
  }

  reset(): void {
    this.#transmitter.abort();
  }

  /** Passes a character of the line on to the board. @internal */
  receive(byte: number): void {
    this.#transmitter.send([byte], { baud: this.baud });
  }

  /**
   * Passes on what a collision or noise has made of a character. A parity bit takes the place of its stop bit, so every
   * second one is a framing error. The characters of two senders overlap, and so give no more than one would. @internal
   */
  receiveGarbled(byte: number): void {
    const format = { baud: this.baud, parity: "even" } as const;
    if (this.#transmitter.idleAtNs - this.leads.ro.time.nowNs < characterNs(format))
      this.#transmitter.send([byte], format);
  }
}
