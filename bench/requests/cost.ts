/** Measures what a request, a command or an export costs. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { crc32 } from "node:zlib";
import type { Child } from "../support/child.ts";
import type { GatewayProcess } from "../support/gateway-process.ts";
import { median } from "../support/measure.ts";

/** A gateway has finished its work if it takes less than `cpuMs` within `forMs`. */
const QUIET = { forMs: 300, cpuMs: 25, triesMax: 100 };
/** A request is repeated this often. The first half warms the gateway up. */
const REPEATS = 12;
const OUTPUT_BYTES_MAX = 64 * 2 ** 20;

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

/** Repeats a request, and returns the median of the gateway's CPU time for it. */
export async function usualCpuMs(child: Child, request: () => Promise<unknown>): Promise<number> {
  await untilQuiet(child);
  const costsMs: number[] = [];
  while (costsMs.length < REPEATS) costsMs.push(await cpuMsDuring(child, request));
  return median(costsMs.slice(REPEATS / 2));
}

export interface CommandRun {
  readonly hasFailed: boolean;
  readonly stdout: string;
  readonly stderr: string;
  readonly cpuS: number;
  readonly peakKb: number;
}

/** Runs `tardi`. GNU time adds the CPU time of the processes that it starts, such as the check of the database. */
export function timeCommand(cli: string, args: readonly string[]): Promise<CommandRun> {
  const timed = ["--format", "%U %S %M", process.execPath, cli, ...args];
  return new Promise((resolve) => {
    execFile("/usr/bin/time", timed, { maxBuffer: OUTPUT_BYTES_MAX }, (error, stdout, stderr) => {
      const [userS = 0, systemS = 0, peakKb = 0] = stderr.trim().split(/\s/).slice(-3).map(Number);
      const said = error?.message ?? stderr;
      resolve({ hasFailed: error !== null, stdout, stderr: said, cpuS: userS + systemS, peakKb });
    });
  });
}

/** Runs `tardi export` beside the gateway. */
export async function measureExport(
  name: string,
  cli: string,
  { data }: Pick<GatewayProcess, "data">,
  options: readonly string[],
): Promise<Measurements> {
  const file = join(dirname(data), "export.csv");
  const args = ["export", file, "--data", data, "--resolution", "raw", ...options];
  const { hasFailed, stderr, cpuS, peakKb } = await timeCommand(cli, args);
  if (hasFailed) throw new Error(stderr);
  // The two sides have received their readings at different times, and may write their rows in another order.
  const checksum = readFileSync(file, "utf8")
    .split("\n")
    .reduce((sum, row) => (sum + crc32(row.slice(row.indexOf(",")))) >>> 0, 0);
  return {
    [`${name}: CPU time`]: { unit: "s", value: cpuS, checksum },
    [`${name}: peak memory`]: { unit: "MB", value: peakKb / 1024 },
  };
}
