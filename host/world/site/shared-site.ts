/**
 * What the gateways of one simulated site have in common when they copy each other's logs: a broker that does
 * not die, the network between them, who serves which board and who forwards. That stands for the replicated
 * store, which has worlds of its own: who hears no majority serves nothing once its lease is over.
 */
import type { GatewayOptions } from "../../gateway/options.ts";
import type { Clock } from "../../io/seams.ts";
import { SimulatedBroker, type SimulatedBrokerOptions } from "../broker.ts";
import { PeerNetwork } from "../peer-network.ts";
import type { SeededRandom } from "../random.ts";
import { DiskWatch } from "./disk-watch.ts";
import { Office } from "./office.ts";
import { ShareTable } from "./share-table.ts";
import { SiteReceiver } from "./site-receiver.ts";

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
}

export class SharedSite {
  readonly broker: SimulatedBroker;
  readonly network: PeerNetwork;
  readonly disks: DiskWatch;
  /** Where the site forwards to. */
  readonly receiver: SiteReceiver;
  readonly #office = new Office();
  readonly #options: SharedSiteOptions;
  readonly #table = new ShareTable();
  readonly #up = new Set<number>();
  /** When a board was last served by who may. */
  readonly #servedMs = new Map<string, number>();

  constructor(options: SharedSiteOptions) {
    const { clock, random, broker } = options;
    this.#options = options;
    this.broker = new SimulatedBroker(broker);
    this.network = new PeerNetwork({ clock, random: random.fork("between gateways") });
    this.disks = new DiskWatch(clock, options.gateways);
    this.receiver = new SiteReceiver(clock, random.fork("receiver"));
    this.#office.isAble = (name) => this.#able().includes(name);
    this.#look();
  }

  /** Of one life of a gateway; `isAlive` ends with it. */
  partsOf(
    number: number,
    { version, isAlive }: { readonly version: number; readonly isAlive: () => boolean },
  ): Pick<GatewayOptions, "share" | "copies" | "forwarder"> {
    const name = nameOf(number);
    const all = Array.from({ length: this.#options.gateways }, (_, index) => index + 1);
    const own = this.network.transport(number, (call) => call());
    // What a dead process would still say is not heard.
    const send = (to: number, message: Uint8Array): boolean => isAlive() && own.send(to, message);
    return {
      share: this.#table.shareOf(name),
      forwarder: {
        target: "receiver",
        link: (store) => this.receiver.link(store, isAlive, () => this.disks.isAlone(number)),
        elect: (signal) => (isAlive() ? this.#office.elect(name, signal) : new Promise(() => undefined)),
        reach: async () => {
          if (!this.#office.isAble(name)) throw new Error("There is no majority.");
        },
      },
      copies: {
        ...{ gateway: name, version, transport: { ...own, send } },
        slot: () => number,
        peers: () => all.filter((other) => other !== number),
      },
    };
  }

  began(number: number): void {
    this.#up.add(number);
  }
  died(number: number): void {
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
      (this.#up.has(other) && !this.network.isCut(one, other) && !this.network.isCut(other, one));
    const witnessed = gateways === 2 ? Math.min(...this.#up) : undefined;
    const hasMajority = (one: number): boolean =>
      one === witnessed || all.filter((other) => hears(one, other)).length > gateways / 2;
    return all.filter((one) => this.#up.has(one) && hasMajority(one)).map(nameOf);
  }

  #look(): void {
    const { clock, random, boards } = this.#options;
    const nowMs = clock.monotonicMs();
    const able = this.#able().filter((name) => this.#table.hasLease(name));
    for (const name of [...this.#up].map(nameOf)) if (!able.includes(name)) this.#office.end(name);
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

export function nameOf(gateway: number): string {
  return `gateway-${gateway}`;
}
