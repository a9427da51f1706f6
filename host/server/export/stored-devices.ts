/** Reads the devices that a data folder knows, also while its gateway runs. */
import { fork } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { DeviceRow } from "../../gateway/data/state/device-row.ts";
import { codeFile } from "../../io/code-file.ts";
import type { Patience } from "../../model/alerts/records.ts";

const READ_MS_MAX = 30_000;

export interface StoredDevice {
  readonly row: DeviceRow;
  /** The last pauses between the readings of its most frequent metric. */
  readonly pausesMs: readonly number[];
  /** The metrics that have come regularly for so long that the gateway misses them. */
  readonly scheduled: readonly string[];
  /** When its gateway misses it. A node of a site keeps that in the replicated store, which is not read. */
  readonly patience?: Patience | undefined;
}

/** Returns undefined if the folder cannot be read. */
export async function readStoredDevices(data: string): Promise<ReadonlyMap<string, DeviceRow> | undefined> {
  const devices = await read(data, "rows");
  return devices && new Map(devices.map(({ row }) => [row.id, row]));
}

/** Works like readStoredDevices(), but also reads their habits, and leaves out the removed ones. */
export async function readStoredSite(data: string): Promise<readonly StoredDevice[] | undefined> {
  return (await read(data, "habits"))?.filter(({ row }) => !row.isRemoved);
}

/** Another process reads the folder, since damage can end the reader. */
async function read(data: string, depth: "rows" | "habits"): Promise<readonly StoredDevice[] | undefined> {
  if (!existsSync(join(data, "log"))) return [];
  const child = fork(fileURLToPath(codeFile("devices-process", import.meta.url)), [data, depth], {
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    serialization: "advanced",
    timeout: READ_MS_MAX,
  });
  return new Promise((resolve) => {
    child.once("message", (devices) => resolve(devices as StoredDevice[]));
    for (const end of ["error", "close"]) child.once(end, () => resolve(undefined));
  });
}
