/** Defaults that depend on where the gateway runs. Whatever the configuration says stands over them. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { detectPlatform, type Platform } from "../io/machine/platform.ts";
import type { Logger } from "../io/seams.ts";

interface Choice {
  readonly where: string;
  readonly holds: (platform: Platform, hasStateDatabase: boolean) => boolean;
  readonly settings: Readonly<Record<string, number | string>>;
  readonly why: string;
}

/** None weakens what an acknowledgement means, or shortens what is kept on lasting storage. */
export const CHOICES: readonly Choice[] = [
  {
    where: "at most 512 MB of memory, or an unknown amount",
    holds: ({ memoryMb }) => memoryMb <= 512,
    settings: { "limits.pendingMb": 4 },
    why: "while the disk is slow, messages wait on the devices instead of in memory",
  },
  {
    where: "less than one core",
    holds: ({ cores }) => cores < 1,
    settings: { "tracing.ratio": 0.01 },
    why: "if tracing is on, fewer messages are sampled; slow and failed ones are still kept",
  },
  {
    where: "data on an SD card",
    holds: ({ storage }) => storage === "SD card",
    settings: { "store.syncPauseMs": 100 },
    why: "fewer, larger writes wear the card less; acknowledgements come up to 0.1 s later",
  },
  {
    where:
      "a serverless function or WebAssembly host without a network share, unless `data` already has a state database",
    holds: ({ kind, storage }, hasStateDatabase) =>
      !hasStateDatabase &&
      storage === "temporary storage" &&
      (kind === "serverless function" || kind === "WebAssembly host"),
    settings: { "store.state": "memory", "store.segmentMb": 2, "store.retentionMb": 64 },
    why: "storage there is small and short-lived, and often counts as memory",
  },
];

export const STORAGE_WARNINGS: Partial<Record<Platform["storage"], string>> = {
  "temporary storage":
    "Acknowledged data can be lost when the container stops or the power fails: put `data` on a volume or disk.",
  "network share":
    "File locks and memory-mapped files are not safe on a network share: put `data` on a local disk.",
};

export function choicesFor(platform: Platform, hasStateDatabase = false): Choice["settings"] {
  return Object.assign(
    {},
    ...CHOICES.filter(({ holds }) => holds(platform, hasStateDatabase)).map(({ settings }) => settings),
  );
}

/** Returns the defaults for a gateway on this machine whose data folder is `data`. */
export function choicesAt(data: string, platform: Platform = detectPlatform(data)): Choice["settings"] {
  return choicesFor(platform, existsSync(join(data, "state", "data.mdb")));
}

export function platformText({ kind, cores, memoryMb, storage }: Platform): string {
  const memory = memoryMb === 0 ? "memory unknown" : `${memoryMb} MB`;
  return `${kind}, ${Number(cores.toFixed(2))} ${cores === 1 ? "core" : "cores"}, ${memory}, data on ${storage}`;
}

export function logPlatform(data: string, logger: Logger): void {
  const platform = detectPlatform(data);
  logger.info(`environment: ${platformText(platform)}`, { defaults: choicesAt(data, platform) });
  const warning = STORAGE_WARNINGS[platform.storage];
  if (warning !== undefined) logger.warn(warning, { data });
}
