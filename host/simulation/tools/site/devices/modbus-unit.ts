/** A Modbus device that answers the functions 1 to 6, 15 and 16 from a user's model. */
import { checkOptions } from "../../../../../protocols/options.ts";
import type { ModbusModel } from "../device-types.ts";
import type { Surroundings } from "../surroundings.ts";
import { DEVICE_OPTIONS, Device } from "./device.ts";

const READ_TABLES = [undefined, "coil", "discrete", "holding", "input"] as const;
const WRITE = { coil: 5, register: 6, coils: 15, registers: 16 };
const EXCEPTION = { illegalFunction: 1, illegalAddress: 2 };

export class ModbusUnit extends Device {
  constructor(site: Surroundings, id: string, model: ModbusModel) {
    checkOptions("simulation", model, { ...DEVICE_OPTIONS, read: "function", write: "function" });
    super(site, id, model);
    site.modbus.answers.set(id, (request) =>
      this.unpowered.isActive || this.offline.isActive ? undefined : answer(model, request),
    );
  }

  protected powerOn(): void {
    this.isLinked = true;
  }
}

function answer(model: ModbusModel, request: Buffer): readonly number[] {
  const code = request.readUInt8();
  const start = request.readUInt16BE(1);
  const count = request.readUInt16BE(3);
  const table = READ_TABLES[code];
  if (table === undefined) {
    const values = writtenValues(code, count, request.subarray(6));
    if (values === undefined || model.write === undefined) return [code | 0x80, EXCEPTION.illegalFunction];
    model.write({ table: code === WRITE.coil || code === WRITE.coils ? "coil" : "holding", start, values });
    return [...request.subarray(0, 5)];
  }
  const values = model.read({ table, start, count }).slice(0, count);
  if (values.length < count) return [code | 0x80, EXCEPTION.illegalAddress];
  const bytes =
    table === "holding" || table === "input"
      ? values.flatMap((word) => [(word >> 8) & 0xff, word & 0xff])
      : Array.from({ length: Math.ceil(count / 8) }, (_, at) =>
          values.slice(8 * at, 8 * at + 8).reduce((byte, bit, shift) => byte | ((bit ? 1 : 0) << shift), 0),
        );
  return [code, bytes.length, ...bytes];
}

/** A single value stands in the place of the count. */
function writtenValues(code: number, count: number, data: Buffer): number[] | undefined {
  if (code === WRITE.coil) return [count === 0 ? 0 : 1];
  if (code === WRITE.register) return [count];
  if (code === WRITE.coils)
    return Array.from({ length: count }, (_, at) => (data.readUInt8(at >> 3) >> (at & 7)) & 1);
  return code === WRITE.registers
    ? Array.from({ length: count }, (_, at) => data.readUInt16BE(2 * at))
    : undefined;
}
