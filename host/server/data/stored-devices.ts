/** Reads the devices that a data folder knows, also while its gateway runs. */
import { fork } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { DeviceRow } from "../../gateway/data/state/device-row.ts";
import { codeFile } from "../../io/code-file.ts";

const READ_MS_MAX = 30_000;

/** Returns undefined if it cannot be read. Another process reads it, since damage can end the reader. */
export async function readStoredDevices(data: string): Promise<ReadonlyMap<string, DeviceRow> | undefined> {
  if (!existsSync(join(data, "log"))) return new Map();
  const child = fork(fileURLToPath(codeFile("devices-process", import.meta.url)), [data], {
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    serialization: "advanced",
    timeout: READ_MS_MAX,
  });
  return new Promise((resolve) => {
    child.once("message", (rows) => resolve(rows as Map<string, DeviceRow>));
    for (const end of ["error", "close"]) child.once(end, () => resolve(undefined));
  });
}
