/**
 * Checks that a node with a full disk makes its boards leave. A board only moves when its connection ends, so
 * one that stays fills its outbox and drops readings, although another node has free space. The outbox lasts
 * longer than a simulated fault, which is why the check looks at the connection and not at the drops.
 */
import { every } from "../../gateway/every.ts";
import type { Clock } from "../../io/seams.ts";
import type { MqttDevice } from "./mqtt-device.ts";
import { nameOf } from "./node-names.ts";

/** The node waits for room (1 s), may have to replace a stuck link (4 s), and then needs a heartbeat. */
const NOTICE_MS = 8_000;
/** After that, a message of the board must end its connection within this time. */
const LEAVE_MS = 1_000;
const LOOK_MS = 250;

export interface WatchedNodes {
  /** Returns whether the node runs and reports that its disk is full. */
  isFull(node: number): boolean;
  /** Returns whether `other` can store, and the two nodes reach each other. */
  canRelieve(other: number, node: number): boolean;
}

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
  { boards, nodes }: { readonly boards: ReadonlyMap<string, MqttDevice>; readonly nodes: WatchedNodes },
  onViolation: (what: string) => void,
): () => void {
  let stays = new Map<string, Stay>();
  return every(LOOK_MS, clock, () => {
    const [nowMs, before] = [clock.monotonicMs(), stays];
    stays = new Map();
    for (const [id, { connection, publishes, nodes: reached }] of boards) {
      if (connection === undefined || !nodes.isFull(connection.node)) continue;
      const other = reached.find((one) => nodes.canRelieve(one, connection.node));
      if (other === undefined) continue;
      const [key, known] = [`${connection.number} ${other}`, before.get(id)];
      const stay = known?.key === key ? known : { key, sinceMs: nowMs, publishes };
      stays.set(id, stay);
      if (publishes > stay.publishes && nowMs - stay.sinceMs > NOTICE_MS) stay.sentMs ??= nowMs;
      stay.publishes = publishes;
      if (nowMs - (stay.sentMs ?? nowMs) > LEAVE_MS)
        onViolation(
          `${nameOf(connection.node)} has a full disk and keeps ${id}, which could move to ${nameOf(other)}`,
        );
    }
  });
}
