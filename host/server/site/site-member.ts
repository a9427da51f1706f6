/** What tardigrade.yaml and the membership say together: a gateway's way to its site, as one of its nodes. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Config } from "../../config/load.ts";
import { readMembership } from "../../config/membership-file.ts";
import { embeddedUrl } from "./broker-url.ts";
import { settingsFor } from "./settings/common-keys.ts";
import type { SiteAccess } from "./site-access.ts";
import { openSiteNode, type SiteNodeParts } from "./site-node.ts";

const LEASE_SECONDS = 10;
/** A new leader ends a lease at one of its ticks, which come every 500 ms. This ends at the fourth. */
const QUICK_LEASE_MS = 1_900;

/** Throws MEMBER_INVALID, CONFIG_INVALID. */
export async function openMember(
  config: Config,
  parts: Omit<SiteNodeParts, "settings">,
): Promise<{ readonly access: SiteAccess; close(): Promise<void> }> {
  const membership = readMembership(config.data);
  if (membership === undefined)
    throw new TardigradeError("MEMBER_INVALID", "This node's site membership file is missing.");
  const { site, gateway, isWitness = false } = membership;
  const wrong = (what: string): TardigradeError => new TardigradeError("CONFIG_INVALID", what);
  if (isWitness)
    throw wrong(`This folder belongs to a witness of site ${site}: run \`tardi cluster witness\`.`);
  if (site !== config.site)
    throw wrong(`This gateway is a node of site ${site}, but its configuration says site: ${config.site}.`);
  if (config.cluster !== undefined)
    throw wrong(
      "This gateway has joined a site by invitation: remove the section cluster from its configuration.",
    );
  const node = await openSiteNode(config.data, membership, {
    ...parts,
    settings: (own) => settingsFor(config, own),
    discovery: config.discovery,
    brokerUrl: (own) => (config.mqtt.mode === "embedded" ? embeddedUrl(config.mqtt, own) : undefined),
  });
  const { close, ...reached } = node;
  return {
    access: { gateway, weight: 1, leaseSeconds: LEASE_SECONDS, quickLeaseMs: QUICK_LEASE_MS, ...reached },
    close,
  };
}
