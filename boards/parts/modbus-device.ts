/**
 * A Modbus RTU device behind an RS-485 transceiver (Modbus over Serial Line 1.02; Application Protocol
 * 1.1b3).
 */
import { checkOptions } from "../../protocols/options.ts";
import { characterNs, UartTransmitter, uartReceiver } from "./buses/uart.ts";
import type { Part } from "./circuit.ts";
import type { SerialOptions } from "./serial-device.ts";
import { MS, US } from "./timeline.ts";
import { Lead } from "./wire.ts";

export interface ModbusOptions extends SerialOptions {
  /** The Modbus unit id. The default is 1. */
  readonly unit?: number;
  /**
   * The board's pin that drives DE and /RE. The board can send while it is high, and receive while it is low.
   */
  readonly enable?: number;
}

const ILLEGAL_FUNCTION = 1;
const ILLEGAL_ADDRESS = 2;
const ILLEGAL_VALUE = 3;
const REGISTERS_MAX = 125;
/** Silence that ends a frame above 19,200 baud (2.5.1.1). */
const SILENCE_NS_MIN = 1750 * US;

/** The two bytes behind a frame (6.2.2). */
export function modbusCrc(bytes: readonly number[]): readonly [number, number] {
  let register = 0xffff;
  for (const byte of bytes) {
    register ^= byte;
    for (let shifts = 0; shifts < 8; shifts += 1)
      register = register & 1 ? (register >> 1) ^ 0xa001 : register >> 1;
  }
  return [register & 0xff, register >> 8];
}

/** Answers Modbus functions 3 to 6 and 16. It returns exception 2 for an address outside its tables. */
export class ModbusDevice implements Part {
  readonly title = "Modbus device";
  readonly leads: { readonly di: Lead; readonly ro: Lead; readonly de?: Lead };
  readonly inputs = new Map<number, number>();
  readonly holdings = new Map<number, number>();
  readonly coils = new Map<number, boolean>();
  /** The delay before each response, in milliseconds. */
  delayMs = 10;
  /** Simulates a fault: one bit of each response is flipped. */
  isNoisy = false;
  /** Simulates a fault: these bytes surround each response, as when a transceiver turns round. */
  strayBytes: readonly number[] = [];
  /** Simulates a fault: the line has no bias resistors, so the board's receiver is low while nobody sends. */
  isUnbiased = false;
  /** The last frame that the device received. */
  request: readonly number[] = [];
  readonly #options: ModbusOptions;
  readonly #transmitter: UartTransmitter;
  #frame: number[] = [];
  #isWhole = true;
  #stopWaiting = (): void => {};

  constructor(options: ModbusOptions) {
    checkOptions("parts", options, {
      tx: "number",
      rx: "number",
      baud: "number",
      parity: "string",
      stopBits: "number",
      unit: "number",
      enable: "number",
    });
    const { tx, rx, enable } = options;
    this.#options = options;
    this.#transmitter = new UartTransmitter(rx);
    this.leads = {
      di: uartReceiver({
        pin: tx,
        pullUp: true,
        format: () => options,
        onByte: (byte, isWhole) => this.#hear(byte, isWhole),
      }),
      ro: this.#transmitter.lead,
      ...(enable === undefined ? {} : { de: new Lead(enable) }),
    };
  }

  /** Stores a float in two input registers with the high word first, as energy meters do. */
  setFloat(address: number, value: number): void {
    const view = new DataView(new ArrayBuffer(4));
    view.setFloat32(0, value);
    this.inputs.set(address, view.getUint16(0)).set(address + 1, view.getUint16(2));
  }

  #hear(byte: number, isWhole: boolean): void {
    if (this.leads.de?.level === 0) return;
    this.#frame.push(byte);
    this.#isWhole &&= isWhole;
    this.#stopWaiting();
    const silenceNs = Math.max(3.5 * characterNs(this.#options), SILENCE_NS_MIN);
    this.#stopWaiting = this.leads.di.time.after(silenceNs, () => this.#endFrame());
  }

  #endFrame(): void {
    const frame = this.#frame;
    const isWhole = this.#isWhole && frame.length >= 4 && modbusCrc(frame).every((byte) => byte === 0);
    this.request = frame;
    this.#frame = [];
    this.#isWhole = true;
    const [unit, code = 0, ...data] = frame.slice(0, -2);
    if (!isWhole || unit !== (this.#options.unit ?? 1)) return;
    const outcome = this.#execute(code, data);
    const answer = typeof outcome === "number" ? [unit, code | 0x80, outcome] : [unit, code, ...outcome];
    const sent = [...answer, ...modbusCrc(answer)].map((byte, at) =>
      this.isNoisy && at === 3 ? byte ^ 1 : byte,
    );
    this.#respond([...this.strayBytes, ...sent, ...this.strayBytes]);
  }

  #respond(bytes: readonly number[]): void {
    const { ro, de } = this.leads;
    const [delayNs, byteNs] = [this.delayMs * MS, characterNs(this.#options)];
    if (this.isUnbiased) {
      ro.drive(0);
      ro.time.after(Math.max(0, delayNs - byteNs / 4), () => ro.drive(1));
      ro.time.after(delayNs + (bytes.length + 0.25) * byteNs, () => ro.drive(0));
    }
    ro.time.after(delayNs, () => {
      if (de?.level !== 1) this.#transmitter.send(bytes, this.#options);
    });
  }

  #writeRegisters(data: readonly number[]): readonly number[] | number {
    const word = (at: number): number => ((data[at] ?? 0) << 8) | (data[at + 1] ?? 0);
    const [first, count] = [word(0), word(2)];
    if (count < 1 || data[4] !== 2 * count || data.length !== 5 + 2 * count) return ILLEGAL_VALUE;
    if (typeof readRegisters(this.holdings, first, count) === "number") return ILLEGAL_ADDRESS;
    for (let at = 0; at < count; at += 1) this.holdings.set(first + at, word(5 + 2 * at));
    return data.slice(0, 4);
  }

  /** The answer's data, or an exception's code. */
  #execute(code: number, data: readonly number[]): readonly number[] | number {
    if (code === 16) return this.#writeRegisters(data);
    if (code < 3 || code > 6) return ILLEGAL_FUNCTION;
    if (data.length !== 4) return ILLEGAL_VALUE;
    const view = new DataView(Uint8Array.from(data).buffer);
    const [address, value] = [view.getUint16(0), view.getUint16(2)];
    if (code <= 4) return readRegisters(code === 3 ? this.holdings : this.inputs, address, value);
    if (code === 5 && value !== 0 && value !== 0xff00) return ILLEGAL_VALUE;
    if (!(code === 5 ? this.coils : this.holdings).has(address)) return ILLEGAL_ADDRESS;
    if (code === 5) this.coils.set(address, value !== 0);
    else this.holdings.set(address, value);
    return data;
  }
}

function readRegisters(
  table: ReadonlyMap<number, number>,
  first: number,
  count: number,
): readonly number[] | number {
  if (count < 1 || count > REGISTERS_MAX) return ILLEGAL_VALUE;
  const words = Array.from({ length: count }, (_, at) => table.get(first + at)).filter(
    (word) => word !== undefined,
  );
  return words.length < count
    ? ILLEGAL_ADDRESS
    : [2 * count, ...words.flatMap((word) => [word >> 8, word & 0xff])];
}
