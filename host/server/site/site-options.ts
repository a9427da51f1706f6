/** What a gateway needs besides where its site has several: each part is loaded only there. */

import { TardigradeError } from "../../../protocols/error.ts";
import { CLUSTER_NEEDS_BROKER } from "../../config/cross-checks.ts";
import type { Config } from "../../config/load.ts";
import { isMember } from "../../config/membership-file.ts";
import type { GatewayOptions } from "../../gateway/assembly/options.ts";
import { heartbeatClock } from "../../io/heartbeat-clock.ts";
import type { ShareParts } from "./device-ownership.ts";
import type { CopiesSetup } from "./log-replication.ts";
import type { SiteAccess } from "./site-access.ts";
import type { SiteNodeParts } from "./site-node.ts";

/** How the nodes choose the one that forwards. */
export type Election = Pick<CopiesSetup, "elect" | "reach">;

export async function siteOptions(
  { site, limits }: Config,
  access: SiteAccess | undefined,
  given: ShareParts,
  closers: (() => unknown)[],
): Promise<Pick<GatewayOptions, "share" | "copies" | "transactions"> & { readonly election?: Election }> {
  if (access === undefined) return {};
  const parts = { ...given, clock: heartbeatClock(given.clock) };
  const { shareOf } = await import("./device-ownership.ts");
  const share = shareOf(site, access, parts);
  const kv = access.openKv();
  closers.unshift(() => kv.close());
  const transactions = (await import("../../cluster/records/store.ts")).clusterStore(kv, `site ${site}`);
  if (access.copies === undefined) return { share, transactions };
  const { openCopies } = await import("./log-replication.ts");
  const {
    copies: way,
    elect,
    reach,
    close,
  } = await openCopies(site, { ...access, copies: access.copies }, parts);
  closers.unshift(close);
  const { catchUpKbPerSecond: budget } = limits;
  const copies = budget === undefined ? way : { ...way, catchUpBytesPerSecond: budget * 1000 };
  return {
    share,
    transactions,
    copies,
    election: { elect, reach },
  };
}

export async function siteAccess(
  config: Config,
  parts: Omit<SiteNodeParts, "settings">,
  closers: (() => unknown)[],
): Promise<SiteAccess | undefined> {
  const { cluster, data } = config;
  if (isMember(data)) {
    const { openMember } = await import("./site-member.ts");
    const { access, close } = await openMember(config, parts);
    closers.unshift(close);
    return access;
  }
  if (cluster === undefined) return undefined;
  if (config.mqtt.mode !== "external")
    throw new TardigradeError("CONFIG_INVALID", `${CLUSTER_NEEDS_BROKER}.`);
  const [{ configuredAccess }, { shareConfigured }] = await Promise.all([
    import("./site-access.ts"),
    import("./settings/external-store.ts"),
  ]);
  const access = configuredAccess(cluster, config.mqtt.url);
  closers.unshift(shareConfigured(config, access, parts));
  return access;
}
