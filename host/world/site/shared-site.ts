/**
 * What the gateways of one simulated site have in common when they copy each other's logs: their linked
 * brokers or one that does not die, the network between them, who serves which board and who forwards. That
 * stands for the replicated store, which has worlds of its own: who hears no majority serves nothing once its
 * lease is over.
 */
import { SLOTS } from "../../gateway/ingest/adapter-boots.ts";
import type { GatewayOptions } from "../../gateway/options.ts";
import type { Clock } from "../../io/seams.ts";
import { SimulatedBroker, type SimulatedBrokerOptions } from "../broker.ts";
import { PeerNetwork } from "../peer-network.ts";
import type { SeededRandom } from "../random.ts";
import type { Host } from "../tcp.ts";
import { DiskWatch } from "./disk-watch.ts";
import { LinkedBrokers } from "./linked-brokers.ts";
import { nameOf } from "./node-names.ts";
import { Office } from "./office.ts";
import { ShareTable } from "./share-table.ts";
import { SiteReceiver } from "./site-receiver.ts";

const BATCH = { bytes: 4096, waitMs: 300 };
const LOOK_MS = 500;
/** Between the death of a gateway and somebody else's turn. */
const LEASE_MS = 5_000;
/** A gateway that is cut off goes on for so long. */
const TRUSTED_MS = 3_000;

export interface SharedSiteOptions {
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly gateways: number;
  /** Those that may move: a serial board stays where it is plugged. */
  readonly boards: readonly string[];
  readonly broker: SimulatedBrokerOptions;
  /** Each node has a broker of its own, and `broker` is not used. */
  readonly hasOwnBrokers: boolean;
  readonly forwardsBatches: boolean;
}

export class SharedSite {
  readonly broker: SimulatedBroker;
  readonly linked: LinkedBrokers | undefined;
  /** Nodes that were removed, until a new node joins under their number. */
  readonly removed = new Set<number>();
  /** The node that runs alone from a backup of the site. */
  restored: number | undefined;
  readonly network: PeerNetwork;
  readonly disks: DiskWatch;
  /** Where the site forwards to. */
  readonly receiver: SiteReceiver;
  readonly #office = new Office();
  #claims = 0;
  readonly #options: SharedSiteOptions;
  readonly #table = new ShareTable();
  /** The nodes that are up, each with whether its process runs at this moment. */
  readonly #up = new Map<number, () => boolean>();
  /** When each node last renewed its lease. */
  readonly #ableMs = new Map<string, number>();
  /** When a board was last served by who may. */
  readonly #servedMs = new Map<string, number>();

  constructor(options: SharedSiteOptions) {
    const { clock, random, broker } = options;
    this.#options = options;
    this.broker = new SimulatedBroker(broker);
    this.network = new PeerNetwork({ clock, random: random.fork("between gateways") });
    this.linked = options.hasOwnBrokers ? new LinkedBrokers(clock, this.network) : undefined;
    this.disks = new DiskWatch(clock, options.gateways);
    this.receiver = new SiteReceiver(clock, random.fork("receiver"));
    this.#office.isAble = (name) => this.#able().includes(name);
    this.#table.isLeased = (name) =>
      clock.monotonicMs() - (this.#ableMs.get(name) ?? Number.NEGATIVE_INFINITY) < TRUSTED_MS;
    this.#look();
  }

  /** Returns a slot for a new disk, as the replicated store gives it. */
  claimSlot(): number {
    this.#claims += 1;
    return 1 + (this.#claims % (SLOTS - 1));
  }

  /** Returns the other members of the site. */
  othersOf(number: number): readonly number[] {
    const all = Array.from({ length: this.#options.gateways }, (_, index) => index + 1);
    return all.filter((other) => other !== number && !this.removed.has(other));
  }

  /** Of one life of a gateway; `isAlive` ends with it. */
  partsOf(
    number: number,
    {
      version,
      slot,
      isAlive,
      run,
    }: { readonly version: number; readonly slot: number; readonly isAlive: () => boolean } & Host,
  ): Pick<GatewayOptions, "share" | "copies" | "forwarder"> {
    const name = nameOf(number);
    this.removed.delete(number);
    if (this.restored === number)
      return { forwarder: { target: "receiver", link: (store) => this.receiver.link(store, isAlive) } };
    const own = this.network.transport(number, run);
    // What a dead process would still say is not heard.
    const send = (to: number, message: Uint8Array): boolean => isAlive() && own.send(to, message);
    return {
      share: this.#table.shareOf(name),
      forwarder: {
        target: "receiver",
        batch: this.#options.forwardsBatches ? BATCH : undefined,
        link: (store) => this.receiver.link(store, isAlive, () => this.disks.isAlone(number)),
        elect: (signal) => (isAlive() ? this.#office.elect(name, signal) : new Promise(() => undefined)),
        reach: async () => {
          if (!this.#office.isAble(name)) throw new Error("There is no majority.");
        },
      },
      copies: {
        ...{ gateway: name, version, transport: { ...own, send } },
        slot: () => slot,
        peers: () => this.othersOf(number),
      },
    };
  }

  began(number: number, isRunning: () => boolean): void {
    if (this.restored !== number) this.#up.set(number, isRunning);
  }
  died(number: number, { isKilled }: { readonly isKilled: boolean }): void {
    this.linked?.died(number, { isKilled });
    this.#up.delete(number);
    this.#office.end(nameOf(number), { isDead: true });
    this.#table.forget(nameOf(number));
    void this.network.transport(number, () => undefined).close();
  }

  /** Names of those that hear a majority. Two gateways have a witness, which sides with the first. */
  #able(): readonly string[] {
    const { gateways } = this.#options;
    const all = Array.from({ length: gateways }, (_, index) => index + 1);
    const hears = (one: number, other: number): boolean =>
      one === other ||
      (this.#up.get(other)?.() === true &&
        !this.network.isCut(one, other) &&
        !this.network.isCut(other, one));
    const witnessed = gateways === 2 ? Math.min(...this.#up.keys()) : undefined;
    const hasMajority = (one: number): boolean =>
      one === witnessed || all.filter((other) => hears(one, other)).length > gateways / 2;
    return all.filter((one) => this.#up.get(one)?.() === true && hasMajority(one)).map(nameOf);
  }

  #look(): void {
    const { clock, random, boards } = this.#options;
    const nowMs = clock.monotonicMs();
    const able = this.#able().filter((name) => this.#table.isMember(name));
    for (const name of able) this.#ableMs.set(name, nowMs);
    for (const name of [...this.#up.keys()].map(nameOf)) if (!able.includes(name)) this.#office.end(name);
    this.#office.look();
    for (const board of boards) {
      const owner = this.#table.ownerOf(board);
      if (owner !== undefined && able.includes(owner)) {
        this.#servedMs.set(board, nowMs);
        continue;
      }
      const unservedMs = nowMs - (this.#servedMs.get(board) ?? -LEASE_MS);
      if (owner !== undefined && unservedMs >= TRUSTED_MS) void this.#table.give([board], "");
      if (able.length > 0 && unservedMs >= LEASE_MS)
        void this.#table.give([board], able[random.below(able.length)] as string);
    }
    clock.alarm(LOOK_MS, () => this.#look());
  }
}
