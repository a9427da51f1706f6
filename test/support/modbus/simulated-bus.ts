/** Modbus units on a simulated RTU line or TCP server, whose answers a test can delay, drop or refuse. */
import { loadConfig } from "../../../host/config/load.ts";
import type { ModbusConfig } from "../../../host/gateway/devices/modbus/config.ts";
import { ModbusSource } from "../../../host/gateway/devices/modbus/modbus-source.ts";
import { modbusSerial } from "../../../host/io/devices/modbus.ts";
import type { ByteStream, Clock } from "../../../host/io/seams.ts";
import { modbusLines } from "../../../host/server/machine/modbus.ts";

export interface BusRequest {
  readonly node: string;
  readonly timeMs: number;
  readonly unit: number;
  readonly code: number;
  readonly start: number;
  /** For function 6 it is the value. */
  readonly count: number;
}

export class SimulatedBus {
  readonly requests: BusRequest[] = [];
  /** The registers that have been written. Every other one holds its own address. */
  readonly written = new Map<number, number>();
  /** The nodes that have a connection. */
  readonly connected = new Set<string>();
  /** Returns the milliseconds until the answer, or undefined for none. A unit answers in order. */
  delayMs: (request: BusRequest) => number | undefined = () => 5;
  exception: (request: BusRequest) => number | undefined = () => undefined;
  /** Returns the registers that a request reads. */
  read = ({ start, count }: BusRequest): readonly number[] =>
    Array.from({ length: count }, (_, at) => this.written.get(start + at) ?? start + at);
  keepsWrites = true;
  echoes = false;
  refusesConnections = false;
  /** Closes the newest connection from the server's side. */
  hangUp: () => void = () => {};
  readonly #clock: Clock;
  readonly #busyUntilMs = new Map<number, number>();
  readonly #driver = modbusSerial();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get writes(): readonly number[] {
    return this.requests.filter(({ code }) => code === 6).map(({ count }) => count);
  }

  /** Returns the source for a section `modbus`, with its lines connected to this bus. */
  source(modbus: object, node = "here"): ModbusSource {
    const config = loadConfig(JSON.stringify({ modbus }), "tardigrade.yaml").modbus as ModbusConfig;
    const lines = modbusLines(config).map((line) => ({
      ...line,
      open: async () => this.#connect(node, line.serial === undefined),
    }));
    return new ModbusSource(lines, { driver: this.#driver, isReplicated: true });
  }

  #connect(node: string, isTcp: boolean): ByteStream {
    if (this.refusesConnections) throw new Error("The connection was refused.");
    let deliver: (bytes: Uint8Array) => void = () => {};
    let header: readonly number[] = [];
    this.connected.add(node);
    const write = (bytes: Uint8Array): boolean => {
      header = [...bytes.subarray(0, 5)];
      const body = Buffer.from(isTcp ? bytes.subarray(6) : bytes);
      const [unit = 0, code = 0] = body;
      const timeMs = this.#clock.monotonicMs();
      const request = { node, timeMs, unit, code, start: body.readUInt16BE(2), count: body.readUInt16BE(4) };
      this.requests.push(request);
      if (this.echoes) this.#clock.alarm(1, () => deliver(bytes));
      const answer = this.#answer(request, body);
      const delayMs = this.delayMs(request);
      if (delayMs === undefined) return true;
      const atMs = Math.max(timeMs + delayMs, (this.#busyUntilMs.get(unit) ?? 0) + 5);
      this.#busyUntilMs.set(unit, atMs);
      this.#clock.alarm(atMs - timeMs, () => {
        const sum = this.#driver.crc(Buffer.from(answer));
        // Like a cheap converter, it gives a late answer the number of the newest request.
        const frame = isTcp ? [...header, answer.length, ...answer] : [...answer, sum, sum >> 8];
        for (const part of [frame.slice(0, 2), frame.slice(2)]) deliver(Uint8Array.from(part));
      });
      return true;
    };
    return {
      write,
      onData: (listener) => {
        deliver = listener;
        return () => {};
      },
      onDrain: () => () => {},
      onClose: (listener) => {
        this.hangUp = listener;
        return () => {};
      },
      close: () => this.connected.delete(node),
    };
  }

  #answer(request: BusRequest, body: Uint8Array): readonly number[] {
    const { unit, code, start, count } = request;
    const exception = this.exception(request);
    if (exception !== undefined) return [unit, code | 0x80, exception];
    if (code === 6 && this.keepsWrites) this.written.set(start, count);
    if (code > 4) return [...body.subarray(0, 6)];
    const words = this.read(request);
    return [unit, code, 2 * count, ...words.flatMap((word) => [word >> 8, word & 0xff])];
  }
}
