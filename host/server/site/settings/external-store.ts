/** The site's settings for a gateway that reaches a store of its site by `cluster` in tardigrade.yaml. */
import { KvCoordination } from "../../../cluster/coordination/kv-coordination.ts";
import type { Config } from "../../../config/load.ts";
import type { Core } from "../../../core/core.ts";
import type { Logger } from "../../../io/seams.ts";
import type { Machine } from "../../machine/machine.ts";
import type { SiteAccess } from "../site-access.ts";
import { shareSettings } from "./follow.ts";

export function shareConfigured(
  { data, site }: Config,
  { gateway, openKv }: SiteAccess,
  { core, machine, logger }: { readonly core: Core; readonly machine: Machine; readonly logger: Logger },
): () => Promise<void> {
  const { clock, random } = machine;
  const kv = openKv();
  const coordination = new KvCoordination({ core, clock, random }, { kv, site });
  const stop = shareSettings(data, { node: gateway, coordination, clock, logger });
  return async () => {
    stop();
    await coordination.close();
    kv.close();
  };
}
