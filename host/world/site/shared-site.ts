/**
 * What the gateways of one simulated site have in common when they copy each other's logs: a broker that does
 * not die, the network between them, and who serves which board. That stands for the replicated store, which
 * has worlds of its own: who hears no majority serves nothing.
 */
import type { CopiesOptions } from "../../gateway/copies/copies.ts";
import type { OpenShare } from "../../gateway/features/ownership-gate.ts";
import type { Clock } from "../../io/seams.ts";
import { SimulatedBroker, type SimulatedBrokerOptions } from "../broker.ts";
import { PeerNetwork } from "../peer-network.ts";
import type { SeededRandom } from "../random.ts";
import { ShareTable } from "./share-table.ts";

const LOOK_MS = 500;
/** Between the death of a gateway and somebody else's turn. */
const LEASE_MS = 5_000;

export interface SharedSiteOptions {
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly gateways: number;
  readonly boards: readonly string[];
  readonly broker: SimulatedBrokerOptions;
}

export class SharedSite {
  readonly broker: SimulatedBroker;
  readonly network: PeerNetwork;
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
    this.#look();
  }

  /** Of one life of a gateway; `isAlive` ends with it. */
  partsOf(
    number: number,
    isAlive: () => boolean,
  ): { readonly share: OpenShare; readonly copies: CopiesOptions } {
    const all = Array.from({ length: this.#options.gateways }, (_, index) => index + 1);
    const own = this.network.transport(number, (call) => call());
    // What a dead process would still say is not heard.
    const send = (to: number, message: Uint8Array): boolean => isAlive() && own.send(to, message);
    return {
      share: this.#table.shareOf(nameOf(number)),
      copies: {
        ...{ gateway: nameOf(number), transport: { ...own, send } },
        peers: () => all.filter((other) => other !== number),
      },
    };
  }

  began(number: number): void {
    this.#up.add(number);
  }
  died(number: number): void {
    this.#up.delete(number);
    this.#table.forget(nameOf(number));
    void this.network.transport(number, () => undefined).close();
  }

  #look(): void {
    const { clock, random, gateways, boards } = this.#options;
    const nowMs = clock.monotonicMs();
    const all = Array.from({ length: gateways }, (_, index) => index + 1);
    const hears = (one: number, other: number): boolean =>
      one === other ||
      (this.#up.has(other) && !this.network.isCut(one, other) && !this.network.isCut(other, one));
    const able = all.filter(
      (one) => this.#up.has(one) && all.filter((other) => hears(one, other)).length > gateways / 2,
    );
    for (const board of boards) {
      const owner = this.#table.ownerOf(board);
      if (owner !== undefined && able.some((number) => nameOf(number) === owner)) {
        this.#servedMs.set(board, nowMs);
        continue;
      }
      if (owner !== undefined) void this.#table.give([board], "");
      if (able.length > 0 && nowMs - (this.#servedMs.get(board) ?? -LEASE_MS) >= LEASE_MS)
        void this.#table.give([board], nameOf(able[random.below(able.length)] as number));
    }
    clock.alarm(LOOK_MS, () => this.#look());
  }
}

export function nameOf(gateway: number): string {
  return `gateway-${gateway}`;
}
