/** An RS-485 transceiver. A test of a group joins those of its boards to one line. Alone, it hears nothing. */
import { checkOptions } from "../../protocols/options.ts";
import { characterNs, type UartReceiver, UartTransmitter, uartReceiver } from "./buses/uart.ts";
import type { Part } from "./circuit.ts";
import { Lead } from "./wire.ts";

export interface Rs485Options {
  /** The board's pins, as in `new Uart(tx, rx, baud)`. */
  readonly tx: number;
  readonly rx: number;
  readonly baud: number;
  /** The board's pin at DE. Without it, the transceiver turns round by itself. */
  readonly enable?: number;
  /** With false, DI lacks the resistor to 3V3 that keeps it high while the board does not drive it. */
  readonly pullUp?: boolean;
}

export class Rs485 implements Part {
  readonly title = "RS-485 transceiver";
  readonly leads: { readonly di: Lead; readonly ro: Lead; readonly de?: Lead };
  readonly baud: number;
  /** Gets each character that the board has put on the line, at its end in the board's time. @internal */
  onSent: (byte: number, isWhole: boolean, endNs: number) => void = () => {};
  readonly #transmitter: UartTransmitter;
  readonly #receiver: UartReceiver;
  /** No whole character has followed the start or a broken one, so DI may rest at the low level. */
  #mayBeLow = true;

  constructor(options: Rs485Options) {
    checkOptions("parts", options, {
      tx: "number",
      rx: "number",
      baud: "number",
      enable: "number",
      pullUp: "boolean",
    });
    const { tx, rx, baud, enable, pullUp = true } = options;
    this.baud = baud;
    this.#transmitter = new UartTransmitter(rx);
    const onByte = (byte: number, isWhole: boolean): void => {
      this.#mayBeLow = !isWhole;
      if (this.leads.de?.level !== 0) this.onSent(byte, isWhole, this.leads.di.time.nowNs);
    };
    this.#receiver = uartReceiver({ pin: tx, pullUp, format: () => ({ baud }), onByte });
    this.leads = {
      di: this.#receiver,
      ro: this.#transmitter.lead,
      ...(enable === undefined ? {} : { de: new Lead(enable) }),
    };
  }

  /** Whether the board holds DE high. */
  get isDriving(): boolean {
    return this.leads.de?.level === 1;
  }

  /**
   * Whether the driver is on, which jams the line even while the board sends nothing. A transceiver that turns round by itself
   * drives for as long as DI is low (MAX13487E's data sheet, "Idle State").
   */
  get holdsLine(): boolean {
    return this.leads.de === undefined ? this.#mayBeLow && this.leads.di.level === 0 : this.isDriving;
  }

  reset(): void {
    this.#transmitter.abort();
  }

  /** Passes a character of the line on to the board. @internal */
  receive(byte: number): void {
    this.#transmitter.send([byte], { baud: this.baud });
  }

  /** The board's UART, from which the line can take the inner characters of a frame. @internal */
  get sender(): UartTransmitter | undefined {
    return this.#receiver.sender;
  }

  /** Passes on characters that will follow the last one without a pause. @internal */
  receiveInner(bytes: readonly number[]): void {
    this.#transmitter.send(bytes, { baud: this.baud }, true);
  }

  /** Removes the last characters of receiveInner() from the queue, because the line has not carried them. @internal */
  withdraw(count: number): void {
    this.#transmitter.withdraw(count);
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
