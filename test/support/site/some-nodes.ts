/** Three nodes of a site as they would say themselves, all well unless told otherwise. */
import type { AskedNode, NodeStatus, SiteNodes } from "../../../host/cluster/members/site-nodes.ts";

type GatewayStatus = NonNullable<NodeStatus["gateway"]>;

export const NODES = ["attic", "barn", "cellar"] as const;

export interface NodesGiven {
  readonly names?: readonly string[];
  /** They do not answer, and nobody hears their copies. */
  readonly silent?: readonly string[];
  readonly behindBytes?: Readonly<Record<string, number>>;
  readonly lacksHistory?: string;
  readonly more?: Readonly<Record<string, Partial<GatewayStatus>>>;
  readonly leader?: string | null;
  readonly witness?: string;
}

export function siteNodes(given: NodesGiven = {}): SiteNodes {
  const { names = NODES, silent = [], behindBytes = {}, more = {}, witness } = given;
  const { leader = names.find((name) => !silent.includes(name)) ?? null } = given;
  const nodeOf = (own: string): NodeStatus["node"] => ({
    id: names.indexOf(own) + 1,
    role: own === leader ? "leader" : "follower",
    leader: leader === null ? 0 : names.indexOf(leader) + 1,
  });
  const statusOf = (own: string): NodeStatus => ({
    node: nodeOf(own),
    gateway: {
      serves: 2,
      forwards: own === leader,
      copies: names
        .filter((name) => name !== own && name !== witness)
        .map((gateway) => ({
          gateway,
          isHeard: !silent.includes(gateway),
          behindBytes: behindBytes[gateway] ?? 0,
          ...(gateway === given.lacksHistory ? { lacksHistory: true } : {}),
        })),
      ...more[own],
    },
  });
  const nodes = names.map(
    (gateway, index): AskedNode => ({
      ...{ gateway, node: index + 1, address: `10.0.0.${index + 1}:7300`, fingerprint: `${gateway}-print` },
      ...(gateway === witness ? { isWitness: true } : {}),
      ...(silent.includes(gateway)
        ? {}
        : { status: gateway === witness ? { node: nodeOf(gateway) } : statusOf(gateway) }),
    }),
  );
  return { site: "plant", leader, boxes: nodes };
}
