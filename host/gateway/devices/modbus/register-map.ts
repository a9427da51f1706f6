/**
 * Checks a register map, and works out where each value is on the wire. What manuals disagree on (the first
 * address, the table, the word order) has no default, because a wrong guess gives plausible numbers.
 */
import { LIMITS } from "../../../../protocols/table.ts";
import { dotted, type Path } from "../../../io/yaml/path.ts";
import {
  type MapConfig,
  READ_REGISTERS_MAX,
  type RegisterConfig,
  type Table,
  type ValueType,
} from "./config.ts";

/** A run of registers or bits, with the addresses that are sent. */
export interface Span {
  readonly table: Table;
  readonly start: number;
  readonly count: number;
}

export interface Register extends Span {
  readonly name: string;
  readonly type: ValueType;
  /** The entry of the map, with the map's defaults. */
  readonly entry: RegisterConfig;
  /** The numbers that have names. */
  readonly names: ReadonlyMap<string, number> | undefined;
  readonly limitsMeanNoValue: boolean | undefined;
  readonly exponentStart: number | undefined;
  /** What must be read in one request: the value, and its exponent. */
  readonly span: Span;
}

export type AddProblem = (path: Path, message: string) => void;
type Key = keyof RegisterConfig;

const ADDRESS_MAX = 0xffff;
const MODICON_TABLES: Readonly<Record<number, Table>> = { 1: "discrete", 3: "input", 4: "holding" };
const NUMBER_KEYS: readonly Key[] = ["scale", "offset", "exponentAt", "unit", "kind", "min", "max"];

class Mistake extends Error {
  readonly key: Key;
  constructor(key: Key, message: string) {
    super(message);
    this.key = key;
  }
}

export function isBitTable(table: Table): boolean {
  return table === "coil" || table === "discrete";
}

/** Returns whether the value is a quantity, as opposed to a bit, a string or a named state. */
export function isQuantity({ type, names }: Pick<Register, "type" | "names">): boolean {
  return type !== "bit" && type !== "string" && names === undefined;
}

/** Returns the registers that are right, and reports each other one. `at` is the map's place in its file. */
export function registersOf(map: MapConfig, at: Path, add: AddProblem): readonly Register[] {
  const registers: Register[] = [];
  for (const [index, entry] of map.registers.entries()) {
    try {
      const register = registerOf(entry, map);
      checkAgainst(register, registers);
      registers.push(register);
    } catch (error) {
      if (!(error instanceof Mistake)) throw error;
      const path = [...at, "registers", index];
      add([...path, error.key], `${dotted(path)} (${entry.name}): ${error.message}`);
    }
  }
  if (map.registers.every(({ writeOnly }) => writeOnly))
    add(
      [...at, "registers"],
      "the map needs a register that can be read, to see whether the device is there",
    );
  return registers;
}

function registerOf(given: RegisterConfig, map: MapConfig): Register {
  const { wordOrder, byteOrder } = map;
  const entry = { ...(wordOrder && { wordOrder }), ...(byteOrder && { byteOrder }), ...given };
  const { table, start } = placeOf(entry, "address", map);
  const type = typeOf(entry, table);
  const count = type === "string" ? (entry.length as number) : Number(/\d+/.exec(type)?.[0] ?? 16) / 16;
  if (start + count - 1 > ADDRESS_MAX) throw new Mistake("address", "the value ends beyond the last address");
  if (count > 1 && type !== "string" && entry.wordOrder === undefined)
    throw new Mistake(
      "type",
      `a ${type} needs the map's wordOrder: high-first (ABCD, big-endian) or low-first (CDAB, word-swapped)`,
    );
  const exponent = entry.exponentAt === undefined ? undefined : placeOf(entry, "exponentAt", map);
  if (exponent !== undefined && exponent.table !== table)
    throw new Mistake("exponentAt", "the exponent must be in the same table as the value");
  const first = Math.min(start, exponent?.start ?? start);
  const span = { table, start: first, count: Math.max(start + count, (exponent?.start ?? 0) + 1) - first };
  const { readMax = READ_REGISTERS_MAX, limitsMeanNoValue } = map;
  if (span.count > readMax)
    throw new Mistake(
      "address",
      `it needs ${span.count} registers in one request, but readMax is ${readMax}`,
    );
  const register: Register = {
    name: entry.name,
    table,
    start,
    count,
    type,
    entry,
    names: namesOf(entry, type),
    limitsMeanNoValue,
    exponentStart: exponent?.start,
    span,
  };
  checkMeaning(register);
  checkWriting(register);
  return register;
}

function placeOf(entry: RegisterConfig, key: "address" | "exponentAt", map: MapConfig): Omit<Span, "count"> {
  const address = entry[key] as number;
  if (map.numbering === "modicon") return modiconPlace(address, entry.table, key, map.table);
  const table = entry.table ?? map.table;
  if (table === undefined)
    throw new Mistake("table", "it needs a table: holding (function 3), input (4), coil (1) or discrete (2)");
  const start = map.numbering === "from-1" ? address - 1 : address;
  if (start < 0) throw new Mistake(key, "there is no address 0 with numbering from-1; use numbering: from-0");
  if (start > ADDRESS_MAX)
    throw new Mistake(
      key,
      `${address} is too high; if its first digit names the table, use numbering: modicon`,
    );
  return { table, start };
}

