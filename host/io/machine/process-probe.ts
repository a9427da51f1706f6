/** Figures of this process from the operating system, for the process metrics of host/observe. */
import { readdirSync, readFileSync } from "node:fs";
import { monitorEventLoopDelay, performance } from "node:perf_hooks";

/** Finer resolutions wake the process more often: 20 times a second costs 0.1 % of a core. */
const DELAY_RESOLUTION_MS = 100;

export interface ProcessProbe {
  /** Called once a scrape; delay and utilization are those since the call before. */
  sample(): {
    readonly residentBytes: number;
    readonly heapUsedBytes: number;
    /** Processor time since the process began. */
    readonly cpuSeconds: number;
    readonly eventLoopUtilization: number;
    readonly eventLoopDelayP99Seconds: number;
    /** Absent where the system does not tell. */
    readonly openFiles?: number;
    readonly openFilesMax?: number;
  };
}

export function systemProbe(): ProcessProbe & { close(): void } {
  const delay = monitorEventLoopDelay({ resolution: DELAY_RESOLUTION_MS });
  let before = performance.eventLoopUtilization();
  return {
    sample: () => {
      // A probe that nobody asks does not wake the process.
      delay.enable();
      const memory = process.memoryUsage();
      const cpu = process.cpuUsage();
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, before);
      before = now;
      // The histogram holds whole intervals between ticks, and nothing before the first.
      const p99Ms = delay.count === 0 ? DELAY_RESOLUTION_MS : delay.percentile(99) / 1e6;
      delay.reset();
      return {
        residentBytes: memory.rss,
        heapUsedBytes: memory.heapUsed,
        cpuSeconds: (cpu.user + cpu.system) / 1e6,
        eventLoopUtilization: Number.isFinite(utilization) ? utilization : 0,
        eventLoopDelayP99Seconds: Math.max(p99Ms - DELAY_RESOLUTION_MS, 0) / 1000,
        ...openFiles(),
      };
    },
    close: () => delay.disable(),
  };
}

/** Linux alone tells of it: proc(5). */
function openFiles(): { readonly openFiles?: number; readonly openFilesMax?: number } {
  if (process.platform !== "linux") return {};
  try {
    const limit = /^Max open files +(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
    return { openFiles: readdirSync("/proc/self/fd").length, openFilesMax: Number(limit ?? 0) };
  } catch {
    return {};
  }
}
