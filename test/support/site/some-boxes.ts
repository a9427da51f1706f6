/** Three boxes of a site as they would say themselves, all well unless told otherwise. */
import type { AskedBox, BoxStatus, SiteBoxes } from "../../../host/cluster/members/site-boxes.ts";

type GatewayStatus = NonNullable<BoxStatus["gateway"]>;

export const BOXES = ["attic", "barn", "cellar"] as const;

export interface BoxesGiven {
  readonly names?: readonly string[];
  /** They do not answer, and nobody hears their copies. */
  readonly silent?: readonly string[];
  readonly behindBytes?: Readonly<Record<string, number>>;
  readonly lacksHistory?: string;
  readonly more?: Readonly<Record<string, Partial<GatewayStatus>>>;
  readonly leader?: string | null;
  readonly witness?: string;
}

export function siteBoxes(given: BoxesGiven = {}): SiteBoxes {
  const { names = BOXES, silent = [], behindBytes = {}, more = {}, witness } = given;
  const { leader = names.find((name) => !silent.includes(name)) ?? null } = given;
  const nodeOf = (own: string): BoxStatus["node"] => ({
    id: names.indexOf(own) + 1,
    role: own === leader ? "leader" : "follower",
    leader: leader === null ? 0 : names.indexOf(leader) + 1,
  });
  const statusOf = (own: string): BoxStatus => ({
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
  const boxes = names.map(
    (gateway, index): AskedBox => ({
      ...{ gateway, node: index + 1, address: `10.0.0.${index + 1}:7300`, fingerprint: `${gateway}-print` },
      ...(gateway === witness ? { isWitness: true } : {}),
      ...(silent.includes(gateway)
        ? {}
        : { status: gateway === witness ? { node: nodeOf(gateway) } : statusOf(gateway) }),
    }),
  );
  return { site: "plant", leader, boxes };
}
