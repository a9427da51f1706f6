/** The site's settings for a gateway that reaches a store of its site by `cluster` in tardigrade.yaml. */
import { untilDone } from "../../../cluster/coordination/followed.ts";
import { KvCoordination } from "../../../cluster/coordination/kv-coordination.ts";
import type { Config } from "../../../config/load.ts";
import type { Core } from "../../../core/core.ts";
import type { Logger } from "../../../io/seams.ts";
import type { Machine } from "../../machine/machine.ts";
import { forgetCopies } from "../log-replication.ts";
import type { SiteAccess } from "../site-access.ts";
import { shareSettings } from "./follow.ts";

export function shareConfigured(
  { data, site }: Config,
  { gateway, openKv, copies }: SiteAccess,
  { core, machine, logger }: { readonly core: Core; readonly machine: Machine; readonly logger: Logger },
): () => Promise<void> {
  const { clock, random } = machine;
  const kv = openKv();
  const coordination = new KvCoordination({ core, clock, random }, { kv, site });
  const stop = shareSettings(data, { node: gateway, coordination, clock, logger });
  // The others would otherwise wait for the replica of a gateway that has had one.
  const stopLeaving = copies ? undefined : untilDone(clock, () => forgetCopies(coordination, gateway));
  return async () => {
    stop();
    stopLeaving?.();
    await coordination.close();
    kv.close();
  };
}
