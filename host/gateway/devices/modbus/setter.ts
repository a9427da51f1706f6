/** Checks and writes the values of a Modbus device, for the reconciler and for the command `set`. */
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { isNearAnswer } from "../../../model/value-answers.ts";
import type { ProxyHost, Write, WriteOutcome } from "../links/proxy-port.ts";
import type { Register } from "./register-map.ts";
import type { ModbusUnit, UnitBinding } from "./unit.ts";
import { encodeValue } from "./values.ts";

/** A register is no dimmer's level, so a whole number that is 1 % off is another number. */
const NO_LEVELS = { max: 0 };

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
  /** The register of each write that has not ended. */
  readonly #writing: Register[] = [];

  constructor(parts: SetterParts) {
    this.#parts = parts;
  }

  /** Returns whether a write is on its way, so that a value that is read now is older than that write. */
  isWriting(register: Register): boolean {
    return this.#writing.includes(register);
  }

  async write(write: Write): Promise<WriteOutcome> {
    const { state, value, isDesired } = write;
    const { binding, stateOf } = this.#parts;
    // A shadow may also hold keys that are meant for other programs.
    if (isDesired && !binding.registers.some(({ name }) => name === state))
      throw new TardigradeError("NOT_FOUND", `The map of ${binding.device} has no value ${state}.`);
    const register = this.#checked(state, value);
    if (isDesired && register.entry.writeOnly)
      throw new TardigradeError("ARGUMENT", `${state} is write-only, so only the command set can write it.`);
    const replaced = new TardigradeError("COMMAND_FAILED", `A newer decision has replaced that of ${state}.`);
    const mustBeWanted = (): void => {
      if (!write.isWanted()) throw replaced;
    };
    try {
      // Many devices keep their settings in EEPROM, which needless writes would wear out.
      await this.#write(register, value, mustBeWanted, isDesired && stateOf(state) === value);
    } catch (error) {
      if (error !== replaced) throw withLastingCode(error);
    }
    return register.entry.writeOnly ? "unreported" : "sent";
  }

  /** Checks all values, and then writes them in the order given. It stops at the first that fails. */
  async command(name: string, values: Values, withinMs: number): Promise<Value | undefined> {
    const { clock } = this.#parts.host;
    const untilMs = clock.monotonicMs() + withinMs;
    if (name !== "set")
      throw new TardigradeError("COMMAND_UNKNOWN", "A Modbus device has only the command set.");
    const writes = Object.entries(values).map(([key, value]) => [this.#checked(key, value), value] as const);
    if (writes.length === 0) throw new TardigradeError("ARGUMENT", "Give a value to set, as NAME=VALUE.");
    let found: Value | undefined;
    for (const [register, value] of writes)
      found = await this.#write(register, value, () => {
        if (clock.monotonicMs() > untilMs)
          throw new TardigradeError(
            "COMMAND_FAILED",
            `${register.name} was not written, because time ran out.`,
          );
      });
    return writes.length === 1 ? found : undefined;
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

  /** Returns the value that the device has afterwards. */
  async #write(
    register: Register,
    value: Value,
    beforeWriting: () => void,
    readsFirst = false,
  ): Promise<Value | undefined> {
    const { unit, mustBeWritable, onReadBack } = this.#parts;
    mustBeWritable();
    const permit = (): void => {
      mustBeWritable();
      beforeWriting();
    };
    this.#writing.push(register);
    const { found, isConfirmed } = await unit
      .write(register, value, permit, readsFirst)
      .finally(() => this.#writing.splice(this.#writing.indexOf(register), 1));
    if (!register.entry.writeOnly) onReadBack(register, found);
    if (isNearAnswer(value, found, NO_LEVELS)) return found;
    const fact = `${register.name} is ${found ?? "without a value"} after ${value} was written.`;
    // The write may have been lost, or may still be under way, so the device has not judged it.
    if (!isConfirmed)
      throw new TardigradeError("COMMAND_FAILED", `${fact} The device has not confirmed that write.`);
    throw new TardigradeError(
      "MODBUS_REFUSED",
      `${fact} The device may limit or lock this value; if it resets the register by design, mark it writeOnly.`,
    );
  }
}

/** Turns a refused read-back into MODBUS_REFUSED, because the same write would fail again. */
function withLastingCode(error: unknown): unknown {
  if (!isTardigradeError(error) || !isTardigradeError(error.cause)) return error;
  if (error.cause.code !== "MODBUS_REFUSED") return error;
  return new TardigradeError("MODBUS_REFUSED", error.message, { cause: error });
}
