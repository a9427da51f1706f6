/** The Sparkplug edge node on a real connection; loaded where it is configured. */

import type { Static } from "typebox";
import type { Store } from "../../../cluster/records/store.ts";
import { connectingOnce } from "../../../io/mqtt/single-connection.ts";
import type { Feature } from "../../feature-api/feature.ts";
import type { Sparkplug } from "./config.ts";
import { sparkplug } from "./sparkplug.ts";

export function startSparkplug(
  config: Static<typeof Sparkplug>,
  site: string,
  store: Store | undefined,
): Feature {
  const { group, node = site } = config;
  // One client id for all nodes: the broker then ends a dead node's connection before the next one's birth.
  const servers = [config.url, ...(config.standbyUrls ?? [])].map((url) =>
    connectingOnce({ ...config, url }, `tardigrade-${group}-${node}`),
  );
  return sparkplug({ ...config, node, servers }, store);
}
