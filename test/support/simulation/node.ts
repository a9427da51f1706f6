/** A node as production opens it, on a simulated machine. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Config } from "../../../host/config/load.ts";
import type { Gateway } from "../../../host/gateway/options.ts";
import { backupCommand } from "../../../host/server/data/backup.ts";
import { restoreCommand } from "../../../host/server/data/restore.ts";
import type { Machine } from "../../../host/server/node/machine.ts";
import { type OpenNode, openNode } from "../../../host/server/node/open-node.ts";
import { whenSiteChanged } from "../../../host/server/node/site-change.ts";
import { SettingsKeeper } from "../../../host/server/settings/keeper.ts";
import { isMember } from "../../../host/server/site/membership-file.ts";
import type { SeededRandom } from "../../../host/world/random.ts";
import { SkewedClock } from "../../../host/world/skewed-clock.ts";
import { type Lan, Sockets } from "./network.ts";
import { Storage } from "./storage.ts";
import type { SiteTime } from "./time.ts";

export interface Surroundings {
  readonly clock: SiteTime;
  readonly random: SeededRandom;
  readonly lan: Lan;
  readonly folder: string;
  /** Has the nodes' log lines and the devices' actions, in their order. */
  readonly timeline: string[];
}

export class SimulatedNode {
  readonly name: string;
  readonly host: string;
  readonly place: { readonly config: string; readonly data: string };
  storage: Storage;
  /** The machine as the present process, or the next one, sees it. */
  machine!: Machine;
  running: OpenNode | undefined;
  readonly #site: Surroundings;
  #endProcess!: (how: { readonly hasPower: boolean }) => void;
  #failure: unknown;
  #processes = 0;

  constructor(site: Surroundings, number: number, settings: object) {
    this.#site = site;
    this.name = `node-${number}`;
    this.host = `192.0.2.${number}`;
    const folder = join(site.folder, this.name);
    this.place = { config: join(folder, "tardigrade.yaml"), data: join(folder, "data") };
    mkdirSync(folder);
    writeFileSync(this.place.config, JSON.stringify(settings));
    this.storage = new Storage(this.place.data, site.clock, site.random.fork(`${this.name} disk`));
    this.#newProcess();
  }

  get gateway(): Gateway {
    if (this.running === undefined) throw this.#failure ?? new Error(`${this.name} is not running.`);
    return this.running.gateway;
  }

  async start(): Promise<void> {
    const { machine } = this;
    this.#failure = undefined;
    this.#serve(machine).catch((error: unknown) => {
      if (machine !== this.machine) return;
      this.#failure = error;
      this.#site.timeline.push(`${this.name} has stopped: ${error}`);
      this.kill();
    });
    await this.#site.clock.runUntil(() => this.running !== undefined || this.#failure !== undefined);
    if (this.#failure !== undefined) throw this.#failure;
  }

  kill(how = { hasPower: true }): void {
    this.running = undefined;
    this.#endProcess(how);
    this.storage.crash(how);
    this.#newProcess();
  }

  /** Runs `tardi backup` on a copy of the data folder, and returns the archive's path. */
  async backUp(): Promise<string> {
    const copy = mkdtempSync(join(this.#site.folder, "copy-"));
    await this.storage.saveTo(copy);
    cpSync(this.place.data, copy, { recursive: true, force: false });
    await backupCommand(copy, `${copy}.tar.gz`, true);
    return `${copy}.tar.gz`;
  }

  /** Replaces the disk, and runs `tardi restore`. */
  async restore(archive: string): Promise<void> {
    const { clock, random } = this.#site;
    this.kill();
    rmSync(this.place.data, { recursive: true });
    await restoreCommand(archive, this.place.data, true);
    this.storage = new Storage(this.place.data, clock, random.fork(`${this.name} disk ${this.#processes}`));
    await this.storage.load();
    this.#newProcess();
  }

  /** Like `tardi gateway run`, it restarts the node for new settings, and when it enters or leaves a site. */
  async #serve(machine: Machine): Promise<void> {
    const settings = new SettingsKeeper(this.place, undefined, machine);
    while (machine === this.machine) {
      const { config } = await settings.begin();
      mustBeSimulated(config);
      const wasAlone = !isMember(config.data);
      const node = await openNode(config, machine);
      this.running = node;
      const reasons = [whenSiteChanged(config.data, wasAlone, machine.clock), settings.follow(node)];
      const reason = await Promise.race([node.failed, ...reasons.map(({ promise }) => promise)]);
      if (reason instanceof Error) throw reason;
      for (const { stop } of reasons) stop();
      this.running = undefined;
      await node.close();
    }
  }

  #newProcess(): void {
    const { lan, random, timeline } = this.#site;
    const clock = new SkewedClock(this.#site.clock);
    const sockets = new Sockets(lan, this.host, clock);
    this.#processes += 1;
    this.#endProcess = (how) => {
      clock.end();
      sockets.end(how);
    };
    this.machine = {
      ...this.storage.mount(),
      clock,
      random: random.fork(`${this.name} process ${this.#processes}`),
      tls: sockets.tls,
      addresses: () => [this.host],
      watchResources: async () => ({ resources: () => ({}), close: () => undefined }),
      mqttNetwork: { listen: ({ port }, accept) => sockets.listen(port, ({ stream }) => accept(stream)) },
      logSink: { write: (line) => void timeline.push(`${this.name} ${line.trimEnd()}`) },
    };
  }
}

/** These settings would make the node use the real network or real ports, because Machine lacks them. */
function mustBeSimulated(config: Config): void {
  const { forward, cluster, wifi, otlp, gossip, sparkplug, modbus, serial, firmata, discovery } = config;
  const used = Object.entries({
    forward,
    cluster,
    wifi,
    otlp,
    gossip,
    sparkplug,
    modbus,
    serial: serial.length,
    firmata: firmata.length,
    discovery: discovery?.mdns !== false || discovery.seeds?.length,
    "mqtt.mode": config.mqtt.mode === "external",
    "alerts.receivers": config.alerts.receivers.length,
  }).flatMap(([key, value]) => (value ? key : []));
  if (used.length > 0)
    throw new Error(`The simulated machine cannot run these settings: ${used.join(", ")}.`);
}
