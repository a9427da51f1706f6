/**
 * A board with Firmata on it, as a device of the fleet.
 *
 *   closed --open--> opening --stream--> handshake --session--> up
 *     ^                 |                    |                   |
 *     '---- back-off ---+----- too long -----+---- lost, silent -'
 *
 * Firmata acknowledges nothing and has no heartbeat: a board without sensors is silent for good. So it is
 * asked for its version every few seconds, and silence is the judge, as on our own serial links. A board that
 * came back was reset by the opening of its port (DTR) or by hand, and remembers nothing. So each session
 * counts as a restart, after which the reconciler sets the outputs again.
 */

import { isTardigradeError, messageOf, TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { ErrorCode } from "../../../../protocols/table.ts";
import type { Backoff } from "../../../core/policy/backoff.ts";
import type { ByteStream, Dispose, SerialPorts } from "../../../io/seams.ts";
import type { ProxyHost, ProxyPort, Write, WriteOutcome } from "../links/proxy-port.ts";
import { Reopening } from "../links/reopening.ts";
import { type FirmataBinding, isControl, isReading, problemWith, unitOf } from "./component.ts";
import type { FirmataDriver, FirmataSession } from "./driver.ts";

/** An Uno's boot loader waits two seconds, StandardFirmata blinks its version for another two. */
export const HANDSHAKE_MS = 15_000;
export const PING_MS = 5_000;
/** Three pings. */
export const SILENCE_MS = 15_000;
/** The gateway is told at most so often that the board was heard. */
const HEARD_MS = 1000;

export interface FirmataBoardOptions {
  readonly binding: FirmataBinding;
  readonly ports: SerialPorts;
  readonly driver: FirmataDriver;
  readonly host: ProxyHost;
  readonly backoff: Backoff;
}

export class FirmataBoard {
  readonly #reopening: Reopening;
  readonly #options: FirmataBoardOptions;
  readonly #port: ProxyPort;
  #stream: ByteStream | undefined;
  #session: FirmataSession | undefined;
  #disposeClose: Dispose = () => {};
  #alarm: Dispose = () => {};
  #states: Record<string, Value> = {};
  #attempt = 0;
  #heardMs = 0;
  #toldMs = Number.NEGATIVE_INFINITY;
  #closed = false;

  /** Throws as ProxyHost.device() does. */
  constructor(options: FirmataBoardOptions) {
    this.#options = options;
    this.#reopening = new Reopening(options.host.supervisor, options.binding);
    this.#port = options.host.device(
      options.binding.device,
      {
        onWrite: async (write) => this.#write(write),
        onCommand: async (name, args) => this.#command(name, args),
      },
      { isLocal: true },
    );
  }

  open(): void {
    const { ports, binding } = this.#options;
    ports.open(binding.port, { baudRate: binding.baudRate }).then(
      (stream) => (this.#closed ? stream.close() : this.#opened(stream)),
      (error: unknown) => this.#failed(codeOf(error, "SERIAL_OPEN"), messageOf(error)),
    );
  }

  close(): void {
    this.#closed = true;
    this.#release();
  }

  #opened(stream: ByteStream): void {
    const { driver, binding, host } = this.#options;
    this.#stream = stream;
    this.#heardMs = host.clock.monotonicMs();
    host.meter.count("tardigrade_serial_opens_total", { device: binding.device });
    this.#disposeClose = stream.onClose((error) => {
      this.#failed(codeOf(error, "SERIAL_LOST"), error?.message ?? `The port ${binding.port} was closed.`);
    });
    this.#wake(HANDSHAKE_MS, () => {
      const what = `No Firmata board responded at ${binding.port} within ${HANDSHAKE_MS / 1000} s`;
      this.#failed(
        "FIRMATA_HANDSHAKE",
        `${what}; flash StandardFirmata, or correct the baud rate (${binding.baudRate}).`,
      );
    });
    const isCurrent = (): boolean => this.#stream === stream;
    const opening = driver.open(stream, binding.components, {
      onValue: (name, value) => isCurrent() && this.#value(name, value),
      onProblem: (code, message) => isCurrent() && this.#report(code, message),
      onHeard: () => isCurrent() && this.#heard(),
    });
    opening.then(
      (session) => (isCurrent() ? this.#up(session) : session.close()),
      (error: unknown) => isCurrent() && this.#failed(codeOf(error, "FIRMATA_HANDSHAKE"), messageOf(error)),
    );
  }

  #up(session: FirmataSession): void {
    const { binding, host } = this.#options;
    this.#session = session;
    this.#attempt = 0;
    this.#reopening.heard();
    this.#states = { ...session.states };
    host.monitor.clear(this.#alertId);
    this.#port.describe({
      board: "firmata",
      app: session.firmware,
      version: session.version,
      metrics: binding.components
        .filter(isReading)
        .map((component) => ({ name: component.name, unit: unitOf(component) })),
      commands: binding.components.some(isControl) ? ["set"] : [],
    });
    this.#tell({ ...this.#states }, 0);
    this.#heard();
    this.#watch();
  }

  #watch(): void {
    const { host, binding } = this.#options;
    if (host.clock.monotonicMs() - this.#heardMs >= SILENCE_MS) {
      const message = `${binding.device} did not answer at ${binding.port} for ${SILENCE_MS / 1000} s.`;
      return this.#failed("SERIAL_SILENT", message);
    }
    this.#session?.ping();
    this.#wake(PING_MS, () => this.#watch());
  }

  #heard(): void {
    const nowMs = this.#options.host.clock.monotonicMs();
    this.#heardMs = nowMs;
    if (this.#session === undefined || nowMs - this.#toldMs < HEARD_MS) return;
    this.#toldMs = nowMs;
    this.#port.heard();
  }

  #value(name: string, value: number | boolean): void {
    if (typeof value === "number") return this.#port.reading(name, value);
    this.#states[name] = value;
    if (this.#session !== undefined) this.#tell({ [name]: value });
  }

  #tell(states: Readonly<Record<string, Value>>, uptimeMs?: number): void {
    this.#port.observed?.({ states, uptimeMs });
    this.#port.report(this.#states);
  }

  #write({ state, value, isDesired }: Write): WriteOutcome {
    const { device, components } = this.#options.binding;
    // A shadow may also hold keys that are meant for other programs.
    if (isDesired && !components.some(({ name }) => name === state))
      throw new TardigradeError("NOT_FOUND", `${device} has no component "${state}".`);
    if (this.#session === undefined) throw new TardigradeError("LINK_DOWN", `${device} is not connected.`);
    this.#command("set", { [state]: value });
    return "sent";
  }

  #command(command: string, args: Readonly<Record<string, Value>>): Value | undefined {
    if (command !== "set")
      throw new TardigradeError("COMMAND_UNKNOWN", "A Firmata board has only the command `set`.");
    const wanted = Object.entries(args);
    if (wanted.length === 0) throw new TardigradeError("ARGUMENT", "Give a value to set, such as lamp=true.");
    if (this.#session === undefined) {
      throw new TardigradeError("COMMAND_FAILED", `${this.#options.binding.device} is not connected.`);
    }
    for (const [name, value] of wanted) this.#check(name, value);
    const unset = wanted.filter(([name, value]) => !this.#set(name, value)).map(([name]) => name);
    this.#tell(Object.fromEntries(wanted.filter(([name]) => !unset.includes(name))));
    if (unset.length > 0) {
      const message = `${unset.join(", ")} could not be set: the board has no such pin, or the pin does not support that mode.`;
      throw new TardigradeError("COMMAND_FAILED", message);
    }
    return wanted.length === 1 ? wanted[0]?.[1] : undefined;
  }

  /** Returns whether the board took the value. */
  #set(name: string, value: Value): boolean {
    const isSet = this.#session?.set(name, value) === true;
    if (isSet) this.#states[name] = value;
    return isSet;
  }

  /** Throws ARGUMENT. */
  #check(name: string, value: Value): void {
    const component = this.#options.binding.components.find((it) => it.name === name);
    const problem =
      component === undefined ? `there is no component "${name}"` : problemWith(component, value);
    if (problem !== undefined) throw new TardigradeError("ARGUMENT", `${problem}.`);
  }

  #failed(code: ErrorCode, message: string): void {
    if (this.#closed) return;
    const { host, binding } = this.#options;
    this.#release();
    host.meter.count("tardigrade_serial_failures_total", { device: binding.device, code });
    this.#report(code, message);
    // A cable that is put in again at once is worth a count, and no alert.
    if (this.#attempt > 0) {
      host.monitor.raise(this.#alertId, {
        code,
        device: binding.device,
        message: `${binding.device}: ${message}`,
      });
    }
    this.#attempt += 1;
    this.#reopening.failed(code);
    this.#wake(this.#options.backoff(this.#attempt), () => this.#reopening.whenAllowed(() => this.open()));
  }

  #release(): void {
    this.#alarm();
    this.#disposeClose();
    const wasUp = this.#session !== undefined;
    this.#session?.close();
    this.#session = undefined;
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.close();
    if (wasUp && !this.#closed) this.#port.offline();
  }

  #wake(delayMs: number, call: () => void): void {
    this.#alarm();
    this.#alarm = this.#options.host.clock.alarm(delayMs, call, { background: true });
  }

  #report(code: ErrorCode, message: string): void {
    this.#options.host.monitor.report(code, {
      component: "firmata",
      device: this.#options.binding.device,
      message,
    });
  }

  get #alertId(): string {
    return `firmata ${this.#options.binding.device}`;
  }
}

function codeOf(error: unknown, otherwise: ErrorCode): ErrorCode {
  return isTardigradeError(error) ? error.code : otherwise;
}
