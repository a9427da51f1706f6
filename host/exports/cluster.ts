/**
 * tardigrade/cluster: a Node client for the replicated key-value store that `tardi cluster run` serves.
 * Programs can also use the store to share a rate limit, and to divide devices among themselves.
 *
 *     const kv = openCluster({ endpoints: ["127.0.0.1:7201", "127.0.0.1:7202", "127.0.0.1:7203"] });
 *     const limit = fleetRateLimit({ kv, key: "limits/cloud-api", limit: 100 });
 *     await limit.execute(() => fetch(url));
 *     const ownership = deviceOwnership({ kv, id: "attic" });
 *     if (ownership.owns(device)) serve(device);
 */

import type { KvClient } from "../cluster/client/kv-client.ts";
import { openEtcdStore } from "../cluster/client/open-client.ts";
import type { SharedStore } from "../cluster/client/shared-store.ts";
import { DeviceOwnership, type DeviceOwnershipOptions } from "../cluster/ownership/device-ownership.ts";
import { openCore } from "../core/core.ts";
import { readCoreBytes } from "../core/core-bytes.ts";
import { COMMON, checkOptions, type Kinds } from "../core/policy/options.ts";
import type { PolicyClock, PolicyRandom, PolicySeams } from "../core/policy/policy.ts";
import { systemClock } from "../io/clock.ts";
import type { EtcdLogin, EtcdTls } from "../io/http/etcd.ts";
import { systemRandom } from "../io/random.ts";
import {
  createFleetRateLimit,
  type FleetRateLimit,
  type FleetRateLimitOptions,
} from "../library/fleet-limit/fleet-rate-limit.ts";
import { openNodes } from "../library/pbft/open-nodes.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { KvClient, KvWatchOptions, WriteResult } from "../cluster/client/kv-client.ts";
export type { KvCondition } from "../cluster/kv/command.ts";
export type { KvEvent } from "../cluster/kv/events.ts";
export type { KvItem, KvRange, KvRangeOptions } from "../cluster/kv/read.ts";
export type {
  DeviceOwnership,
  DeviceOwnershipOptions,
  OwnershipEvents,
  OwnershipState,
} from "../cluster/ownership/device-ownership.ts";
export type { Member } from "../cluster/ownership/membership.ts";
export type {
  FleetRateEvents,
  FleetRateLimit,
  FleetRateLimitOptions,
  FleetRateState,
} from "../library/fleet-limit/fleet-rate-limit.ts";

export interface OpenClusterOptions {
  /** The client addresses of the nodes, as HOST:PORT. One reachable node is enough. */
  readonly endpoints: readonly string[];
  /** The file client.key, for a cluster that runs PBFT. `endpoints` must then list all nodes. */
  readonly key?: string;
  /** The time limit for a request, including its retries, in milliseconds. The default is 10,000. */
  readonly timeoutMs?: number;
}

/** Creates a client, which connects at its first request. Close it when you are done with it. */
export function openCluster(options: OpenClusterOptions): KvClient {
  checkOptions("cluster", options, { endpoints: "object", key: "string", timeoutMs: "number" });
  return openNodes(options.endpoints, options.key, options.timeoutMs);
}

/**
 * Creates a client of etcd 3.4 or later from the URLs of its members, for `clusterStore()`. Close it when you
 * are done with it.
 */
export function openEtcd(
  options: EtcdLogin & {
    readonly endpoints: readonly string[];
    readonly tls?: EtcdTls;
  },
): SharedStore & Disposable {
  checkOptions("cluster", options, {
    endpoints: "object",
    tls: "object",
    username: "string",
    password: "string",
  });
  return openEtcdStore(options.endpoints, options.tls, options);
}

export interface SeamOptions {
  /** The default is the system's monotonic clock. */
  readonly clock?: PolicyClock;
  /** The default is the system's random number generator. */
  readonly random?: PolicyRandom;
}

const FLEET: Kinds<FleetRateLimitOptions> = {
  kv: "object",
  key: "string",
  limit: "number",
  periodMs: "number",
  burst: "number",
  batchMs: "number",
  maxWaitMs: "number",
  waitingMax: "number",
  aloneLimit: "number",
  ...COMMON,
};

const OWNERSHIP: Kinds<DeviceOwnershipOptions> = {
  kv: "object",
  prefix: "string",
  id: "string",
  weight: "number",
  leaseMs: "number",
  quickLeaseMs: "number",
  renewals: "number",
  clockShare: "number",
  formerLease: "number",
  onLease: "function",
  lookMs: "number",
  isWatched: "boolean",
  devices: "function",
  local: "function",
  release: "function",
  ...COMMON,
};

/**
 * Creates a rate limit that several programs share, so that it applies to their calls in total. Throws
 * ARGUMENT.
 */
export function fleetRateLimit(options: FleetRateLimitOptions & SeamOptions): FleetRateLimit {
  checkOptions("fleet-rate-limit", options, FLEET);
  return createFleetRateLimit(seamsOf(options), options);
}

/**
 * Joins the group of programs that divide a site's devices among themselves. Close it to hand this program's
 * devices to the others. Throws ARGUMENT.
 */
export function deviceOwnership(options: DeviceOwnershipOptions & SeamOptions): DeviceOwnership {
  checkOptions("ownership", options, OWNERSHIP);
  return new DeviceOwnership(seamsOf(options), options);
}

let shared: PolicySeams | undefined;

function seamsOf({ clock, random }: SeamOptions): PolicySeams {
  shared ??= { core: openCore(readCoreBytes()), clock: systemClock(), random: systemRandom() };
  return { ...shared, clock: clock ?? shared.clock, random: random ?? shared.random };
}
