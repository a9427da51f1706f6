/** The UART of a part that takes commands as frames. */
import { MS } from "../timeline.ts";
import type { Lead } from "../wire.ts";
import { UartTransmitter, uartReceiver } from "./uart.ts";

/** The board's pins, as in `new Uart(tx, rx, baud)`. */
export interface SerialPins {
  readonly tx: number;
  readonly rx: number;
}

export interface SerialProtocol {
  readonly baud: number;
  /** A longer pause drops an unfinished frame. */
  readonly pauseMs: number;
  /** Returns the length of the frame that begins with these bytes, or 0 if no frame begins so. */
  lengthOf(bytes: readonly number[]): number;
  onFrame(frame: readonly number[]): void;
}

export class SerialPort {
  readonly leads: { readonly rxd: Lead; readonly txd: Lead };
  readonly #protocol: SerialProtocol;
  readonly #transmitter: UartTransmitter;
  #frame: number[] = [];
  #heardNs = 0;
  #resets = 0;

  constructor({ tx, rx }: SerialPins, protocol: SerialProtocol) {
    this.#protocol = protocol;
    this.#transmitter = new UartTransmitter(rx);
    const onByte = (byte: number, isWhole: boolean): void => this.#hear(byte, isWhole);
    const rxd = uartReceiver({ pin: tx, pullUp: true, format: () => protocol, onByte });
    this.leads = { rxd, txd: this.#transmitter.lead };
  }

  reset(): void {
    this.#frame = [];
    this.#resets += 1;
    this.#transmitter.abort();
  }

  /** Sends a frame after a delay. Noise flips a bit in its middle. */
  send(frame: readonly number[], delayMs: number, isNoisy: boolean): void {
    const resets = this.#resets;
    const bytes = frame.map((byte, at) => (isNoisy && at === frame.length >> 1 ? byte ^ 1 : byte));
    this.leads.txd.time.after(delayMs * MS, () => {
      if (resets === this.#resets) this.#transmitter.send(bytes, this.#protocol);
    });
  }

  #hear(byte: number, isWhole: boolean): void {
    const { nowNs } = this.leads.rxd.time;
    if (nowNs - this.#heardNs > this.#protocol.pauseMs * MS) this.#frame = [];
    this.#heardNs = nowNs;
    this.#frame.push(byte);
    const length = isWhole ? this.#protocol.lengthOf(this.#frame) : 0;
    if (this.#frame.length < length) return;
    const frame = this.#frame.splice(0);
    if (length > 0) this.#protocol.onFrame(frame);
  }
}
