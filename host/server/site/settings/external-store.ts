/** The site's settings for a gateway that reaches a store of its site by `cluster` in tardigrade.yaml. */
import { KvCoordination } from "../../../cluster/coordination/kv-coordination.ts";
import type { Config } from "../../../config/load.ts";
import type { Core } from "../../../core/core.ts";
import { systemRandom } from "../../../io/random.ts";
import type { Clock, Logger } from "../../../io/seams.ts";
import type { SiteAccess } from "../site-access.ts";
import { shareSettings } from "./follow.ts";

export function shareConfigured(
  { data, site }: Config,
  { gateway, openKv }: SiteAccess,
  { core, clock, logger }: { readonly core: Core; readonly clock: Clock; readonly logger: Logger },
): () => Promise<void> {
  const kv = openKv();
  const coordination = new KvCoordination({ core, clock, random: systemRandom() }, { kv, site });
  const stop = shareSettings(data, { box: gateway, coordination, clock, logger });
  return async () => {
    stop();
    await coordination.close();
    kv.close();
  };
}
