/** One process on a simulated machine, from its start until it is killed. It is what openNode() gets. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { ConfigFile } from "../../../config/config-file.ts";
import { openCheckedCore } from "../../../core/checked-core.ts";
import { type Gateway, type GatewayOptions, openGatewayWith } from "../../../gateway/assembly/gateway.ts";
import type { Feature, GatewayHost } from "../../../gateway/feature-api/feature.ts";
import type { MachineResources } from "../../../model/service/machine.ts";
import type { Machine } from "../../../server/machine/machine.ts";
import type { SimulatedClient } from "../../machine/broker.ts";
import type { SeededRandom } from "../../machine/random.ts";
import type { SimulatedSerial } from "../../machine/serial.ts";
import { BrokerLink } from "./broker-link.ts";
import { simulatedConnections } from "./connections.ts";
import { ProcessClock } from "./heartbeats.ts";
import { Sockets } from "./network.ts";
import type { Storage } from "./storage.ts";
import type { Surroundings } from "./surroundings.ts";

/** The store's client gives a request up after this long. */
const STORE_TIMEOUT_MS = 10_000;
/** A request that takes this long although there is a majority waits for a heartbeat. */
const STORE_LATE_MS = 500;
const STORE_REQUESTS = ["get", "list", "range", "put", "swap", "compareAndSet", "delete"];
const nothing = (): void => undefined;

/** What outlives a process. */
export interface Hardware {
  readonly name: string;
  readonly address: string;
  /** How often the machine has lost its power. */
  readonly powerCuts: number;
  readonly storage: Storage;
  readonly serial: SimulatedSerial;
  readonly resources: MachineResources;
  readonly clockOffMs: number;
  readonly clockRate: number;
  readonly hasNetwork: boolean;
  openConfig(): ConfigFile;
  adjust(options: GatewayOptions): GatewayOptions;
}

export class SimulatedProcess {
  readonly clock: ProcessClock;
  readonly machine: Machine;
  isAlive = true;
  /** The inside of its gateway, for judges. */
  host: GatewayHost | undefined;
  /** Its connection to a workload's broker in memory. */
  client: SimulatedClient | undefined;
  readonly #site: Surroundings;
  readonly #sockets: Sockets;
  readonly #closers: (() => unknown)[] = [];

  constructor(site: Surroundings, node: Hardware, random: SeededRandom) {
    const clock = new ProcessClock(site.world.clock, site.heartbeats, node.clockRate);
    const sockets = new Sockets(site.lan, node.address, clock);
    const note = (text: string): void => {
      if (this.isAlive) site.world.note(`${site.name}/${node.name}: ${text}`);
    };
    clock.jumpWall(node.clockOffMs);
    this.clock = clock;
    this.#site = site;
    this.#sockets = sockets;
    this.machine = {
      ...node.storage.mount(),
      name: node.name,
      bootId: `boot ${node.powerCuts}`,
      clock,
      random,
      tls: sockets.tls,
      addresses: () => [node.address],
      watchResources: async () => ({ resources: () => node.resources, close: nothing }),
      mqttNetwork: { listen: ({ port }, accept) => sockets.listen(port, ({ stream }) => accept(stream)) },
      openConfig: () => node.openConfig(),
      openCore: openCheckedCore,
      // A process that was killed during its start may still open a file.
      onKill: (close) => (this.isAlive ? this.#closers.push(close) : close()),
      openGateway: (options) => this.#openGateway(node.adjust(this.#withTimeouts(options, node.address))),
      terminal: { note, print: note, progress: () => ({ update: nothing, done: nothing, clear: nothing }) },
      logSink: {
        write: (line) => {
          const { message, code } = JSON.parse(line);
          // That warning is about the computer that runs the simulation.
          if (message.includes("put `data` on")) return;
          if (message.startsWith("alert raised")) {
            if (site.config.alerts.receivers.length === 0) note(`${message.split(". ")[0]} (${code})`);
          } else note(code === undefined ? message : `${message} (${code})`);
        },
      },
      connections: simulatedConnections(site, {
        clock,
        ports: node.serial.ports(),
        closers: this.#closers,
        isOnline: () => this.isAlive && node.hasNetwork,
        connectToBroker: (options) => {
          this.client = site.externalBroker?.connect({ clientId: "gateway" });
          if (this.client !== undefined) return Object.assign(this.client, { begin: nothing });
          const link = new BrokerLink(options, sockets, clock);
          site.broker?.links.set(node.address, link);
          return link;
        },
      }),
    };
  }

  end(how: { readonly hasPower: boolean }): void {
    this.isAlive = false;
    this.clock.end();
    this.#sockets.end(how);
    this.#site.uplink.forget(this.clock);
    void this.client?.close();
    for (const close of this.#closers.splice(0)) close();
  }

  #openGateway(options: GatewayOptions): Promise<Gateway> {
    const inside: Feature = (host) => {
      this.host = host;
      return { name: "simulation" };
    };
    // No proxy runs here, and looking for its files would take a tenth of the run.
    const alerts = { ...options.alerts, proxyProblems: () => [] };
    return openGatewayWith({ ...options, alerts }, [inside]);
  }

  /** The store's client runs on the heartbeats' clock. So its own timeouts could take hours. */
  #withTimeouts(options: GatewayOptions, address: string): GatewayOptions {
    const { transactions, alerts } = options;
    if (this.clock.heartbeats === undefined || !transactions || !alerts?.site) return options;
    const limit = (answer: Promise<unknown>): Promise<unknown> => {
      return new Promise((resolve, reject) => {
        const fail = (): void => reject(new TardigradeError("TIMED_OUT", "The site's store did not answer."));
        const stopWaking = this.clock.alarm(
          STORE_LATE_MS,
          () => this.#site.hasMajority(address) && this.#site.wake(),
        );
        answer
          .then(resolve, reject)
          .finally(stopWaking)
          .finally(this.clock.alarm(STORE_TIMEOUT_MS + 200, fail));
      });
    };
    // The features have been given these objects already, so they are changed in place.
    for (const store of [transactions, alerts.site.store])
      for (const name of STORE_REQUESTS) {
        const ask: unknown = Reflect.get(store, name);
        if (typeof ask === "function")
          Reflect.set(store, name, (...args: unknown[]) => limit(ask.apply(store, args)));
      }
    return options;
  }
}
