/** Measures what a request or an export costs. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { crc32 } from "node:zlib";
import type { Child } from "../support/child.ts";
import type { GatewayProcess } from "../support/gateway-process.ts";

/** A gateway has finished its work if it takes less than `cpuMs` within `forMs`. */
const QUIET = { forMs: 300, cpuMs: 25, triesMax: 100 };

export interface Measured {
  readonly unit: string;
  readonly value: number;
  /** It is the same for two sides that have done the same work. */
  readonly checksum?: number;
}

/** The measurements of one side, by their claim. */
export type Measurements = Record<string, Measured>;

export async function cpuMsDuring(child: Child, work: () => Promise<unknown>): Promise<number> {
  const beforeMs = child.cpuMs();
  await work();
  return child.cpuMs() - beforeMs;
}

export async function untilQuiet(child: Child): Promise<void> {
  for (let tries = 0; tries < QUIET.triesMax; tries += 1)
    if ((await cpuMsDuring(child, () => sleep(QUIET.forMs))) < QUIET.cpuMs) return;
}

/** Runs `tardi export` beside the gateway. GNU time adds the CPU time of the process that checks the database. */
export async function measureExport(
  name: string,
  cli: string,
  { data }: Pick<GatewayProcess, "data">,
  options: readonly string[],
): Promise<Measurements> {
  const file = join(dirname(data), "export.csv");
  const command = [process.execPath, cli, "export", file, "--data", data, "--resolution", "raw", ...options];
  const { stderr } = await promisify(execFile)("/usr/bin/time", ["--format", "%U %S %M", ...command]);
  const [userS = 0, systemS = 0, peakKb = 0] = stderr.trim().split(/\s/).slice(-3).map(Number);
  // The two sides have received their readings at different times, and may write their rows in another order.
  const checksum = readFileSync(file, "utf8")
    .split("\n")
    .reduce((sum, row) => (sum + crc32(row.slice(row.indexOf(",")))) >>> 0, 0);
  return {
    [`${name}: CPU time`]: { unit: "s", value: userS + systemS, checksum },
    [`${name}: peak memory`]: { unit: "MB", value: peakKb / 1024 },
  };
}
