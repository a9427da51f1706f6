/**
 * One serial port or TCP connection, on which the requests of its devices take turns. It is opened when a
 * request needs it, so the next request reconnects after a failure.
 */

import { ignoring } from "../../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { type CircuitBreaker, createCircuitBreaker } from "../../../core/policy/circuit-breaker.ts";
import { threadCore } from "../../../core/thread-core.ts";
import { type FailureReports, guarded } from "../../../io/boundary.ts";
import type { ModbusAnswer, ModbusDriver, ModbusRequest } from "../../../io/devices/modbus-driver.ts";
import type { ByteStream, Clock, Dispose, Meter } from "../../../io/seams.ts";
import { type Framing, RtuFraming, TcpFraming } from "./framing.ts";
import { isBitTable } from "./register-map.ts";
import { Turns } from "./turns.ts";

export interface LineSettings {
  /** The port or the address, as messages name it. */
  readonly name: string;
  /** Absent for Modbus TCP. */
  readonly serial?: { readonly baud: number; readonly parity: string; readonly stopBits: number };
  /** True for Modbus TCP, and for a serial line behind a device server. */
  readonly isNetwork: boolean;
  readonly timeoutMs: number;
  readonly pauseMs: number;
  open(): Promise<ByteStream>;
}

export interface Asking {
  readonly unitId: number;
  /** An urgent request goes before the waiting polls. */
  readonly isUrgent: boolean;
  /** It is called just before the request is sent, and can prevent that by throwing. */
  beforeSending(): void;
}

interface Connection {
  readonly stream: ByteStream;
  readonly framing: Framing;
  readonly openedMs: number;
}

const CONNECT_MS = 5000;
/** Requests fail at once for a second after the line could not be opened, with the same error. */
const BREAKER = { consecutiveFailures: 1, openMs: 1000 } as const;
/** A TCP connection may be dead without being closed. It is replaced after so many timeouts in a row. */
const TIMEOUTS_MAX = 3;
/**
 * Another program can change a serial port's parity or rate, even one that is then refused the port. So a port at which all
 * units are silent is opened again, at most this often.
 */
const REOPEN_MS = 10_000;
/** A character has a start bit, eight data bits, a parity bit and a stop bit. */
const BITS_IN_CHARACTER = 11;
/** RTU frames are separated by this silence, and by at least 1.75 ms. */
const GAP = { characters: 3.5, msMin: 2 } as const;
/** The bytes of a request and its answer, besides the data. */
const OVERHEAD_BYTES = 17;

export class ModbusLine {
  readonly settings: LineSettings;
  /** The devices that do not answer. They share a small part of the line's time. */
  readonly silent = new Set<string>();
  /** How often the line has been opened. */
  openings = 0;
  readonly #driver: ModbusDriver;
  readonly #clock: Clock;
  readonly #meter: Meter;
  readonly #reports: FailureReports;
  readonly #breaker: CircuitBreaker;
  readonly #turns = new Turns();
  readonly #users = new Set<string>();
  #connection: Connection | undefined;
  #waiting: PromiseWithResolvers<Uint8Array> | undefined;
  #openError: TardigradeError | undefined;
  #heardMs = Number.NEGATIVE_INFINITY;
  #strayBytes = 0;
  #timeouts = 0;

  constructor(
    settings: LineSettings,
    driver: ModbusDriver,
    { clock, meter, monitor }: { clock: Clock; meter: Meter; monitor: FailureReports },
  ) {
    this.settings = settings;
    this.#driver = driver;
    this.#clock = clock;
    this.#meter = meter;
    this.#reports = monitor;
    this.#breaker = createCircuitBreaker({ core: threadCore(), clock }, BREAKER);
  }

