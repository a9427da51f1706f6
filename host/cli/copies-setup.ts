/**
 * Where the gateways of a site copy their logs to each other. Each says in the replicated store where it
 * listens, and finds the others there.
 *
 *   gateways/<name>   host:port
 *   slots/<number>    name (node-slot.ts)
 */
import { crc32 } from "../../protocols/crc.ts";
import { parseAddress } from "../cluster/address.ts";
import type { Coordination, Lock } from "../cluster/coordination/coordination.ts";
import { follow, untilDone } from "../cluster/coordination/followed.ts";
import { KvCoordination } from "../cluster/coordination/kv-coordination.ts";
import type { PeerAddress } from "../cluster/transport/peer-transport.ts";
import { openTcpTransport, REDIAL, type TcpTransport } from "../cluster/transport/tcp-transport.ts";
import type { Core } from "../core/core.ts";
import { createBackoff } from "../core/policy/backoff.ts";
import type { CopiesOptions } from "../gateway/copies/copies.ts";
import { systemRandom } from "../io/random.ts";
import type { Clock, Dispose, Logger, Meter } from "../io/seams.ts";
import { claimSlot, releaseSlot } from "./site/node-slot.ts";
import type { CopiesAccess, SiteAccess } from "./site/site-access.ts";

const PREFIX = "gateways/";
const utf8 = new TextEncoder();
const text = new TextDecoder();

export interface CopiesSetup {
  readonly copies: CopiesOptions;
  /** Stands for the office of the site's forwarder. */
  readonly elect: (signal: AbortSignal) => Promise<Lock>;
  /** Resolves when the store answers. */
  readonly reach: () => Promise<unknown>;
  close(): Promise<void>;
}

export interface CopiesSetupParts {
  /** The data folder. */
  readonly data: string;
  readonly core: Core;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly meter: Meter;
}

export async function openCopies(
  site: string,
  { gateway, leaseSeconds, openKv, copies }: SiteAccess & { readonly copies: CopiesAccess },
  { data, core, clock, logger, meter }: CopiesSetupParts,
): Promise<CopiesSetup> {
  const { network, listen, address } = copies;
  const random = systemRandom();
  const transport = await openTcpTransport({
    ...{ network, clock, logger, meter, listen, id: numberOf(gateway) },
    clusterId: BigInt(numberOf(`copies of ${site}`)),
    backoff: createBackoff({ core, random }, REDIAL),
  });
  const kv = openKv();
  const coordination = new KvCoordination({ core, clock, random }, { kv, site });
  const others = new Others(
    { coordination, clock },
    { gateway, transport, address: address ?? `${listen.host}:${transport.port}` },
  );
  const slot = claimSlot({ coordination, clock }, { gateway, data });
  return {
    copies: { gateway, transport, peers: () => others.numbers, slot: slot.get },
    elect: (signal) =>
      coordination.elect("forwarder", utf8.encode(gateway), { signal, ttlMs: leaseSeconds * 1000 }),
    reach: () => coordination.get(PREFIX + gateway),
    close: async () => {
      slot.close();
      others.close();
      await coordination.close();
      kv.close();
      await transport.close();
    },
  };
}

/** Whether they live or not. */
export async function copyingGateways(coordination: Coordination): Promise<readonly string[]> {
  return (await coordination.list(PREFIX)).map(({ key }) => key.slice(PREFIX.length));
}

/** It moved. */
export async function announceCopies(
  coordination: Coordination,
  gateway: string,
  address: string,
): Promise<void> {
  await coordination.put(PREFIX + gateway, utf8.encode(address));
}

/** Nobody waits for its copies any more. */
export async function forgetCopies(coordination: Coordination, gateway: string): Promise<void> {
  await coordination.delete(PREFIX + gateway);
  await releaseSlot(coordination, gateway);
}

/** On the transport; two names of a site that have the same are not heard of before 2^32 pairs. */
function numberOf(name: string): number {
  return crc32(utf8.encode(name)) || 1;
}

class Others {
  readonly #stops: readonly Dispose[];
  #addresses: ReadonlyMap<string, PeerAddress> | undefined;

  constructor(
    { coordination, clock }: { readonly coordination: Coordination; readonly clock: Clock },
    {
      gateway,
      transport,
      address,
    }: { readonly gateway: string; readonly transport: TcpTransport; readonly address: string },
  ) {
    this.#stops = [
      untilDone(clock, () => coordination.put(PREFIX + gateway, utf8.encode(address))),
      follow({ coordination, clock }, PREFIX, (entries) => {
        const addresses = new Map<string, PeerAddress>();
        for (const { key, value } of entries) {
          const name = key.slice(PREFIX.length);
          if (name !== gateway) addresses.set(name, parseAddress(text.decode(value)));
        }
        this.#addresses = addresses;
        transport.setPeers(new Map([...addresses].map(([name, at]) => [numberOf(name), at])));
      }),
    ];
  }

  /** Undefined until the store has said who they are. */
  get numbers(): readonly number[] | undefined {
    return this.#addresses === undefined ? undefined : [...this.#addresses.keys()].map(numberOf);
  }

  close(): void {
    for (const stop of this.#stops) stop();
  }
}
