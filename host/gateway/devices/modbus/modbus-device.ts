/**
 * A Modbus unit as a device of the fleet, for as long as this node owns it. It polls the unit, stores the
 * values, and raises an alert for each thing that keeps it from doing so.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { ErrorCode } from "../../../../protocols/table.ts";
import type { Dispose } from "../../../io/seams.ts";
import { reportError } from "../../../model/ports.ts";
import type { ProxyHost, ProxyPort } from "../links/proxy-port.ts";
import { describeUnit, isState } from "./description.ts";
import type { ModbusLine } from "./line.ts";
import { adviceFor } from "./messages.ts";
import { isQuantity, type Register } from "./register-map.ts";
import { Setter } from "./setter.ts";
import { isFailure, ModbusUnit, type Poll, type UnitBinding } from "./unit.ts";

/** A failed poll is repeated at once, and the device is offline after so many in a row. */
const FAILURES_MAX = 3;
/** The silent units of a line wait so many timeouts for each one that they cost it. */
const SILENT_WAIT_TIMEOUTS = 10;
const RECONNECT_MS = { min: 1000, max: 30_000 } as const;
/** A poll that has found the device busy is repeated within this time. */
const POSTPONED_MS = 1000;
const SILENCE = { polls: 3, msMin: 60_000 } as const;
/** A writable state must be reported even without a value, or the gateway would not pass on a desired one. */
const NO_VALUE = "no value";

export interface DeviceParts {
  readonly binding: UnitBinding;
  readonly line: ModbusLine;
  readonly host: ProxyHost;
  readonly isLocal: boolean;
}

export class ModbusDevice {
  /** Another node owns the device now, and this object is of no more use. */
  isReleased = false;
  readonly #parts: DeviceParts;
  readonly #unit: ModbusUnit;
  readonly #setter: Setter;
  readonly #port: ProxyPort;
  readonly #states = new Map<string, Value>();
  /** The quantities that had a value at their last poll. */
  readonly #measured = new Set<string>();
  readonly #lacking = new Set<string>();
  /** The message of each raised alert, by the alert's id. */
  readonly #alerts = new Map<string, string>();
  #reported: string | undefined;
  /** Present while it polls. */
  #leaveLine: Dispose | undefined;
  /** Present between two polls. */
  #cancelPoll: Dispose | undefined;
  #failures = 0;
  /** The line's count of openings at the last poll, and whether the poll before had the same connection. */
  #connection = { openings: 0, hasLasted: false };
  #hasWarnedOfPace = false;
  /** The registers with `expect` that have not shown their value. */
  readonly #unverified: Set<Register>;

