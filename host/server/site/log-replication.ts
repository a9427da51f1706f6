/**
 * Where the gateways of a site copy their logs to each other. Each says in the replicated store where it
 * listens, and finds the others there.
 *
 *   gateways/<name>   host:port
 *   keys/<name>       its fingerprint, if the store vouches for it (site/vouched-network.ts)
 *   slots/<number>    name and data folder (site/node-slot.ts)
 */
import { crc32 } from "../../../protocols/crc.ts";
import { parseAddress } from "../../cluster/address.ts";
import type { Coordination, Lock } from "../../cluster/coordination/coordination.ts";
import { follow, untilDone } from "../../cluster/coordination/followed.ts";
import { KvCoordination } from "../../cluster/coordination/kv-coordination.ts";
import type { PeerAddress, PeerTransport } from "../../cluster/transport/peer-transport.ts";
import { openTcpTransport, REDIAL, type TcpTransport } from "../../cluster/transport/tcp-transport.ts";
import { createBackoff } from "../../core/policy/backoff.ts";
import type { CopiesOptions } from "../../gateway/data/copies/copies.ts";
import { decodeFrame } from "../../gateway/data/copies/frames.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import type { ShareParts } from "./device-ownership.ts";
import { claimSlot } from "./node-slot.ts";
import { addressAt, ownHost } from "./own-address.ts";
import type { CopiesAccess, Handover, SiteAccess } from "./site-access.ts";
import { KEYS_PREFIX, openVouchedNetwork } from "./vouched-network.ts";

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

export async function openCopies(
  site: string,
  { gateway, leaseSeconds, openKv, copies }: SiteAccess & { readonly copies: CopiesAccess },
  { data, core, clock, random, logger, meter }: ShareParts,
): Promise<CopiesSetup> {
  const { listen, address, handover } = copies;
  const kv = openKv();
  const coordination = new KvCoordination({ core, clock, random }, { kv, site });
  const { network, close: closeNetwork } = copies.network
    ? { network: copies.network, close: undefined }
    : await openVouchedNetwork({ coordination, clock, logger, gateway, port: listen.port });
  const transport = await openTcpTransport({
    ...{ network, clock, logger, meter, listen, id: numberOf(gateway) },
    clusterId: BigInt(numberOf(`copies of ${site}`)),
    backoff: createBackoff({ core, random }, REDIAL),
  });
  // A machine that is booting may get its address later.
  const addressOf = (): string => address ?? addressAt(listen.host || ownHost(), transport.port);
  const others = new Others({ coordination, clock }, { gateway, transport, handover, addressOf });
  const slot = claimSlot({
    coordination,
    clock,
    random,
    gateway,
    data,
    names: () => copyingGateways(coordination),
  });
  return {
    copies: { gateway, transport: others.transport, peers: () => others.numbers, slot: slot.get },
    elect: (signal) =>
      coordination.elect("forwarder", utf8.encode(gateway), { signal, ttlMs: leaseSeconds * 1000 }),
    reach: () => coordination.get(PREFIX + gateway),
    close: async () => {
      slot.close();
      others.close();
      await coordination.close();
      kv.close();
      await transport.close();
      await closeNetwork?.();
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
  await coordination.delete(KEYS_PREFIX + gateway);
}

/** On the transport; two names of a site that have the same are not heard of before 2^32 pairs. */
function numberOf(name: string): number {
  return crc32(utf8.encode(name)) || 1;
}

interface OthersOptions {
  readonly gateway: string;
  readonly transport: TcpTransport;
  readonly addressOf: () => string;
  readonly handover: Handover | undefined;
}

class Others {
  readonly #options: OthersOptions;
  readonly #stops: readonly Dispose[];
  #listed: ReadonlyMap<number, PeerAddress> | undefined;
  /** Those that the store does not list, and with which a removal is being completed. */
  #partners: ReadonlyMap<number, PeerAddress> = new Map();

  constructor(
    { coordination, clock }: { readonly coordination: Coordination; readonly clock: Clock },
    options: OthersOptions,
  ) {
    const { gateway, addressOf, handover } = options;
    this.#options = options;
    this.#stops = [
      untilDone(
        clock,
        async () => handover?.isRemoved() || coordination.put(PREFIX + gateway, utf8.encode(addressOf())),
      ),
      follow({ coordination, clock }, PREFIX, (entries) => {
        const others = entries.filter(({ key }) => key !== PREFIX + gateway);
        this.#listed = new Map(
          others.map(({ key, value }) => [
            numberOf(key.slice(PREFIX.length)),
            parseAddress(text.decode(value)),
          ]),
        );
        this.#connect();
      }),
      ...(handover === undefined ? [] : [handover.onChange(() => this.#connect())]),
    ];
    this.#connect();
  }

  /** Undefined until the store has said who they are. Nobody waits for a removed node that is offline. */
  get numbers(): readonly number[] | undefined {
    const { transport, handover } = this.#options;
    const isRemoved = handover?.isRemoved() === true;
    if (this.#listed === undefined && !isRemoved) return undefined;
    const partners = [...this.#partners.keys()].filter((id) => isRemoved || transport.isUp(id));
    return [...(this.#listed?.keys() ?? []), ...partners];
  }

  /** A removed node is asked for its records and told which have arrived. It is sent no data of the site. */
  get transport(): PeerTransport {
    const { transport, handover } = this.#options;
    const maySend = (to: number, message: Uint8Array): boolean => {
      if (!this.#partners.has(to) || handover?.isRemoved() === true) return true;
      const kind = decodeFrame(message)?.kind;
      return kind === "have" || kind === "pull";
    };
    return {
      send: (to, message) => maySend(to, message) && transport.send(to, message),
      onMessage: (listener) => transport.onMessage(listener),
      onPeer: (listener) => transport.onPeer(listener),
      isUp: (peer) => transport.isUp(peer),
      setGate: (gate) => transport.setGate(gate),
      onReplaced: (listener) => transport.onReplaced(listener),
      setPeers: (peers) => transport.setPeers(peers),
      close: () => transport.close(),
    };
  }

  close(): void {
    for (const stop of this.#stops) stop();
  }

  #connect(): void {
    const { transport, handover } = this.#options;
    const partners = (handover?.partners() ?? []).map(
      ({ gateway, address }) => [numberOf(gateway), parseAddress(address)] as const,
    );
    this.#partners = new Map(partners.filter(([id]) => this.#listed?.has(id) !== true));
    transport.setPeers(new Map([...(this.#listed ?? []), ...this.#partners]));
  }
}
