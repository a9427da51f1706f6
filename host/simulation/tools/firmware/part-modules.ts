/**
 * Loads the types of parts that a wiring.yaml names by a package or a file. Such a module gets its building
 * blocks as an argument, so that it needs no import, and works with whichever copy of Tardigrade runs it.
 */
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { byteRegisters } from "../../../../boards/parts/buses/byte-registers.ts";
import { I2cTarget } from "../../../../boards/parts/buses/i2c-target.ts";
import { OneWireDevice, receiveByte, sendBytes } from "../../../../boards/parts/buses/one-wire-device.ts";
import { SpiTarget } from "../../../../boards/parts/buses/spi-target.ts";
import { wordRegisters } from "../../../../boards/parts/buses/word-registers.ts";
import type { Part } from "../../../../boards/parts/circuit.ts";
import { ModbusDevice } from "../../../../boards/parts/modbus-device.ts";
import { SerialDevice } from "../../../../boards/parts/serial-device.ts";
import { Lead } from "../../../../boards/parts/wire.ts";
import { messageOf, TardigradeError } from "../../../../protocols/error.ts";
import { dial, type OptionType, type PartType } from "./part-types.ts";
import type { Range } from "./yaml-entry.ts";

const KIT = {
  Lead,
  I2cTarget,
  byteRegisters,
  wordRegisters,
  SpiTarget,
  SerialDevice,
  ModbusDevice,
  OneWireDevice,
  receiveByte,
  sendBytes,
};

/** The default export of a module that wiring.yaml names as a `type`. It gets building blocks. */
export type PartModule = (kit: typeof KIT) => PartDefinition;

/** A type of part, as a PartModule returns it. */
export interface PartDefinition {
  /** Its constructor gets the keys of `needs` and `takes` in one object. */
  readonly Class: new (
    options: never,
  ) => Part;
  /** The required keys in wiring.yaml. Each is `"pin"`, `{ low, high }` or `{ choices }`. */
  readonly needs: Readonly<Record<string, OptionType>>;
  /** The optional keys. */
  readonly takes?: Readonly<Record<string, OptionType>>;
  /** The part's numeric properties that scenarios and keys can set. A key adds `step`, by default 1. */
  readonly controls?: Readonly<Record<string, Range & { readonly step?: number }>>;
}

const loaded = new Map<string, PartType>();
let hasLoaded = false;

/** Says whether this thread has run a user's module, even one that it then refused. */
export function hasLoadedPartModules(): boolean {
  return hasLoaded;
}

/** Returns the file of `./part.js`, or of a package's export `./part`, as the wiring file would import it. */
export function findPartModule(type: string, wiringFile: string): string | undefined {
  try {
    return createRequire(resolve(wiringFile)).resolve(type.startsWith(".") ? type : `${type}/part`);
  } catch {
    return undefined;
  }
}

/** Throws CONFIG_INVALID. */
export function partTypeIn(file: string): PartType {
  const type = loaded.get(file) ?? blaming(file, () => load(file));
  loaded.set(file, type);
  return type;
}

/** Throws CONFIG_INVALID. */
export function partFrom(file: string, options: object): Part {
  const { Class, controls = {} } = partTypeIn(file);
  return blaming(file, () => {
    const part = new Class(options as never);
    const leads = Object.values(part.leads ?? {});
    demand(
      (leads.length > 0 || (part.leads !== undefined && part.analog !== undefined)) &&
        leads.every((lead) => Number.isInteger(lead?.pin)),
      "a part needs `leads`, each with a pin",
    );
    for (const name of Object.keys(controls))
      demand(name in part, `the part has no property for its control ${name}`);
    return part;
  });
}

function load(file: string): PartType {
  hasLoaded = true;
  const exported = createRequire(file)(file);
  const define: PartModule = exported.default ?? exported;
  const shape = "its default export must be a function that returns { Class, needs }";
  demand(typeof define === "function", shape);
  const { Class, needs, takes = {}, controls = {} } = { ...define(KIT) };
  demand(typeof Class === "function" && needs instanceof Object, shape);
  for (const [name, option] of Object.entries({ ...needs, ...takes }))
    demand(
      option === "pin" || isRange(option) || Array.isArray(Object(option).choices),
      `the key ${name} must be "pin", { low, high } or { choices }`,
    );
  const dials = Object.entries(controls).map(([name, range]) => {
    demand(isRange(range), `the control ${name} needs { low, high }`);
    return [name, dial(name, { step: 1, ...range })];
  });
  return { Class, needs, takes, controls: Object.fromEntries(dials) };
}

function isRange(value: unknown): boolean {
  return Object(value).low <= Object(value).high;
}

function demand(isMet: boolean, rule: string): void {
  if (!isMet) throw new TardigradeError("CONFIG_INVALID", rule);
}

function blaming<Result>(file: string, work: () => Result): Result {
  try {
    return work();
  } catch (cause) {
    const reason = messageOf(cause);
    const message = `The simulated part in ${file} cannot be used: ${reason.replace(/\.$/, "")}.`;
    throw new TardigradeError("CONFIG_INVALID", message, { cause });
  }
}
