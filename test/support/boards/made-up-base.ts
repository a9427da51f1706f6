/** Stands for the base of an ESP32, which only ESP-IDF can build. No modelled board runs its bytes. */
import type { WifiBoard } from "../../../boards/definitions/targets.ts";
import { encodeBase } from "../../../host/develop/vendor/base-file.ts";

/** Returns the content of a base's file. */
export function madeUpBase(board: WifiBoard, id: string): Buffer {
  return encodeBase(board, id, {
    sdk: "ESP-IDF v5.5",
    bootLoader: Buffer.from("loader"),
    table: partitionTable(),
    firmware: Buffer.from("base"),
  });
}

/** A partition table for two firmwares, in the form of esp_flash_partitions.h. */
export function partitionTable(): Buffer {
  const table = Buffer.alloc(96);
  for (const [at, label, address, bytes] of [
    [0, "otadata", 0xd000, 0x2000],
    [32, "ota_0", 0x1_0000, 0x10_0000],
    [64, "ota_1", 0x11_0000, 0x10_0000],
  ] as const) {
    table.writeUInt32LE(address, at + 4);
    table.writeUInt32LE(bytes, at + 8);
    table.write(label, at + 12);
  }
  return table;
}
