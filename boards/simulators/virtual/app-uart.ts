/** The app's UART of a virtual board. It has a Pico's pins, so that a wrong one is told here too. */
import { ERRORS, LIMITS } from "../../../protocols/table.ts";
import {
  characterNs,
  type UartFormat,
  type UartReceiver,
  UartTransmitter,
  uartReceiver,
} from "../../parts/buses/uart.ts";
import type { Circuit } from "../../parts/circuit.ts";

const FORMATS = [{}, { parity: "even" }, { parity: "odd" }, { stopBits: 2 }] as const;
const TX_PINS = [8, 20];
const RX_PINS = [9, 21];
const CLOSED = -ERRORS.PIN_INVALID.number;

export class AppUart {
  readonly #circuit: Circuit;
  readonly #onReceived: (pin: number) => void;
  /** Leads stay on their wires over the app's restarts. */
  readonly #transmitters = new Map<number, UartTransmitter>();
  readonly #receivers = new Map<number, UartReceiver>();
  #open:
    | { readonly transmitter: UartTransmitter; readonly rx: number; readonly format: UartFormat }
    | undefined;
  #received: number[] = [];
  #isDamaged = false;
  #bufferBytes = 0;

  constructor(circuit: Circuit, onReceived: (pin: number) => void) {
    this.#circuit = circuit;
    this.#onReceived = onReceived;
  }

  open(
    { tx, rx, baud, format }: Readonly<Record<"tx" | "rx" | "baud" | "format", number>>,
    hasPicoPinout: boolean,
    bufferBytes: number,
  ): number {
    if (this.#open !== undefined) return -ERRORS.POOL_FULL.number;
    if (hasPicoPinout && !(TX_PINS.includes(tx) && RX_PINS.includes(rx))) return -ERRORS.PIN_INVALID.number;
    const transmitter = this.#transmitters.get(tx) ?? new UartTransmitter(tx);
    if (!this.#transmitters.has(tx)) this.#circuit.connect(transmitter.lead);
    this.#transmitters.set(tx, transmitter);
    if (!this.#receivers.has(rx)) this.#listen(rx);
    this.#bufferBytes = bufferBytes;
    this.#open = { transmitter, rx, format: { baud, ...FORMATS[format] } };
    return 0;
  }

  close(): void {
    this.#open?.transmitter.abort();
    this.#open = undefined;
    this.discard();
  }

  discard(): void {
    this.#catchUp();
    this.#received = [];
    this.#isDamaged = false;
  }

  /** How long it has yet to send; undefined while it is closed. */
  get busyNs(): number | undefined {
    return this.#open && Math.max(0, this.#open.transmitter.idleAtNs - this.#circuit.time.nowNs);
  }

  write(bytes: Uint8Array): number {
    if (this.#open === undefined) return CLOSED;
    const { transmitter, format } = this.#open;
    const waiting = Math.round((this.busyNs ?? 0) / characterNs(format));
    if (waiting + bytes.length > LIMITS.TRANSFER_BYTES_MAX) return -ERRORS.PART_BUSY.number;
    transmitter.send(bytes, format);
    return 0;
  }

  read(into: Uint8Array): number {
    if (this.#open === undefined) return CLOSED;
    this.#catchUp();
    if (this.#isDamaged) {
      this.#isDamaged = false;
      if (into.length > 0) this.#received = [];
      return -ERRORS.INPUT_LOST.number;
    }
    const taken = this.#received.splice(0, into.length);
    into.set(taken);
    return taken.length;
  }

  #listen(pin: number): void {
    const format = (): UartFormat | undefined => (this.#open?.rx === pin ? this.#open.format : undefined);
    const onByte = (byte: number, isWhole: boolean): void => {
      if (format() === undefined) return;
      this.#take(byte, isWhole);
      this.#onReceived(pin);
    };
    const onInner = (bytes: readonly number[]): void => {
      if (format() !== undefined) for (const byte of bytes) this.#take(byte, true);
    };
    const receiver = uartReceiver({ pin, pullUp: false, format, onByte, onInner });
    this.#receivers.set(pin, receiver);
    this.#circuit.connect(receiver);
  }

  #take(byte: number, isWhole: boolean): void {
    if (isWhole && this.#received.length < this.#bufferBytes) this.#received.push(byte);
    else this.#isDamaged = true;
  }

  /** The inner characters of a frame wake nobody, but an app that looks must find those that have arrived. */
  #catchUp(): void {
    if (this.#open !== undefined) this.#receivers.get(this.#open.rx)?.sender?.catchUp(false);
  }
}
