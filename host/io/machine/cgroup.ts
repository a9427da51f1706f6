/**
 * What a container or a systemd unit allows this process: the kernel's cgroup-v2.rst, and cgroup-v1/ beside
 * it. A limit of any group above ours holds too.
 */
import { readFileSync } from "node:fs";
import { posix } from "node:path";

/** A file's text; empty where there is none. */
export type ReadText = (path: string) => string;

const MOUNT = "/sys/fs/cgroup";
const MEMORY_V2 = { limit: "memory.max", usage: "memory.current", prefix: "" };
const MEMORY_V1 = { limit: "memory.limit_in_bytes", usage: "memory.usage_in_bytes", prefix: "total_" };
/** Version 1 writes "no limit" as a number near 2^63. */
const UNLIMITED_BYTES = 2 ** 60;

/** The page cache counts as free, as in MemAvailable: a gateway's log would fill any limit with it. */
export function memoryLimits(read: ReadText = textOf): { memoryBytes: number; memoryFreeBytes: number }[] {
  const { folders, isV1 } = groupsOf("memory", read);
  const { limit, usage, prefix } = isV1 ? MEMORY_V1 : MEMORY_V2;
  return folders.flatMap((folder) => {
    const memoryBytes = Number(read(`${folder}/${limit}`));
    if (!(memoryBytes > 0 && memoryBytes < UNLIMITED_BYTES)) return [];
    const stat = read(`${folder}/memory.stat`);
    const cacheBytes = field(stat, `${prefix}inactive_file`) + field(stat, `${prefix}active_file`);
    const usedBytes = Math.max(Number(read(`${folder}/${usage}`)) - cacheBytes, 0);
    return { memoryBytes, memoryFreeBytes: Math.max(memoryBytes - usedBytes, 0) };
  });
}

/** The smallest quota, and the processor time that its group has used. */
export function processorLimit(read: ReadText = textOf): { cores: number; usedSeconds: number } | undefined {
  const { folders, isV1 } = groupsOf("cpu", read);
  const limits = folders.flatMap((folder) => {
    const [quota, period] = isV1
      ? [read(`${folder}/cpu.cfs_quota_us`), read(`${folder}/cpu.cfs_period_us`)]
      : read(`${folder}/cpu.max`).split(" ");
    const cores = Number(quota) / Number(period);
    if (!(cores > 0)) return [];
    const usedSeconds = isV1
      ? Number(read(`${folder}/cpuacct.usage`)) / 1e9
      : field(read(`${folder}/cpu.stat`), "usage_usec") / 1e6;
    return { cores, usedSeconds };
  });
  return limits.sort((a, b) => a.cores - b.cores)[0];
}

function groupsOf(controller: string, read: ReadText): { folders: string[]; isV1: boolean } {
  const lines = read("/proc/self/cgroup")
    .split("\n")
    .map((line) => line.split(":"));
  const old = lines.find(([, controllers]) => controllers?.split(",").includes(controller));
  const path =
    (old ?? lines.find(([id]) => id === "0"))?.slice(2).join(":").replace(/\/$/, "").split("/") ?? [];
  const root = old === undefined ? MOUNT : `${MOUNT}/${controller}`;
  return {
    folders: path.map((_, at) => posix.join(root, ...path.slice(0, at + 1))),
    isV1: old !== undefined,
  };
}

function field(text: string, name: string): number {
  return Number(new RegExp(`^${name} (\\d+)`, "m").exec(text)?.[1] ?? 0);
}

export function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
