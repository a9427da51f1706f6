/** Store, requests and driver put together: what rollouts.ts loads when it has use for it. */
import { FolderStore } from "../../../cluster/records/folder-store.ts";
import type { Store } from "../../../cluster/records/store.ts";
import type { ReleaseTools } from "../../../model/service/rollouts.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { CatchUp } from "./catch-up.ts";
import { RolloutDriver } from "./driver.ts";
import { RolloutRequests } from "./rollout-requests.ts";
import { RolloutStore } from "./rollout-store.ts";
import { Transfers } from "./transfers.ts";

export interface OpenRollouts {
  readonly store: Store;
  readonly records: RolloutStore;
  readonly requests: RolloutRequests;
  readonly driver: RolloutDriver;
  readonly catchUp: CatchUp;
  close(): Promise<void>;
}

/** `where`: the site's store, or a folder of this gateway's. */
export async function openRollouts(
  host: GatewayHost,
  where: Store | string,
  tools: ReleaseTools,
): Promise<OpenRollouts> {
  const { disk, clock, random } = host;
  const store =
    typeof where === "string" ? await FolderStore.open({ disk, clock, random, folder: where }) : where;
  const records = new RolloutStore(store);
  const transfers = new Transfers(records, tools);
  const driver = new RolloutDriver(host, records, transfers);
  return {
    store,
    records,
    driver,
    catchUp: new CatchUp(host, records),
    requests: new RolloutRequests(host, records, tools, transfers),
    close: async () => {
      driver.close();
      if (store !== where) await (store as FolderStore).close();
    },
  };
}
