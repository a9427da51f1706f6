/** A simulated machine, and the supervisor that keeps `tardi gateway run` running on it. */

import { mkdtempSync } from "node:fs";
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { ConfigFile } from "../../../config/config-file.ts";
import { isMember, readRemoval } from "../../../config/membership-file.ts";
import type { Gateway, GatewayOptions } from "../../../gateway/assembly/options.ts";
import type { GatewayHost } from "../../../gateway/feature-api/feature.ts";
import type { Dispose } from "../../../io/seams.ts";
import { codeOf } from "../../../model/ports.ts";
import type { MachineResources } from "../../../model/service/machine.ts";
import { type OpenNode, openNode } from "../../../server/node/open-node.ts";
import { whenSiteChanged } from "../../../server/node/site-change.ts";
import { SettingsKeeper } from "../../../server/settings/keeper.ts";
import { SimulatedCrash } from "../../machine/disk.ts";
import type { SeededRandom } from "../../machine/random.ts";
import { SimulatedSerial } from "../../machine/serial.ts";
import { type Hardware, SimulatedProcess } from "./process.ts";
import { openSimulatedConfig, type SiteSettings } from "./settings.ts";
import { Storage } from "./storage.ts";
import { Outage, type Surroundings } from "./surroundings.ts";
import type { NodeUsage, SiteNode } from "./types.ts";

const RESTART_MS = 5000;

export interface NodeOptions extends SiteSettings {
  /** Lets a workload change what no setting can, or add a feature that watches the gateway from inside. */
  readonly adjust?: (options: GatewayOptions, node: SimulatedNode) => GatewayOptions;
  readonly onOpen?: (node: SimulatedNode) => void;
  /** The process has ended by itself. By default only its disk may cause that, and it starts again. */
  readonly onEnd?: (node: SimulatedNode, error: Error) => void;
}

interface NodeSite extends Surroundings {
  replace(node: SimulatedNode): Promise<void>;
}

