/**
 * A site of several gateways on this machine: each a process that copies its log to the others, three nodes
 * of the replicated store, or of etcd, that say who serves what, and one broker for all devices, which is
 * never killed. With `ownBrokers` each gateway has its node and a broker inside, and nothing else runs.
 *
 *   boards ──► broker ──► gateway-1 ◄─┐
 *                    ├──► gateway-2 ◄─┼─ copies of each other's logs
 *                    └──► gateway-3 ◄─┘
 */
import { mkdir } from "node:fs/promises";
import { resolve as absolute, join } from "node:path";
import type { EmbeddedBroker } from "../../../broker/embedded-broker.ts";
import { openPlainBroker } from "../../../broker/plain-broker.ts";
import type { BridgeClient } from "../../../client/bridge-client.ts";
import { isMember } from "../../../config/membership-file.ts";
import { freePorts } from "../../../io/free-ports.ts";
import type { Clock } from "../../../io/seams.ts";
import { note } from "../../../terminal/output.ts";
import { askToEnd, type Child, endChild, startChild } from "./child.ts";
import { startEtcd } from "./etcd-processes.ts";
import { GatewayProcess } from "./gateway-process.ts";
import { untilInSync } from "./in-sync.ts";
import { joinNode, type LocalNode, replaceNode, untilAllVote } from "./joined-nodes.ts";

const NODES = 3;

export interface SiteProcessesOptions {
  readonly clock: Clock;
  readonly site: string;
  readonly gateways: number;
  readonly coordination: "store" | "etcd";
  readonly ownBrokers: boolean;
  readonly port: number;
  /** Of the first gateway; the others have the next ones. */
  readonly httpPort: number;
  readonly folder: string;
  /** Lines of tardigrade.yaml for the gateway that has the boards' ports. */
  readonly portsConfig: readonly string[];
  readonly config: readonly string[];
  readonly onFailure: (error: unknown) => void;
}

export class SiteProcesses {
  readonly url: string;
  readonly #options: SiteProcessesOptions;
  #broker: EmbeddedBroker<object> | undefined;
  #nodes: readonly Pick<Child, "process" | "exited">[] = [];
  #gateways: readonly GatewayProcess[] = [];
  #members: readonly LocalNode[] = [];
  #kills = 0;

  constructor(options: SiteProcessesOptions) {
    this.#options = options;
    this.url = `mqtt://127.0.0.1:${options.port}`;
  }

  get all(): readonly GatewayProcess[] {
    return this.#gateways;
  }
  get client(): BridgeClient {
    return this.#first.client;
  }
  get restarts(): number {
    return this.#gateways.reduce((sum, { restarts }) => sum + restarts, 0);
  }
  get errors(): Readonly<Record<string, number>> {
    const errors: Record<string, number> = {};
    for (const gateway of this.#gateways)
      for (const [code, count] of Object.entries(gateway.errors)) errors[code] = (errors[code] ?? 0) + count;
    return errors;
  }
  /** Memory and processor of the one that took most. */
  get figures(): GatewayProcess["figures"] {
    const all = this.#gateways.map(({ figures }) => figures);
    return {
      rssMb: Math.max(...all.map(({ rssMb }) => rssMb)),
      cpuPercent: Math.max(...all.map(({ cpuPercent }) => cpuPercent)),
      restarts: this.restarts,
    };
  }

  get #first(): GatewayProcess {
    const [first] = this.#gateways;
    if (first === undefined) throw new TypeError("the site has not been opened");
    return first;
  }

