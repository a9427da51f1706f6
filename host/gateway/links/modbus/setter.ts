/** Carries out a Modbus device's desired settings and its command `set`. */
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { reportError } from "../../ports.ts";
import type { ProxyHost } from "../proxy-port.ts";
import type { Register } from "./register-map.ts";
import type { ModbusUnit, UnitBinding } from "./unit.ts";
import { encodeValue } from "./values.ts";

/** Many devices keep their settings in EEPROM, which a write every few seconds would wear out. */
export const REWRITE_MS = 600_000;

type Values = Readonly<Record<string, Value>>;

export interface SetterParts {
  readonly binding: UnitBinding;
  readonly unit: ModbusUnit;
  readonly host: ProxyHost;
  /** Throws if the device must not be written to now. */
  mustBeWritable(): void;
  stateOf(name: string): Value | undefined;
  onReadBack(register: Register, value: Value | undefined): void;
}

export class Setter {
  readonly #parts: SetterParts;
  /** The desired values that the device did not take, by name. */
  readonly #failed = new Map<string, { readonly value: Value; readonly atMs: number }>();
  #isApplying = false;

  constructor(parts: SetterParts) {
    this.#parts = parts;
  }

  /** It may ignore a call, because the gateway repeats the desired settings until they are reported. */
  async applyDesired(desired: Values): Promise<void> {
    if (this.#isApplying) return;
    this.#isApplying = true;
    for (const [name, value] of Object.entries(desired)) await this.#applyOne(name, value);
    this.#isApplying = false;
  }

  /** Checks all values, and then writes them in the order given. It stops at the first that fails. */
  async command(name: string, values: Values, withinMs: number): Promise<Value | undefined> {
    const { clock } = this.#parts.host;
    const untilMs = clock.monotonicMs() + withinMs;
    if (name !== "set")
      throw new TardigradeError("COMMAND_UNKNOWN", "A Modbus device has only the command set.");
    const writes = Object.entries(values).map(([key, value]) => [this.#checked(key, value), value] as const);
    if (writes.length === 0) throw new TardigradeError("ARGUMENT", "Give a value to set, as NAME=VALUE.");
    for (const [register, value] of writes)
      await this.#write(register, value, () => {
        if (clock.monotonicMs() > untilMs)
          throw new TardigradeError(
            "COMMAND_FAILED",
            `${register.name} was not written, because time ran out.`,
          );
      });
    return writes.length === 1 ? writes[0]?.[1] : undefined;
  }

  async #applyOne(name: string, value: Value): Promise<void> {
    const { binding, host, stateOf } = this.#parts;
    // A shadow may also hold keys that are meant for other programs.
    if (!binding.registers.some((register) => register.name === name) || stateOf(name) === value) return;
    const failed = this.#failed.get(name);
    if (failed?.value === value && host.clock.monotonicMs() - failed.atMs < REWRITE_MS) return;
    try {
      const register = this.#checked(name, value);
      if (register.entry.writeOnly)
        throw new TardigradeError("ARGUMENT", `${name} is write-only, so only the command set can write it.`);
      await this.#write(register, value);
      this.#failed.delete(name);
    } catch (error) {
      if (isLasting(error)) this.#failed.set(name, { value, atMs: host.clock.monotonicMs() });
      this.#report(error);
    }
  }

  /** Throws ARGUMENT. */
  #checked(name: string, value: Value): Register {
    const writable = this.#parts.binding.registers.filter(({ entry }) => entry.writable || entry.writeOnly);
    const register = writable.find((one) => one.name === name);
    if (register === undefined) {
      const names = writable.map((one) => one.name).join(", ") || "none";
      throw new TardigradeError(
        "ARGUMENT",
        `${name} cannot be written. The map's writable values are: ${names}.`,
      );
    }
    encodeValue(register, value);
    return register;
  }

  async #write(register: Register, value: Value, beforeWriting?: () => void): Promise<void> {
    const { unit, mustBeWritable, onReadBack } = this.#parts;
    mustBeWritable();
    const found = await unit.write(register, value, () => {
      mustBeWritable();
      beforeWriting?.();
    });
    if (!register.entry.writeOnly) onReadBack(register, found);
    if (found !== value)
      throw new TardigradeError(
        "MODBUS_REFUSED",
        `${register.name} is ${found ?? "without a value"} after ${value} was written. The device may limit or ` +
          "lock this value; if it resets the register by design, mark it writeOnly.",
      );
  }

  #report(error: unknown): void {
    const { host, binding } = this.#parts;
    if (!isTardigradeError(error)) return reportError(host.monitor, "modbus", error);
    host.monitor.report(error.code, { component: "modbus", device: binding.device, message: error.message });
  }
}

/** Returns whether the same write would fail again. That includes a read-back that the device refuses. */
function isLasting(error: unknown): boolean {
  if (!isTardigradeError(error)) return false;
  return error.code === "ARGUMENT" || error.code === "MODBUS_REFUSED" || isLasting(error.cause);
}
