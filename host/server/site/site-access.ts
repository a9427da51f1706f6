/**
 * How a gateway reaches the store that its site shares, and the other gateways: as tardigrade.yaml says, or
 * as a node of the site (site-node.ts).
 */
import { readFileSync } from "node:fs";
import { TardigradeError } from "../../../protocols/error.ts";
import { openEtcdStore } from "../../cluster/client/open-client.ts";
import type { SharedStore } from "../../cluster/client/shared-store.ts";
import type { Member } from "../../cluster/members/member.ts";
import type { NodeStatus, SiteNodes } from "../../cluster/members/site-nodes.ts";
import { isLoopback } from "../../cluster/transport/loopback.ts";
import type { PeerAddress } from "../../cluster/transport/peer-transport.ts";
import type { Config } from "../../config/load.ts";
import { nodeNetwork } from "../../io/network.ts";
import type { Dispose, Network } from "../../io/seams.ts";
import { openNodes } from "../../library/pbft/open-nodes.ts";

export interface CopiesAccess {
  /** Without it, the gateways use TLS, and the store vouches for their keys. */
  readonly network?: Network;
  /** An empty host stands for this machine's own address. */
  readonly listen: PeerAddress;
  /** Where the others reach it, host:port; where it listens without. */
  readonly address?: string;
  /** Who exchanges copies during a removal, although the store does not list it. */
  readonly handover?: Handover;
}

export interface Handover {
  /** Whether this node is the removed one. */
  readonly isRemoved: () => boolean;
  /** For a removed node the members, and for a member the removed nodes that have yet to hand over. */
  readonly partners: () => readonly Member[];
  readonly onChange: (listener: () => void) => Dispose;
}

/** What a node needs of its gateway, once that has started. */
export interface NodeGateway {
  /** What the other nodes are shown when they ask. */
  status(): Pick<NodeStatus, "gateway">;
  knows(device: string): boolean;
  /** Refuses devices from now on, and resolves when another node has this one's log, or after a while. */
  retire(): Promise<{ readonly uncopiedBytes: number }>;
}

export interface BrokersAccess {
  readonly network: Network;
  readonly own: () => Member;
  readonly others: () => readonly Member[];
}

export interface SiteAccess {
  readonly gateway: string;
  readonly weight: number;
  readonly leaseSeconds: number;
  /** The lease on the devices while this node and the store are punctual. */
  readonly quickLeaseMs?: number;
  /** To be closed by who opened it. */
  readonly openKv: () => SharedStore;
  /** Without it each gateway has its own readings alone. */
  readonly copies?: CopiesAccess;
  /** The way to the embedded brokers of the other nodes. */
  readonly brokers?: BrokersAccess;
  /** To be called when the gateway has started. */
  readonly attach?: (gateway: NodeGateway) => void;
  /** Resolves when this node learns that the site has removed it. */
  readonly removed?: Promise<void>;
  /** Asks them all. */
  readonly boxes?: () => Promise<SiteNodes>;
  /** Lists the nodes, and whether each answers. This is much cheaper than `boxes`. */
  readonly rollCall?: () => Promise<readonly { readonly name: string; readonly answers: boolean }[]>;
}

type ClusterConfig = NonNullable<Config["cluster"]>;

/** Throws FILE_UNREADABLE. */
export function configuredAccess(
  { endpoints, key, tls, copies, username, password, ...rest }: ClusterConfig,
  brokerUrl = "",
): SiteAccess {
  const isEtcd = /^https?:/.test(endpoints[0] ?? "");
  const pems = isEtcd ? pemsOf(tls) : {};
  // Each machine may run a member of etcd, so only the broker's address shows that the gateways have one machine.
  const isOneMachine = [...endpoints, ...(isEtcd ? [brokerUrl] : [])].every(isOnThisMachine);
  const { enabled = true, host = isOneMachine ? "127.0.0.1" : "", port = 0 } = copies ?? {};
  return {
    ...rest,
    openKv: () =>
      isEtcd ? openEtcdStore(endpoints, pems, { username, password }) : openNodes(endpoints, key),
    ...(enabled && {
      copies: { listen: { host, port }, ...(isLoopback(host) && { network: nodeNetwork() }) },
    }),
  };
}

function isOnThisMachine(address: string): boolean {
  const { hostname = "" } = URL.parse(address.includes("://") ? address : `http://${address}`) ?? {};
  return isLoopback(hostname.replace(/^\[(.*)\]$/, "$1"));
}

function pemsOf(files: ClusterConfig["tls"]): Readonly<Record<string, string>> {
  const read = ([name, path]: [string, string]): [string, string] => {
    try {
      return [name, readFileSync(path, "utf8")];
    } catch (error) {
      const why = (error as Error).message;
      throw new TardigradeError("FILE_UNREADABLE", `cluster.tls.${name} cannot be read: ${why}`);
    }
  };
  return Object.fromEntries(Object.entries(files ?? {}).map(read));
}