  /** The line is closed when no device uses it, because many servers allow only one connection. */
  use(device: string): Dispose {
    this.#users.add(device);
    return () => {
      this.#users.delete(device);
      this.silent.delete(device);
      if (this.#users.size === 0) this.#disconnect("the gateway stopped polling");
    };
  }

  /** Rejects with MODBUS_SILENT, MODBUS_CONNECTION, or what `beforeSending` throws. */
  ask(request: ModbusRequest, { unitId, isUrgent, beforeSending }: Asking): Promise<ModbusAnswer> {
    return this.#turns.take(isUrgent, async () => {
      const connection = this.#connection ?? (await this.#connect());
      await this.#quiet();
      const dataBytes = isBitTable(request.table) ? request.count / 8 : 2 * request.count;
      const limitMs = this.settings.timeoutMs + (OVERHEAD_BYTES + dataBytes) * this.#characterMs;
      try {
        return await this.#driver.exchange(unitId, request, async (frame) => {
          if (connection !== this.#connection) throw this.#lost("it was closed");
          beforeSending();
          return this.#send(connection, frame, limitMs);
        });
      } catch (error) {
        // It is not left to the next request, because opening a port resets some devices, which then need time to start.
        if (connection === this.#connection && this.#needsReopening(connection))
          await this.#reopen(connection);
        throw error;
      }
    });
  }

  close(): void {
    this.#breaker.close();
  }

  get #characterMs(): number {
    const { serial } = this.settings;
    return serial === undefined ? 0 : (BITS_IN_CHARACTER * 1000) / serial.baud;
  }

  async #send({ stream, framing }: Connection, frame: Uint8Array, limitMs: number): Promise<Uint8Array> {
    const waiting = Promise.withResolvers<Uint8Array>();
    this.#waiting = waiting;
    this.#strayBytes = 0;
    const cancel = this.#clock.alarm(limitMs, () => {
      const isUsable = framing.giveUp();
      const stray = this.#strayBytes === 0 ? "" : `, but ${this.#strayBytes} other bytes arrived`;
      const message = `Unit ${frame[0]} at ${this.settings.name} did not answer within ${this.settings.timeoutMs} ms${stray}.`;
      waiting.reject(new TardigradeError("MODBUS_SILENT", message));
      this.#timeouts += 1;
      if (!isUsable || (this.settings.isNetwork && this.#timeouts >= TIMEOUTS_MAX))
        this.#disconnect("nothing answered");
    });
    stream.write(framing.begin(frame));
    try {
      return await waiting.promise;
    } finally {
      cancel();
      this.#waiting = undefined;
    }
  }

  #needsReopening({ openedMs }: Connection): boolean {
    const isOld = this.#clock.monotonicMs() - openedMs >= REOPEN_MS;
    return !this.settings.isNetwork && this.silent.size === this.#users.size && isOld;
  }

  /** The port is locked until it has closed. If it cannot be opened, the next request reports that. */
  async #reopen({ stream }: Connection): Promise<void> {
    const closed = Promise.withResolvers<void>();
    const cancel = this.#clock.alarm(CONNECT_MS, closed.resolve, { background: true });
    stream.onClose(() => closed.resolve());
    this.#disconnect("nothing answered");
    await closed.promise.finally(cancel);
    await this.#connect().catch(ignoring("MODBUS_CONNECTION"));
  }

  /** Waits until nothing has arrived for a while. A line that is never quiet is used after one timeout. */
  async #quiet(): Promise<void> {
    const { serial, pauseMs, timeoutMs } = this.settings;
    const gapMs = Math.max(pauseMs, serial ? Math.max(GAP.msMin, GAP.characters * this.#characterMs) : 0);
    const untilMs = this.#clock.monotonicMs() + gapMs + timeoutMs;
    for (;;) {
      const leftMs = Math.min(this.#heardMs + gapMs, untilMs) - this.#clock.monotonicMs();
      if (leftMs <= 0) return;
      await new Promise<void>((resolve) => this.#clock.alarm(Math.ceil(leftMs), resolve));
    }
  }

  async #connect(): Promise<Connection> {
    if (this.#users.size === 0) throw this.#lost("the gateway stopped polling");
    const permit = this.#breaker.tryAcquire();
    if (permit < 0) throw this.#openError;
    const stream = await this.#open().catch((cause: Error) => {
      this.#openError = new TardigradeError("MODBUS_CONNECTION", cause.message, { cause });
      this.#breaker.report(permit, "failure");
      throw this.#openError;
    });
    this.#breaker.report(permit, "success");
    const onStray = (count: number): void => {
      this.#strayBytes += count;
      this.#meter.count("tardigrade_modbus_stray_bytes_total", { line: this.settings.name }, count);
    };
    const parts = { crc: this.#driver.crc, onStray };
    const connection = {
      stream,
      framing: this.settings.serial ? new RtuFraming(parts) : new TcpFraming(parts),
      openedMs: this.#clock.monotonicMs(),
    };
    this.#connection = connection;
    this.openings += 1;
    this.#timeouts = 0;
    // Some devices need the pause after connecting, too.
    this.#heardMs = this.#clock.monotonicMs();
    const receive = (bytes: Uint8Array): void => {
      if (connection !== this.#connection) return;
      this.#heardMs = this.#clock.monotonicMs();
      this.#timeouts = 0;
      const answer = connection.framing.receive(bytes);
      if (answer === "broken") this.#disconnect("it carried bytes that are not Modbus TCP");
      else if (answer !== undefined) this.#waiting?.resolve(answer);
    };
    stream.onData(
      guarded(receive, {
        reports: this.#reports,
        component: "modbus",
        senderOf: () => this.settings.name,
        onFailed: () => this.#disconnect("its bytes could not be read"),
      }),
    );
    stream.onClose(() => {
      if (connection === this.#connection)
        this.#disconnect(this.settings.isNetwork ? "the other side closed it" : "the port disappeared");
    });
    if (this.#users.size === 0) this.#disconnect("the gateway stopped polling");
    return connection;
  }

  /** Without a limit, connecting to a host that is switched off takes two minutes. */
  #open(): Promise<ByteStream> {
    return new Promise((resolve, reject) => {
      let isLate = false;
      const giveUp = (): void => {
        isLate = true;
        reject(new Error(`${this.settings.name} did not accept a connection within ${CONNECT_MS / 1000} s.`));
      };
      const cancel = this.#clock.alarm(CONNECT_MS, giveUp, { background: true });
      this.settings
        .open()
        .then((stream) => (isLate ? stream.close() : resolve(stream)), reject)
        .finally(cancel);
    });
  }

  #disconnect(reason: string): void {
    const connection = this.#connection;
    this.#connection = undefined;
    this.#waiting?.reject(this.#lost(reason));
    connection?.stream.close();
  }

  #lost(reason: string): TardigradeError {
    return new TardigradeError(
      "MODBUS_CONNECTION",
      `The connection to ${this.settings.name} ended, because ${reason}.`,
    );
  }
}