  /** Throws as ProxyHost.device() does. */
  constructor(parts: DeviceParts) {
    const { binding, line, host, isLocal } = parts;
    this.#parts = parts;
    this.#unit = new ModbusUnit(binding, line, host);
    this.#unverified = new Set(binding.registers.filter(({ entry }) => entry.expect !== undefined));
    this.#setter = new Setter({
      binding,
      unit: this.#unit,
      host,
      mustBeWritable: () => this.#mustBeWritable(),
      stateOf: (name) => this.#states.get(name),
      onReadBack: (register, value) => {
        this.#store({ register, value });
        this.#observe([{ register, value }]);
        this.#report();
      },
    });
    this.#port = host.device(
      binding.device,
      {
        onWrite: (write) => this.#setter.write(write),
        onCommand: (name, args, withinMs) => this.#setter.command(name, args, withinMs),
        onReleased: () => {
          this.stop();
          this.isReleased = true;
        },
      },
      { isLocal, silenceMs: Math.max(SILENCE.polls * binding.everyMs, SILENCE.msMin) },
    );
    this.#port.describe(describeUnit(binding, line.settings.serial ? "rtu" : "tcp"));
  }

  start(): void {
    if (this.#leaveLine !== undefined) return;
    this.#leaveLine = this.#parts.line.use(this.#parts.binding.device);
    this.#failures = 0;
    void this.#poll();
  }

  /** Ends the polls, but keeps the alerts, because a gateway that stops has not solved their causes. */
  close(): void {
    this.#cancelPoll?.();
    this.#cancelPoll = undefined;
    this.#leaveLine?.();
    this.#leaveLine = undefined;
  }

  /** Leaves the device to another node, which raises its own alerts. */
  stop(): void {
    this.close();
    for (const id of this.#alerts.keys()) this.#parts.host.monitor.clear(id);
    this.#alerts.clear();
  }

  /** A device that has failed keeps its pause, so that it does not hold up its line. */
  #pollNow(): void {
    if (this.#cancelPoll === undefined || this.#failures > 0) return;
    this.#cancelPoll();
    void this.#poll();
  }

  async #poll(): Promise<void> {
    this.#cancelPoll = undefined;
    const { binding, host } = this.#parts;
    const run = this.#leaveLine;
    const beganMs = host.clock.monotonicMs();
    let waitMs = binding.everyMs;
    let isPostponed = false;
    try {
      await this.#unit.poll(
        () => this.#mustOwn(),
        (poll, isComplete) => {
          isPostponed = poll.postponed.length > 0;
          if (run === this.#leaveLine) this.#take(poll, isComplete);
        },
      );
      waitMs -= host.clock.monotonicMs() - beganMs;
      if (waitMs < 0) this.#warnOfPace(binding.everyMs - waitMs);
      if (isPostponed) waitMs = Math.min(waitMs, POSTPONED_MS);
    } catch (error) {
      if (run !== this.#leaveLine) return;
      if (isFailure(error)) waitMs = this.#failed(error);
      else if (host.serves(binding.device)) reportError(host.monitor, "modbus", error);
    }
    if (run === this.#leaveLine)
      this.#cancelPoll = host.clock.alarm(Math.max(0, waitMs), () => void this.#poll(), { background: true });
  }

  /** A poll may take several requests. Rules see it as one message. */
  #take(poll: Poll, isComplete: boolean): void {
    this.#port.message({ readings: poll.values.length, timeMs: poll.timeMs }, () =>
      this.#record(poll, isComplete),
    );
  }

  #record({ values, refusals, postponed, timeMs }: Poll, isComplete: boolean): void {
    const { binding, line } = this.#parts;
    const mismatch = this.#verify(values);
    if (this.#unverified.size === 0) for (const value of values) this.#store(value, timeMs);
    if (!isComplete) return;
    // A restart ends the connection. That means nothing at a device that closes each idle one.
    const isSameConnection = line.openings === this.#connection.openings;
    const followsGap = this.#failures > 0 || (this.#connection.hasLasted && !isSameConnection);
    this.#connection = { openings: line.openings, hasLasted: isSameConnection };
    this.#failures = 0;
    line.silent.delete(binding.device);
    this.#port.heard();
    // A state that could not be read must not keep its old value.
    const kept = this.#unverified.size === 0 ? [...values.map(({ register }) => register), ...postponed] : [];
    const names = new Set(kept.map(({ name }) => name));
    for (const name of this.#states.keys()) if (!names.has(name)) this.#states.delete(name);
    this.#observe(this.#unverified.size === 0 ? values : [], postponed.length === 0, followsGap);
    this.#report();
    this.#alert("modbus", undefined);
    // Such a poll neither shows a problem of the postponed registers, nor its end.
    if (postponed.length > 0) return;
    this.#alert("modbus-map", mismatch && { code: "MODBUS_MAP", message: mismatch });
    const atLimit = values.find(({ isAtLimit }) => isAtLimit)?.register;
    this.#alert("modbus-limit", atLimit && { code: "MODBUS_MAP", message: limitMessageOf(atLimit) });
    const more = refusals.length > 1 ? ` It also refused ${refusals.length - 1} other requests.` : "";
    this.#alert("modbus-read", refusals[0] && { code: "MODBUS_REFUSED", message: `${refusals[0]}${more}` });
  }

  /** Returns a message if a register with `expect` has another value, or has never been read. */
  #verify(values: Poll["values"]): string | undefined {
    for (const { register, value } of values) {
      if (register.entry.expect === undefined) continue;
      if (value === register.entry.expect) this.#unverified.delete(register);
      else this.#unverified.add(register);
    }
    const [wrong] = this.#unverified;
    if (wrong === undefined) return undefined;
    const found = JSON.stringify(values.find(({ register }) => register === wrong)?.value) ?? "not readable";
    return (
      `${wrong.name} is ${found} instead of ${JSON.stringify(wrong.entry.expect)}, so nothing is stored or ` +
      "written. Check that the map is for this device, and its numbering and wordOrder."
    );
  }

  #store({ register, value }: Poll["values"][number], timeMs?: number): void {
    const { binding, host } = this.#parts;
    const { name } = register;
    if (value === undefined) {
      host.meter.count("tardigrade_modbus_no_value_total", { device: binding.device });
      if (!this.#lacking.has(name))
        host.logger.info("A Modbus device has no value for a register.", { device: binding.device, name });
      this.#lacking.add(name);
      // One failed reading ends the last value for the rules.
      if (this.#measured.delete(name)) this.#port.failed?.(name, timeMs);
      this.#states.delete(name);
      return;
    }
    this.#lacking.delete(name);
    if (isQuantity(register)) {
      this.#measured.add(name);
      this.#port.reading(name, value as number, timeMs, false, true);
    }
    if (isState(register)) this.#states.set(name, value);
  }

  #observe(
    values: readonly Pick<Poll["values"][number], "register" | "value">[],
    isWhole = false,
    followsGap = false,
  ): void {
    const states: Record<string, Value> = {};
    for (const { register, value } of values)
      if (value !== undefined && isState(register) && !this.#setter.isWriting(register))
        states[register.name] = value;
    this.#port.observed?.({ states, isWhole, followsGap, pollNow: () => this.#pollNow() });
  }

  #report(): void {
    const { registers } = this.#parts.binding;
    const writable = registers
      .filter(({ entry }) => entry.writable && !entry.writeOnly)
      .map(({ name }) => name);
    const states = Object.fromEntries([...writable.map((name) => [name, NO_VALUE]), ...this.#states]);
    const text = JSON.stringify(states);
    if (text === this.#reported) return;
    this.#reported = text;
    this.#port.report(
      states,
      Object.keys(states).filter((name) => !writable.includes(name)),
    );
  }

  /** Returns the milliseconds until the next attempt. */
  #failed(error: TardigradeError): number {
    const { binding, line } = this.#parts;
    const isSilent = error.code === "MODBUS_SILENT";
    this.#failures += 1;
    if (this.#failures < FAILURES_MAX) return isSilent || this.#failures === 1 ? 0 : RECONNECT_MS.min;
    if (this.#failures === FAILURES_MAX) this.#port.offline();
    const message = `${error.message.replace(/\.?$/, ".")} ${adviceFor(error, line.settings)}`;
    this.#alert("modbus", { code: error.code, message });
    if (!isSilent) return Math.min(Math.max(binding.everyMs, RECONNECT_MS.min), RECONNECT_MS.max);
    line.silent.add(binding.device);
    return SILENT_WAIT_TIMEOUTS * line.settings.timeoutMs * line.silent.size;
  }

  #warnOfPace(tookMs: number): void {
    const { binding, host, line } = this.#parts;
    if (this.#hasWarnedOfPace || line.silent.size > 0) return;
    this.#hasWarnedOfPace = true;
    const fields = { device: binding.device, everyMs: binding.everyMs, tookMs: Math.round(tookMs) };
    host.logger.warn(
      "A Modbus poll took longer than everyMs; raise everyMs, gapMax or the baud rate.",
      fields,
    );
  }

  #alert(kind: string, alert: { readonly code: ErrorCode; readonly message: string } | "" | undefined): void {
    const { binding, host } = this.#parts;
    const { device } = binding;
    const id = `${kind} ${device}`;
    if (!alert) {
      if (this.#alerts.delete(id)) host.monitor.clear(id);
    } else if (this.#alerts.get(id) !== alert.message) {
      this.#alerts.set(id, alert.message);
      host.monitor.raise(id, { code: alert.code, device, message: `${device}: ${alert.message}` });
    }
  }

  #mustOwn(): void {
    const { binding, host } = this.#parts;
    if (this.#leaveLine === undefined || !host.serves(binding.device))
      throw new TardigradeError("DEVICE_ELSEWHERE", `This node does not poll ${binding.device} any more.`);
  }

  #mustBeWritable(): void {
    this.#mustOwn();
    const [wrong] = this.#unverified;
    if (wrong !== undefined)
      throw new TardigradeError(
        "MODBUS_MAP",
        `Nothing is written until ${wrong.name} has its expected value.`,
      );
  }
}

function limitMessageOf({ name, type }: Register): string {
  return (
    `${name} is at the limit of its type ${type}, which many devices send when they have no value. ` +
    "Set limitsMeanNoValue in the map to true to leave such numbers out, or to false if they are real."
  );
}
