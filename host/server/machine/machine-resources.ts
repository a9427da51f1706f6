/** What the real machine has left, sampled in the background so that whoever asks has it at once. */

import { statfs } from "node:fs/promises";
import { cpus, freemem, totalmem, uptime } from "node:os";
import { every } from "../../io/every.ts";
import { memoryLimits, processorLimit } from "../../io/machine/cgroup.ts";
import { blockDeviceOf, DiskWear } from "../../io/machine/disk-wear.ts";
import { detectPlatform } from "../../io/machine/platform.ts";
import { systemProbe } from "../../io/machine/process-probe.ts";
import type { Clock } from "../../io/seams.ts";
import type { MachineResources } from "../../model/service/machine.ts";

export const SAMPLE_MS = 5000;
const WEAR_MS = 60_000;

export interface MachineWatch {
  readonly resources: () => MachineResources;
  readonly close: () => void;
}

/** Shares and the delay are absent until the second sample. */
export async function watchMachine(data: string, clock: Clock): Promise<MachineWatch> {
  let disk: MachineResources = await diskOf(data);
  const { storage } = detectPlatform(data);
  const unsafe = (storage === "temporary storage" || storage === "network share") && {
    unsafeStorage: storage,
  };
  const wear = new DiskWear(blockDeviceOf(data), storage === "SD card");
  let worn = wear.sample(uptime());
  const stopWear = every(WEAR_MS, clock, () => {
    worn = wear.sample(uptime());
  });
  let isAsking = false;
  // Not that of the metrics, whose every scrape begins a new interval.
  const probe = systemProbe();
  const sample = () => ({
    ...probe.sample(),
    ...coreTimes(),
    quota: processorLimit(),
    atMs: clock.monotonicMs(),
  });
  let before = sample();
  let figures = levelsOf(before);
  const stop = every(SAMPLE_MS, clock, async () => {
    let now = before;
    try {
      now = sample();
    } catch {
      // A process that is out of file handles cannot read /proc.
      if (before.openFilesMax) figures = { ...figures, openFiles: before.openFilesMax };
      return;
    }
    const seconds = (now.atMs - before.atMs) / 1000;
    const ofCores = share(now.busyMs - before.busyMs, now.allMs - before.allMs);
    const ofQuota =
      now.quota && before.quota
        ? share(now.quota.usedSeconds - before.quota.usedSeconds, seconds * now.quota.cores)
        : 0;
    figures = {
      ...levelsOf(now),
      processShare: share(now.cpuSeconds - before.cpuSeconds, seconds),
      machineShare: Math.max(ofCores, ofQuota),
      eventLoopDelayMs: Math.round(now.eventLoopDelayP99Seconds * 1000),
    };
    before = now;
    // A disk that hangs must not take one thread after the other.
    if (isAsking) return;
    isAsking = true;
    disk = await diskOf(data);
    isAsking = false;
  });
  return {
    resources: () => ({ ...disk, ...unsafe, ...worn, ...figures }),
    close: () => {
      stop();
      stopWear();
      probe.close();
    },
  };
}

function levelsOf({ residentBytes = 0, openFiles, openFilesMax }: MachineResources): MachineResources {
  const least = memoryLimits().reduce((a, b) => (b.memoryFreeBytes < a.memoryFreeBytes ? b : a), {
    memoryBytes: totalmem(),
    memoryFreeBytes: freemem(),
  });
  return {
    // macOS counts its cache as used, and so always seems full.
    ...(process.platform === "darwin" ? {} : least),
    residentBytes,
    ...(openFiles && openFilesMax ? { openFiles, openFilesMax } : {}),
  };
}

function coreTimes(): { readonly busyMs: number; readonly allMs: number } {
  const sum = { busyMs: 0, allMs: 0 };
  for (const { times } of cpus()) {
    const busyMs = times.user + times.nice + times.sys + times.irq;
    sum.busyMs += busyMs;
    sum.allMs += busyMs + times.idle;
  }
  return sum;
}

function diskOf(data: string): Promise<MachineResources> {
  return statfs(data).then(
    ({ bavail, blocks, bsize }) =>
      blocks > 0 ? { diskFreeBytes: bavail * bsize, diskBytes: blocks * bsize } : {},
    () => ({}),
  );
}

function share(part: number, whole: number): number {
  return whole > 0 ? Math.round(Math.min(Math.max(part / whole, 0), 1) * 1000) / 1000 : 0;
}
