/** Our partition table for an ESP32 with 4 MB, and the bytes that ESP-IDF's gen_esp32part.py makes of its places. */
import { firmwareFile } from "../../../boards/toolchain/component/files.ts";

export const PARTITIONS = firmwareFile("ports/vendor/esp-idf-partitions-4mb.csv")
  .split("\n")
  .filter((line) => /^\w/.test(line))
  .map((line) => line.split(/,\s*/))
  .map(([label = "", , , address, bytes]) => ({ label, address: Number(address), bytes: Number(bytes) }));

export function partitionTable(): Buffer {
  const table = Buffer.alloc(32 * PARTITIONS.length);
  for (const [index, { label, address, bytes }] of PARTITIONS.entries()) {
    table.writeUInt16BE(0xaa50, 32 * index);
    table.writeUInt32LE(address, 32 * index + 4);
    table.writeUInt32LE(bytes, 32 * index + 8);
    table.write(label, 32 * index + 12);
  }
  return table;
}
