/**
 * Checks that a node with a full disk makes its boards leave. A board only moves when its connection ends, so
 * one that stays fills its outbox and drops readings, although another node has free space. The outbox lasts
 * longer than a simulated fault, which is why the check looks at the connection and not at the drops.
 */
import { every } from "../../../io/every.ts";
import type { Clock } from "../../../io/seams.ts";
import type { DeviceClient } from "./device-client.ts";

/** The node waits for room (1 s), may have to replace a stuck link (4 s), and then needs a heartbeat. */
const NOTICE_MS = 8_000;
/** After that, a message of the board must end its connection within this time. */
const LEAVE_MS = 1_000;
const LOOK_MS = 250;

export interface WatchedNodes {
  /** Returns whether the node runs and reports that its disk is full. */
  isFull(node: string): boolean;
  /** Returns whether `other` can store, and the two nodes reach each other. */
  canRelieve(other: string, node: string): boolean;
}

type WatchedBoard = Pick<DeviceClient, "id" | "connectedTo" | "attempts" | "publishes" | "reachable">;

interface Stay {
  /** Identifies the connection and the node that the board could move to. */
  readonly key: string;
  readonly sinceMs: number;
  publishes: number;
  /** When the board first sent a message that the node should have answered by disconnecting it. */
  sentMs?: number;
}

/** Returns a function that stops the watch. */
export function watchFullNodes(
  clock: Clock,
  { boards, nodes }: { readonly boards: readonly WatchedBoard[]; readonly nodes: WatchedNodes },
  onViolation: (what: string) => void,
): () => void {
  let stays = new Map<string, Stay>();
  return every(LOOK_MS, clock, () => {
    const nowMs = clock.monotonicMs();
    const before = stays;
    stays = new Map();
    for (const { id, connectedTo: node, attempts, publishes, reachable } of boards) {
      if (node === undefined || !nodes.isFull(node)) continue;
      const other = reachable.find((one) => nodes.canRelieve(one, node));
      if (other === undefined) continue;
      const key = `${attempts} ${other}`;
      const known = before.get(id);
      const stay = known?.key === key ? known : { key, sinceMs: nowMs, publishes };
      stays.set(id, stay);
      if (publishes > stay.publishes && nowMs - stay.sinceMs > NOTICE_MS) stay.sentMs ??= nowMs;
      stay.publishes = publishes;
      if (nowMs - (stay.sentMs ?? nowMs) > LEAVE_MS)
        onViolation(`${node} has a full disk and keeps ${id}, which could move to ${other}`);
    }
  });
}
