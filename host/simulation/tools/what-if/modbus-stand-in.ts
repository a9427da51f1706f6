/** A Modbus device whose registers hold the last values that a real gateway has read. It is really polled. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { DeviceRow } from "../../../gateway/data/state/device-row.ts";
import type { Register } from "../../../gateway/devices/modbus/register-map.ts";
import { encodeValue } from "../../../gateway/devices/modbus/values.ts";
import type { ModbusModel } from "../site/device-types.ts";

/** A register whose value is not known holds 0. */
export function modbusStandIn(registers: readonly Register[], row: DeviceRow | undefined): ModbusModel {
  const words = new Map<string, number>();
  const write: NonNullable<ModbusModel["write"]> = ({ table, start, values }) => {
    for (const [at, word] of values.entries()) words.set(`${table} ${start + at}`, word);
  };
  for (const register of registers) {
    const { name, table, start, entry } = register;
    const value =
      (entry.expect as Value | undefined) ?? row?.values[name]?.value ?? row?.reported.entries[name];
    if (value !== undefined)
      write({ table, start, values: wordsOf(register, value, words.get(`${table} ${start}`)) });
  }
  return {
    write,
    read: ({ table, start, count }) =>
      Array.from({ length: count }, (_, at) => words.get(`${table} ${start + at}`) ?? 0),
  };
}

function wordsOf(register: Register, value: Value, before: number | undefined): readonly number[] {
  if (register.type === "string") {
    const bytes = Buffer.alloc(2 * register.count);
    bytes.write(String(value));
    if (register.entry.byteOrder === "low-first") bytes.swap16();
    return Array.from({ length: register.count }, (_, at) => bytes.readUInt16BE(2 * at));
  }
  // The exponent's register holds 0, so only a whole number may fit.
  for (const candidate of [value, Math.round(Number(value))])
    try {
      return encodeValue({ ...register, exponentStart: undefined, span: register }, candidate, before);
    } catch {
      // The map has changed since the value was read.
    }
  return [];
}
