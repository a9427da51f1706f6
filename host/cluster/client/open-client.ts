/** A client over TCP with the system's clock and random numbers, as programs use it. */
import { openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { createBackoff } from "../../core/policy/backoff.ts";
import { systemClock } from "../../io/clock.ts";
import type { EtcdLogin, EtcdTls } from "../../io/http/etcd.ts";
import { nodeNetwork } from "../../io/network.ts";
import { systemRandom } from "../../io/random.ts";
import type { Clock, Dispose, Network, Random } from "../../io/seams.ts";
import { EtcdStore } from "./etcd-store.ts";
import { KvClient } from "./kv-client.ts";
import { streamChannels } from "./stream-channel.ts";

/** An election takes some hundreds of milliseconds: who waits longer between two tries adds to them. */
const RETRY = { baseMs: 10, capMs: 80 } as const;

interface ClientParts {
  /** Returns the address of the leader, if the caller knows it. */
  readonly leader?: () => string | undefined;
  /** Calls its listener when the leader has changed. */
  readonly onLeader?: (listener: () => void) => Dispose;
  readonly clock?: Clock;
  readonly random?: Random;
}

/** `endpoints`: where nodes serve clients, HOST:PORT; any of them will do. */
export function openClient(
  endpoints: readonly string[],
  timeoutMs = 10_000,
  network: Network = nodeNetwork(),
  { leader, onLeader, clock = systemClock(), random = systemRandom() }: ClientParts = {},
): KvClient {
  return new KvClient({
    endpoints,
    timeoutMs,
    leader,
    onLeader,
    clock,
    open: streamChannels(network),
    backoff: createBackoff({ core: openCore(readCoreBytes()), random }, RETRY),
  });
}

/** `endpoints`: URLs of etcd's members; any of them will do. */
export function openEtcdStore(
  endpoints: readonly string[],
  tls?: EtcdTls,
  { username, password }: EtcdLogin = {},
): EtcdStore {
  const random = systemRandom();
  return new EtcdStore({
    username,
    password,
    ...{ endpoints, clock: systemClock(), randomBelow: (bound) => random.u32() % bound },
    ...(tls === undefined ? {} : { tls }),
    backoff: createBackoff({ core: openCore(readCoreBytes()), random }, RETRY),
  });
}
