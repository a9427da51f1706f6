/** Models the replicated store, the leases and the elections of a site. Raft has simulations of its own. */
import type { Store } from "../../../host/cluster/records/store.ts";
import type { SiteAlerts } from "../../../host/gateway/features/alerts/settings.ts";
import type { GatewayOptions } from "../../../host/gateway/options.ts";
import { SimulatedSiteStore } from "../../../host/world/drill/site-store.ts";
import { PeerNetwork } from "../../../host/world/peer-network.ts";
import { Office } from "../../../host/world/site/office.ts";
import { ShareTable } from "../../../host/world/site/share-table.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Life } from "./life.ts";
import type { Node, Process } from "./site.ts";

const LEASE_MS = 6000;

export class Consensus {
  readonly #life: Life;
  readonly #nodes: readonly Node[];
  readonly #ids: readonly string[];
  readonly #network: PeerNetwork;
  readonly #alerts: SimulatedSiteStore;
  readonly #table = new ShareTable();
  readonly #office = new Office();
  readonly #records = new Map<string, string>();
  #cut: Node | undefined;
  #dealing = Promise.resolve();

  constructor(life: Life, nodes: readonly Node[], devices: readonly string[]) {
    const { clock, random } = life;
    this.#life = life;
    this.#nodes = nodes;
    this.#ids = ["bridge", ...devices];
    this.#network = new PeerNetwork({ clock, random: random.fork("network") });
    this.#alerts = new SimulatedSiteStore(clock, random.fork("alerts"));
    this.#office.isAble = (name) => this.#able.some((one) => one.name === name);
    this.#table.isLeased = this.#office.isAble;
  }

  /** The nodes that are part of a majority. */
  get #able(): readonly Node[] {
    const connected = this.#nodes.filter((one) => one.process && one !== this.#cut);
    return connected.length > this.#nodes.length / 2 ? connected : [];
  }

  ownerOf(device: string): Node | undefined {
    return this.#nodes.find(({ name }) => name === this.#table.ownerOf(device));
  }

  partsOf(
    node: Node,
    process: Process,
  ): {
    readonly site: SiteAlerts;
    readonly options: Pick<GatewayOptions, "share" | "copies" | "transactions">;
  } {
    const [{ name, number, slot }, { clock }] = [node, process];
    const isAlive = (): boolean => node.process === process;
    const reaches = (): boolean => isAlive() && this.#able.includes(node);
    const transport = this.#network.transport(number, (call) => clock.run(call));
    const peers = this.#nodes.filter((one) => one !== node).map((one) => one.number);
    return {
      site: {
        gateway: name,
        store: this.#alerts.client(clock, reaches),
        elect: (signal) => (isAlive() ? this.#office.elect(name, signal) : new Promise(() => undefined)),
        boxes: async () => this.#nodes.map((one) => ({ name: one.name })),
      },
      options: {
        share: this.#table.shareOf(name),
        transactions: this.#storeOf(process, reaches),
        copies: {
          gateway: name,
          transport: { ...transport, send: (to, message) => isAlive() && transport.send(to, message) },
          slot: () => slot,
          peers: () => peers,
          // Rare comparisons save time, and leave a difference for longer where the ledger can find it.
          ...(!this.#life.isExact && { calmFactorMax: 1024 }),
        },
      },
    };
  }

  died({ name, number }: Node): void {
    void this.#network.transport(number, () => undefined).close();
    this.#table.forget(name);
    this.#office.end(name, { isDead: true });
    this.changed();
  }

  /** Cuts a node off from the others, or heals the network. */
  partition(node: Node | undefined): void {
    this.#cut = node;
    this.#network.heal();
    if (node !== undefined)
      for (const { number } of this.#nodes) {
        this.#network.cut(node.number, number);
        this.#network.cut(number, node.number);
      }
    this.changed();
  }

  /** Divides the devices among the able nodes, when the old leases have ended. */
  changed(): void {
    for (const node of this.#nodes) if (!this.#able.includes(node)) this.#office.end(node.name);
    this.#dealing = this.#dealing.then(async () => {
      await this.#life.pass(LEASE_MS);
      this.#office.look();
      const ring = [...this.#nodes, ...this.#nodes];
      const ownerAt = (at: number) =>
        ring.slice(at % this.#nodes.length).find((one) => one.process?.gateway && this.#able.includes(one));
      for (const [name, ids] of Map.groupBy(this.#ids, (_, at) => ownerAt(at)?.name ?? ""))
        if (ids.some((id) => this.#table.ownerOf(id) !== name))
          // A node that dies during a handover never completes it.
          await Promise.race([this.#table.give(ids, name), this.#life.pass(LEASE_MS)]);
    });
  }

  #storeOf({ clock }: Process, reaches: () => boolean): Store {
    const records = this.#records;
    const ask = <T>(request: () => T): Promise<T> =>
      new Promise((resolve, reject) => {
        if (reaches()) clock.alarm(10, () => resolve(request()));
        else clock.alarm(2000, () => reject(new TardigradeError("TIMED_OUT", "The store does not answer.")));
      });
    return {
      get: (key) => ask(() => records.get(key)),
      range: ({ from, to }) =>
        ask(() =>
          [...records].filter(([key]) => key >= from && key < to).sort(([a], [b]) => (a < b ? -1 : 1)),
        ),
      swap: (key, expected, value) =>
        ask(() => {
          if (records.get(key) !== expected) return false;
          if (value === undefined) records.delete(key);
          else records.set(key, value);
          return true;
        }),
    };
  }
}
