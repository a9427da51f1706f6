/** What the gateways of a site ask of the store that they share: the replicated one, or etcd. */
import type { KvClient } from "./kv-client.ts";

export type SharedStore = Pick<
  KvClient,
  "get" | "put" | "delete" | "range" | "watch" | "grantLease" | "keepAlive" | "revokeLease" | "close"
>;
