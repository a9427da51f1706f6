/** What the nodes of a site say of themselves, for whoever shows it: a terminal, the API, the page. */
import type { Member } from "./member.ts";

/** Another node's copy of a gateway's log. */
export interface CopyStatus {
  readonly gateway: string;
  readonly isHeard: boolean;
  /** Bytes of this gateway's log that it lacks. */
  readonly behindBytes: number;
  /** It still fetches what is older than the logs. */
  readonly lacksHistory?: boolean;
  /** Its history differs from another node's, and that could not be repaired. */
  readonly differs?: boolean;
  /** When this node last finished comparing the two histories, in ms since 1970. */
  readonly comparedMs?: number;
}

export interface NodeStatus {
  readonly node: { readonly id: number; readonly role: string; readonly leader: number };
  /** A digest of its users, tokens and device passwords. A witness gives none. */
  readonly credentials?: string;
  /** Of its gateway; absent while that starts. */
  readonly gateway?: {
    /** Devices that it serves. */
    readonly serves: number;
    readonly forwards: boolean;
    /** The other nodes, as it sees their copies of its log. */
    readonly copies: readonly CopyStatus[];
    /** What it takes is on its own disk alone since then, ms since 1970. */
    readonly oneCopySinceMs?: number;
  };
}

export interface AskedNode extends Member {
  /** Absent when it did not answer. */
  readonly status?: NodeStatus | undefined;
}

export interface SiteNodes {
  readonly site: string;
  /** Null without a majority. */
  readonly leader: string | null;
  readonly boxes: readonly AskedNode[];
}

/** What is on its way at any moment is no lag. */
const LEVEL_BYTES = 64 * 1024;

/**
 * How far the copies of a node are behind, by the one that sees it furthest behind: 0 when they are level,
 * Infinity when nobody hears it, undefined when nobody says.
 */
export function lagBytesOf(gateway: string, nodes: readonly Pick<AskedNode, "status">[]): number | undefined {
  const views = viewsOf(gateway, nodes);
  if (views.length === 0) return undefined;
  if (!views.some(({ isHeard }) => isHeard)) return Number.POSITIVE_INFINITY;
  const behindBytes = Math.max(...views.map((view) => view.behindBytes));
  return behindBytes <= LEVEL_BYTES ? 0 : behindBytes;
}

export function lacksHistory(gateway: string, nodes: readonly Pick<AskedNode, "status">[]): boolean {
  return viewsOf(gateway, nodes).some((view) => view.isHeard && view.lacksHistory === true);
}

/** Returns whether the node has found readings that differ from another node's and cannot be repaired. */
export function historyDiffers(gateway: string, nodes: readonly Pick<AskedNode, "status">[]): boolean {
  return viewsOf(gateway, nodes).some((view) => view.isHeard && view.differs === true);
}

function viewsOf(
  gateway: string,
  nodes: readonly Pick<AskedNode, "status">[],
): NonNullable<NodeStatus["gateway"]>["copies"] {
  return nodes
    .flatMap(({ status }) => status?.gateway?.copies ?? [])
    .filter((copy) => copy.gateway === gateway);
}
