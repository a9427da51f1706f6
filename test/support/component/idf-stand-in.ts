/** Stands in for ESP-IDF's idf.py, as far as the build of a base needs it. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { partitionTable } from "./partition-table.ts";

/** Writes the command into the folder. The firmware that it builds is only the given text. */
export function writeIdfStandIn(folder: string, version: string, firmware: string): void {
  writeFileSync(join(folder, "table.bin"), partitionTable());
  const script = `#!/bin/sh
PATH=/usr/bin:/bin
[ "$1" = --version ] && exec echo "ESP-IDF v${version}"
mkdir -p build/bootloader build/partition_table
cp "${folder}/table.bin" build/partition_table/partition-table.bin
printf loader > build/bootloader/bootloader.bin
printf "${firmware}" > build/firmware.bin
`;
  writeFileSync(join(folder, "idf.py"), script, { mode: 0o755 });
}