/** Five or six digits, of which the first names the table. YAML drops the leading 0 of a coil. */
function modiconPlace(
  address: number,
  named: Table | undefined,
  key: Key,
  usual?: Table,
): Omit<Span, "count"> {
  const block = address < 100_000 ? 10_000 : 100_000;
  const table = named === "coil" ? named : MODICON_TABLES[Math.floor(address / block)];
  // A small number is more likely a register of another numbering than a coil.
  const found = table ?? (usual === "coil" && named === undefined ? usual : undefined);
  const number = found === "coil" ? address : address % block;
  if (found === undefined || number < 1 || number > ADDRESS_MAX + 1)
    throw new Mistake(
      key,
      `${address} is not a modicon address: discrete inputs start at 10001, input registers at 30001 and ` +
        "holding registers at 40001, and a coil starts at 1 and needs table: coil",
    );
  if (named !== undefined && named !== found)
    throw new Mistake("table", `the modicon address ${address} is in the table ${found}, not ${named}`);
  return { table: found, start: number - 1 };
}

function typeOf(entry: RegisterConfig, table: Table): ValueType {
  const type = entry.type ?? (isBitTable(table) ? "bit" : undefined);
  if (type === undefined) throw new Mistake("type", "it needs a type, such as uint16, int32 or float32");
  if (isBitTable(table) && type !== "bit") throw new Mistake("type", `the table ${table} holds only bits`);
  const needs = { bit: type === "bit" && !isBitTable(table), length: type === "string" };
  for (const key of ["bit", "length"] as const) {
    if (needs[key] && entry[key] === undefined) throw new Mistake("type", `the type ${type} needs ${key}`);
    if (!needs[key] && entry[key] !== undefined)
      throw new Mistake(key, `${key} is only for the type ${key === "bit" ? "bit in a register" : "string"}`);
  }
  return type;
}

function namesOf(entry: RegisterConfig, type: ValueType): Register["names"] {
  if (entry.enum === undefined) return undefined;
  if (!type.includes("int")) throw new Mistake("enum", "enum needs an integer type");
  const names = new Map<string, number>();
  for (const [name, value] of Object.entries(entry.enum)) {
    if (typeof value !== "number" || !Number.isSafeInteger(value))
      throw new Mistake("enum", "enum gives each name its number, such as { off: 0, auto: 1 }");
    if (new TextEncoder().encode(name).length > LIMITS.TEXT_VALUE_BYTES_MAX)
      throw new Mistake("enum", `a name in enum has at most ${LIMITS.TEXT_VALUE_BYTES_MAX} bytes`);
    if ([...names.values()].includes(value)) throw new Mistake("enum", `enum has two names for ${value}`);
    names.set(name, value);
  }
  return names;
}

function checkMeaning(register: Register): void {
  const { entry, type } = register;
  const unused = NUMBER_KEYS.find((key) => entry[key] !== undefined);
  if (unused !== undefined && !isQuantity(register))
    throw new Mistake(unused, `${unused} has no effect on a bit, a string or an enum`);
  if (entry.noValue !== undefined && (type === "bit" || type === "string"))
    throw new Mistake("noValue", "noValue is only for numbers");
  if (entry.scale === 0) throw new Mistake("scale", "scale must not be 0");
  const expected = type === "bit" ? "boolean" : isQuantity(register) ? "number" : "string";
  if (entry.expect !== undefined && typeof entry.expect !== expected)
    throw new Mistake("expect", `expect must be a ${expected}`);
}

function checkWriting({ entry, table, type }: Register): void {
  const key = entry.writeOnly ? "writeOnly" : "writable";
  if (!entry[key]) {
    if ((entry.min ?? entry.max) !== undefined)
      throw new Mistake(
        entry.min === undefined ? "max" : "min",
        "min and max limit writes, and need writable",
      );
    return;
  }
  if (table === "input" || table === "discrete")
    throw new Mistake(key, `the table ${table} cannot be written`);
  if (type === "string" || entry.exponentAt !== undefined || entry.expect !== undefined)
    throw new Mistake(key, "a string, or a value with exponentAt or expect, cannot be written");
  if (entry.writeOnly && entry.bit !== undefined)
    throw new Mistake(key, "writing one bit needs a read of its register; write the whole uint16 instead");
  if (entry.min !== undefined && entry.max !== undefined && entry.min > entry.max)
    throw new Mistake("min", "min is above max");
}

/** Values that partly overlap are nearly always a 32-bit value whose neighbour's address is one too low. */
function checkAgainst(register: Register, earlier: readonly Register[]): void {
  const { name, table, start, count, type } = register;
  for (const other of earlier) {
    if (other.name === name) throw new Mistake("name", "the name is used twice");
    const overlaps =
      other.table === table && start < other.start + other.count && other.start < start + count;
    const isSame = start === other.start && count === other.count;
    if (overlaps && !isSame && type !== "bit" && other.type !== "bit")
      throw new Mistake("address", `it overlaps ${other.name}; check the addresses and types of both`);
  }
}
