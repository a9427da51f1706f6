/** Where the nodes of a site keep their alerts, and how they choose the one that sends. */
import { KvCoordination } from "../../cluster/coordination/kv-coordination.ts";
import { heartbeatClock } from "../../io/heartbeat-clock.ts";
import type { SiteAlerts } from "../../model/alerts/settings.ts";
import type { ShareParts } from "./device-ownership.ts";
import { copyingGateways } from "./log-replication.ts";
import type { SiteAccess } from "./site-access.ts";

export function siteAlerts(
  site: string,
  { gateway, leaseSeconds, openKv, rollCall, removed }: SiteAccess,
  { core, clock, random }: Pick<ShareParts, "core" | "clock" | "random">,
): SiteAlerts & { close(): Promise<void> } {
  const kv = openKv();
  const store = new KvCoordination({ core, clock: heartbeatClock(clock), random }, { kv, site });
  return {
    gateway,
    store,
    removed,
    elect: (signal) =>
      store.elect("alerts", new TextEncoder().encode(gateway), { signal, ttlMs: leaseSeconds * 1000 }),
    boxes: rollCall ?? (async () => (await copyingGateways(store)).map((name) => ({ name }))),
    close: async () => {
      await store.close();
      kv.close();
    },
  };
}
