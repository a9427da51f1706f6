/** The node runs short of disk, memory, processor or file handles, or its storage is unsafe. */

import { dueWhile } from "../../../io/every.ts";
import type { Finding } from "../../../model/alerts/records.ts";
import type { MachineResources } from "../../../model/service/machine.ts";
import { size } from "../../../model/wording/amounts.ts";
import { warningBytesOf } from "../../../store/disk-space.ts";
import { allFiles, sizeOf } from "../../../store/history/periods.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

/** It ends only well below its bound, so that a figure at the edge is one alert. */
const EASED = 0.8;
/** The list of the history's files is long and changes slowly, so it is read only this often. */
const FILES_MS = 10 * MINUTE_MS;

interface Shortage {
  readonly forMs: number;
  /** 1 at the bound; NaN where the system does not tell. */
  pressure(figures: Required<MachineResources>, historyFileSizes: readonly number[]): number;
  finding(figures: Required<MachineResources>): Finding;
}

const SHORTAGES: Readonly<Record<string, Shortage>> = {
  disk: {
    forMs: MINUTE_MS,
    pressure: ({ diskFreeBytes, diskBytes }, historyFileSizes) =>
      Math.max(Math.min(0.05 * diskBytes, 2e9), warningBytesOf(diskBytes, historyFileSizes)) / diskFreeBytes,
    finding: ({ diskFreeBytes, diskBytes }) => ({
      code: "DISK_LOW",
      summary: `The disk is nearly full: ${size(diskFreeBytes)} of ${size(diskBytes)} are free`,
    }),
  },
  storage: {
    // A first try in a container needs no alert.
    forMs: 5 * MINUTE_MS,
    pressure: ({ unsafeStorage }) => Number(unsafeStorage !== undefined),
    finding: ({ unsafeStorage }) => ({
      code: "STORAGE_UNSAFE",
      summary:
        unsafeStorage === "network share"
          ? "The data folder is on a network share, where its files can be damaged"
          : "The data folder is on temporary storage, so all readings and settings can be lost",
    }),
  },
  memory: {
    forMs: 2 * MINUTE_MS,
    pressure: ({ memoryFreeBytes, memoryBytes }) => (0.05 * memoryBytes) / memoryFreeBytes,
    finding: ({ memoryFreeBytes, memoryBytes, residentBytes }) => ({
      code: "MEMORY_LOW",
      summary: `Memory is low: ${size(memoryFreeBytes)} of ${size(memoryBytes)} are available`,
      ...(residentBytes > memoryBytes / 2 && { cause: `The gateway itself uses ${size(residentBytes)}.` }),
    }),
  },
  processor: {
    forMs: 5 * MINUTE_MS,
    pressure: ({ eventLoopDelayMs = 0, processShare = 0 }) =>
      Math.max(eventLoopDelayMs / 250, processShare / 0.95),
    finding: ({ eventLoopDelayMs = 0, processShare }) => ({
      code: "PROCESSOR_SHORT",
      summary: `The CPU is overloaded: messages wait ${Math.round(eventLoopDelayMs)} ms before they are processed`,
      ...(processShare > EASED && {
        cause: "The gateway itself uses a whole CPU core, because it receives more than it can process.",
      }),
    }),
  },
  files: {
    forMs: MINUTE_MS,
    pressure: ({ openFiles, openFilesMax }) => openFiles / (0.9 * openFilesMax || Number.NaN),
    finding: ({ openFiles, openFilesMax }) => ({
      code: "FILES_LOW",
      summary: `File handles are running out: ${openFiles} of ${openFilesMax} are open`,
    }),
  },
};

export function machineWatch({ host: { clock, state }, findings, machine }: WatchParts): Watch {
  const states = new Map<string, { readonly isShort: boolean; readonly sinceMs: number }>();
  let files = { sizes: [] as readonly number[], dueMs: 0 };
  return {
    dueMs: () => Math.min(files.dueMs, dueWhile(states.values().some(({ isShort }) => isShort))),
    look: () => {
      const [figures, nowMs] = [machine() as Required<MachineResources>, clock.monotonicMs()];
      if (nowMs >= files.dueMs) files = { sizes: allFiles(state).map(sizeOf), dueMs: nowMs + FILES_MS };
      for (const [id, { forMs, pressure, finding }] of Object.entries(SHORTAGES)) {
        const isShort = pressure(figures, files.sizes) >= (findings.has(findings.own(id)) ? EASED : 1);
        if (states.get(id)?.isShort !== isShort) states.set(id, { isShort, sinceMs: nowMs });
        const lastedMs = nowMs - (states.get(id)?.sinceMs ?? nowMs);
        if (lastedMs < forMs) continue;
        if (!isShort) findings.clear(findings.own(id));
        else
          findings.ofNode(id, {
            ...finding(figures),
            sinceMs: Math.round(clock.wallMs() - lastedMs),
            follows: id === "disk" ? [findings.own("disk-full")] : [],
          });
      }
    },
  };
}