export class SimulatedNode implements SiteNode, Hardware {
  readonly name: string;
  readonly number: number;
  readonly address: string;
  /** The real folder with its small files. */
  readonly data: string;
  readonly serial: SimulatedSerial;
  /** While it lasts, the supervisor does not start the node. */
  readonly down = new Outage((isDown) => isDown || this.start());
  readonly frozen = new Outage((isFrozen) => this.process.clock[isFrozen ? "pause" : "resume"]());
  readonly fullDisk = new Outage((isFull) => this.storage.setFull(isFull));
  readonly offline = new Outage(() => this.#site.uplink.review());
  storage: Storage;
  /** The process that runs, or else the one that has ended last. */
  process: SimulatedProcess;
  running: OpenNode | undefined;
  resources: MachineResources = {};
  clockOffMs = 0;
  clockRate = 1;
  powerCuts = 0;
  readonly #site: NodeSite;
  readonly #options: NodeOptions;
  #forks = 0;
  #isStarted = false;
  #stopFollowing: Dispose | undefined;

  constructor(site: NodeSite, options: NodeOptions, { name, number }: { name: string; number: number }) {
    this.#site = site;
    this.#options = options;
    this.name = name;
    this.number = number;
    this.address = `192.0.2.${number}`;
    this.data = join(site.world.folder, site.name, name);
    this.serial = new SimulatedSerial({ clock: site.world.clock, random: this.#fork() });
    this.storage = this.#newStorage();
    this.process = this.newProcess();
  }

  get isRunning(): boolean {
    return this.running !== undefined && !this.process.clock.isPaused;
  }

  /** Its process is starting or stopping. */
  get isChanging(): boolean {
    return this.#isStarted && this.running === undefined;
  }

  get hasNetwork(): boolean {
    return !this.offline.isActive;
  }

  get gateway(): Gateway {
    if (this.running === undefined) throw new TardigradeError("LINK_DOWN", `${this.name} is not running.`);
    return this.running.gateway;
  }

  get host(): GatewayHost | undefined {
    return this.running && this.process.host;
  }

  openConfig(): ConfigFile {
    return openSimulatedConfig({
      ...this.#options,
      data: this.data,
      hasSerialPorts: this.number === 1,
      hasExternalBroker: (this.#site.broker ?? this.#site.externalBroker) !== undefined,
      leftOut: this.#site.world.leftOut,
    });
  }

  adjust(options: GatewayOptions): GatewayOptions {
    return this.#options.adjust?.(options, this) ?? options;
  }

  /** A command such as `tardi cluster join` has a process of its own too. */
  newProcess(): SimulatedProcess {
    return new SimulatedProcess(this.#site, this, this.#fork());
  }

  /** Does nothing if the node is started already, or is kept down. */
  start(): void {
    if (this.#isStarted || this.down.isActive) return;
    const process = this.newProcess();
    this.process = process;
    this.#isStarted = true;
    this.#site.wake();
    if (this.frozen.isActive) process.clock.pause();
    process.clock.alarm(0, () =>
      this.#serve(process).catch((error: Error) => process.isAlive && this.#ended(error)),
    );
  }

  /** Lets time pass until the node runs, unless it is kept down. */
  started(): Promise<void> {
    this.start();
    const isDecided = (): boolean => this.running !== undefined || this.down.isActive || this.frozen.isActive;
    return this.#site.world.clock.runUntil(isDecided, { what: `the start of ${this.name}` });
  }

  kill(how = { hasPower: true }): void {
    this.#isStarted = false;
    this.running = undefined;
    if (!how.hasPower) this.powerCuts += 1;
    this.process.end(how);
    this.storage.crash(how);
    this.serial.kill();
    this.#site.wake();
  }

  /** Shuts down in order. It may never resolve if the process is killed meanwhile. */
  async stop(): Promise<void> {
    const { process, running } = this;
    this.running = undefined;
    this.#stopFollowing?.();
    this.#site.wake();
    await running?.close().catch(ignoring(OUTAGES, DISK_FAILURES));
    if (process.isAlive) this.kill();
  }

  stepClock(ms: number): void {
    this.clockOffMs += ms;
    this.process.clock.jumpWall(ms);
    this.#site.wake();
  }

  /** Kills the node, and gives it an empty disk. */
  async wipe(): Promise<void> {
    this.kill({ hasPower: false });
    this.storage = this.#newStorage();
    await this.#site.world.clock.outside(() => rm(this.data, { recursive: true, force: true }));
  }

  backUp(): Promise<string> {
    const { world, name } = this.#site;
    world.note(`${name}/${this.name} is backed up.`);
    return world.clock.outside(async () => {
      const copy = mkdtempSync(join(world.folder, "backup-"));
      await this.storage.saveTo(copy);
      await cp(this.data, copy, { recursive: true, force: false });
      await (await import("../../../server/backup/backup.ts")).writeBackup(copy, `${copy}.tar.gz`);
      await rm(copy, { recursive: true });
      return `${copy}.tar.gz`;
    });
  }

  async restore(archive: string): Promise<void> {
    const { world, name } = this.#site;
    await world.clock.outside(async () =>
      (await import("../../../server/backup/backup.ts")).countEntries(archive),
    );
    const release = this.down.begin();
    world.note(`${name}/${this.name} is restored from a backup.`);
    await this.wipe();
    await world.clock
      .outside(async () => {
        await (await import("../../../server/backup/restore.ts")).restoreBackup(archive, this.data);
        await this.storage.load();
      })
      .finally(release);
    await this.started();
  }

  replace(): Promise<void> {
    return this.#site.replace(this);
  }

  async measure(): Promise<NodeUsage> {
    return { ...(await this.storage.measure()), timers: this.process.clock.pendingAlarms };
  }

  /** Like `tardi gateway run`, it reopens the node for new settings or a new membership. */
  async #serve(process: SimulatedProcess): Promise<void> {
    const { machine } = process;
    const settings = new SettingsKeeper({ data: this.data }, undefined, machine);
    while (process.isAlive) {
      const { config } = await settings.begin();
      const wasAlone = !isMember(this.data);
      const node = await openNode(config, machine).catch(async (error: unknown) => {
        if (!process.isAlive || !(await settings.failed(error))) throw error;
      });
      if (node === undefined || !process.isAlive) continue;
      const reasons = [whenSiteChanged(this.data, wasAlone, machine.clock), settings.follow(node)];
      this.#stopFollowing = () => {
        for (const { stop } of reasons) stop();
      };
      this.running = node;
      this.#site.wake();
      this.#options.onOpen?.(this);
      const reason = await Promise.race([node.failed, ...reasons.map(({ promise }) => promise)]);
      // A removed node reports its handover while it closes.
      if (reason instanceof Error && readRemoval(this.data) === undefined) throw reason;
      if (this.running !== node) return;
      this.#stopFollowing();
      this.running = undefined;
      await node.close();
      if (reason instanceof Error) throw reason;
    }
  }

  #ended(error: Error): void {
    const { world, name } = this.#site;
    this.kill();
    world.note(`${name}/${this.name} has stopped: ${error.message.replaceAll(this.data, "data")}`);
    if (readRemoval(this.data) !== undefined) return;
    if (this.#options.onEnd !== undefined) this.#options.onEnd(this, error);
    else if (error instanceof SimulatedCrash || codeOf(error).startsWith("DISK_"))
      world.after(RESTART_MS, () => this.start());
    else world.clock.fail(error);
  }

  #newStorage(): Storage {
    const storage = new Storage(this.data, this.#site.world.clock, this.#fork());
    storage.setFull(this.fullDisk.isActive);
    storage.disk.onCrash = () => {
      if (storage === this.storage) this.#ended(new SimulatedCrash("It crashed during a disk operation."));
    };
    return storage;
  }

  #fork(): SeededRandom {
    this.#forks += 1;
    return this.#site.random.fork(`${this.name} ${this.#forks}`);
  }
}