  async open(): Promise<void> {
    if (this.#options.ownBrokers) return this.#openMembers();
    const { clock, site, gateways, port, httpPort, folder, portsConfig, config, onFailure } = this.#options;
    this.#broker = await openPlainBroker(port);
    const endpoints = await (this.#options.coordination === "etcd" ? this.#openEtcd() : this.#openNodes());
    this.#gateways = Array.from({ length: gateways }, (_, index) => {
      const name = `gateway-${index + 1}`;
      return new GatewayProcess({
        ...{ clock, site, port, folder, name, onFailure, httpPort: httpPort + index },
        config: [
          ...["mqtt:", "  mode: external", `  url: ${this.url}`],
          ...["cluster:", `  gateway: ${name}`, `  endpoints: ${JSON.stringify(endpoints)}`],
          ...config,
          ...(index === 0 ? portsConfig : []),
        ],
      });
    });
    await Promise.all(this.#gateways.map((gateway) => gateway.open()));
  }

  /** Boards are told the first broker alone, and learn the others. */
  async #openMembers(): Promise<void> {
    const { clock, site, gateways, httpPort, folder, portsConfig, config, onFailure } = this.#options;
    const free = await freePorts(2 * gateways);
    this.#members = free.slice(gateways).map((memberPort, index) => {
      const name = `gateway-${index + 1}`;
      return { name, memberPort, folder: absolute(folder, name), httpPort: httpPort + index };
    });
    const [host] = this.#members as [LocalNode];
    for (const [index, member] of this.#members.entries()) {
      const port = member === host ? this.#options.port : (free[index] as number);
      const gateway = new GatewayProcess({
        ...{ clock, site, port, onFailure, folder: member.folder, httpPort: member.httpPort },
        config: ["mqtt:", `  port: ${port}`, ...config, ...(member === host ? portsConfig : [])],
      });
      this.#gateways = [...this.#gateways, gateway];
      await mkdir(member.folder, { recursive: true });
      await gateway.open(
        member === host || isMember(gateway.data) ? undefined : () => joinNode(member, { host }),
      );
    }
    await untilAllVote(this.#first.data, clock);
  }

  async #openNodes(): Promise<readonly string[]> {
    const { folder } = this.#options;
    const ports = await freePorts(2 * NODES);
    const addresses = Array.from({ length: NODES }, (_, index) => ({
      peer: `127.0.0.1:${ports[2 * index]}`,
      client: `127.0.0.1:${ports[2 * index + 1]}`,
    }));
    const known = addresses.flatMap(({ peer, client }, index) => [
      "--node",
      `${index + 1}=${peer}/${client}`,
    ]);
    const ready: Promise<void>[] = [];
    this.#nodes = addresses.map((_, index) => {
      const id = `${index + 1}`;
      const { promise, resolve } = Promise.withResolvers<void>();
      ready.push(promise);
      const args = ["cluster", "run", "--id", id, ...known, "--data", join(folder, `node-${id}`)];
      return startChild([...args, "--log-level", "error", "--announce"], ({ type }) => {
        if (type === "ready") resolve();
      });
    });
    await Promise.race([Promise.all(ready), this.#ended()]);
    return addresses.map(({ client }) => client);
  }

  async #openEtcd(): Promise<readonly string[]> {
    const { endpoints, members, ready } = await startEtcd(this.#options.folder, NODES);
    this.#nodes = members;
    await Promise.race([ready, this.#ended()]);
    return endpoints;
  }

  async #ended(): Promise<never> {
    const how = await Promise.race(this.#nodes.map(({ exited }) => exited));
    throw new TypeError(`A node of the replicated store exited (${how}).`);
  }

  async ask(): Promise<void> {
    await this.#first.ask();
  }
  async sample(): Promise<void> {
    await Promise.all(this.#gateways.map((gateway) => gateway.sample()));
  }

  /** The named one, else one after the other; every second one loses its disk. */
  async kill(name?: string): Promise<void> {
    const index = name === undefined ? this.#kills : Number(name.split("-")[1]) - 1;
    const gateway = this.#gateways[index % this.#gateways.length];
    const [member, host] = [0, 1].map((next) => this.#members[(index + next) % this.#gateways.length]);
    this.#kills += 1;
    const isDiskLost = this.#kills % 2 === 0 && (await this.#mayErase());
    if (!isDiskLost || member === undefined || host === undefined) return gateway?.kill({ isDiskLost });
    await gateway?.kill({ isDiskLost, prepare: () => replaceNode(member, { host }) });
    await untilAllVote(
      (this.#gateways[this.#members.indexOf(host)] as GatewayProcess).data,
      this.#options.clock,
    );
  }

  async #mayErase(): Promise<boolean> {
    const { httpPort, clock } = this.#options;
    const ports = this.#gateways.map((_, index) => httpPort + index);
    if (await untilInSync(ports, clock)) return true;
    note("The gateways are not in sync, so this kill does not erase a disk.");
    return false;
  }

  async close(): Promise<void> {
    for (const gateway of this.#gateways) await gateway.close();
    // In order etcd takes seven seconds, and its log outlives this.
    for (const node of this.#nodes)
      if (this.#options.coordination === "etcd") node.process.kill("SIGKILL");
      else askToEnd(node);
    for (const node of this.#nodes) await endChild(node, this.#options.clock);
    await this.#broker?.close();
  }
}
