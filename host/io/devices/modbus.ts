/**
 * Encodes Modbus requests and decodes their answers with the package modbus-serial. Its own ports are not
 * used: they keep received bytes from one request to the next, and so take a late answer for a new one.
 */
import { EventEmitter } from "node:events";
import library from "modbus-serial";
import crc16 from "modbus-serial/utils/crc16.js";
import type { ModbusAnswer, ModbusDriver, ModbusRequest } from "./modbus-driver.ts";

/** This CommonJS package has its class in `default` too, which is where its types have it. */
const Client = library.default;
const READS = { coil: "writeFC1", discrete: "writeFC2", holding: "writeFC3", input: "writeFC4" } as const;

type Result = { readonly data?: readonly (number | boolean)[] } | { readonly address: number };

export function modbusSerial(): ModbusDriver {
  return { exchange, crc: (bytes) => crc16(bytes) };
}

function exchange(
  unitId: number,
  { table, start, count, words, isMultiple }: ModbusRequest,
  send: (frame: Uint8Array) => Promise<Uint8Array>,
): Promise<ModbusAnswer> {
  return new Promise((resolve, reject) => {
    const port = Object.assign(new EventEmitter(), {
      isOpen: true,
      open: (opened: () => void) => opened(),
      write: (frame: Buffer): void => {
        send(new Uint8Array(frame)).then((answer) => port.emit("data", Buffer.from(answer)), reject);
      },
    });
    const done = (error: (Error & { readonly modbusCode?: number }) | null, result?: Result): void => {
      if (error?.modbusCode !== undefined) resolve({ exception: error.modbusCode });
      else if (error) reject(error);
      else
        resolve({ words: result && "data" in result ? (result.data ?? []).slice(0, count).map(Number) : [] });
    };
    const client = new Client(port);
    client.open();
    if (words === undefined) client[READS[table]](unitId, start, count, done);
    else if (table === "coil") client.writeFC5(unitId, start, words[0] === 1, done);
    else if (words.length === 1 && !isMultiple) client.writeFC6(unitId, start, words[0] as number, done);
    else client.writeFC16(unitId, start, [...words], done);
  });
}
