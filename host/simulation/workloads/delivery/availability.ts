/**
 * Holds a site to its promise that it is never less available than a single gateway: a device that can reach
 * a running node with room on its disk gets its messages acknowledged, whatever becomes of the other nodes.
 */
import { every } from "../../../io/every.ts";
import type { Clock } from "../../../io/seams.ts";

/**
 * It adds up the slowest way: a device notices a dead connection (8 s), the node stands in (3 s), a board
 * greets again (12 s), and the node stops waiting for a second disk (6 s).
 */
const UNSERVED_MS_MAX = 30_000;
const LOOK_MS = 250;

export interface WatchedDevice {
  readonly id: string;
  /** Counts its acknowledged messages, and its own faults, after which its wait begins again. */
  readonly progress: () => number;
  /** The running nodes with room that it can reach now. */
  readonly ableNodes: () => readonly string[];
}

/** Returns what stops the watch. */
export function watchAvailability(
  clock: Clock,
  devices: readonly WatchedDevice[],
  onViolation: (what: string) => void,
): () => void {
  /** For each device, the nodes that have been able without a break while it made no progress. */
  const waits = new Map<
    WatchedDevice,
    { readonly progress: number; readonly sinceMs: Map<string, number> }
  >();
  return every(LOOK_MS, clock, () => {
    const nowMs = clock.monotonicMs();
    for (const device of devices) {
      const progress = device.progress();
      const before = waits.get(device);
      const known = before?.progress === progress ? before.sinceMs : undefined;
      const sinceMs = new Map(device.ableNodes().map((node) => [node, known?.get(node) ?? nowMs]));
      waits.set(device, { progress, sinceMs });
      for (const [node, ms] of sinceMs)
        if (nowMs - ms > UNSERVED_MS_MAX)
          onViolation(`${device.id} could reach ${node}, and nothing was acknowledged for 30 s`);
    }
  });
}
