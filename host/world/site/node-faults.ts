/**
 * Faults of a site whose brokers are linked: nodes that are half alive, and what operators do to a site. They
 * last longer than a lease, because that is when a node must go on without the others.
 */
import type { SimulatedClock } from "../clock.ts";
import type { SeededRandom } from "../random.ts";
import type { SharedSite } from "./shared-site.ts";
import type { Death, SimulatedGateway } from "./simulated-gateway.ts";
import type { SimulatedMeter } from "./simulated-meter.ts";

/** The mean time between two faults of a kind, for each node. */
export const NODE_FAULTS_EVERY_MS = {
  partition: 150_000,
  "stuck-connection": 60_000,
  starvation: 150_000,
  "lasting-full-disk": 300_000,
  roaming: 15_000,
  "remove-and-join": 200_000,
  restore: 600_000,
} as const;
export type NodeFault = keyof typeof NODE_FAULTS_EVERY_MS;

const LASTS_MS = { min: 5_000, max: 45_000 } as const;
/** Nobody restores a site in less. */
const RESTORE_MS = 20_000;
/** A backup that is to miss nothing waits this long at most for a calm site. */
const CALM_MS = 20_000;

export interface NodeFaultTarget {
  readonly clock: SimulatedClock;
  readonly random: SeededRandom;
  readonly site: SharedSite;
  readonly gateways: readonly SimulatedGateway[];
  readonly meters: readonly SimulatedMeter[];
  /** The gateway starts again after `downMs`, or within a few seconds. */
  crash(gateway: SimulatedGateway, kind: Death, downMs?: number): void;
  /** Takes all devices off the network, or gives it back. */
  cutDevices(isCutOff: boolean): void;
  /** Every node has what any has, and all of it is forwarded. */
  isCalm(): boolean;
  note(fault: NodeFault, detail: string): void;
}

export class NodeFaults {
  readonly #target: NodeFaultTarget;
  #isHealed = false;
  #isRestoring = false;
  #isRemoving = false;
  #isPartitioned = false;
  removals = 0;
  restores = 0;

  constructor(target: NodeFaultTarget) {
    this.#target = target;
  }

  /** A restore is under way, during which other faults pause. */
  get isRestoring(): boolean {
    return this.#isRestoring;
  }
  /** Shorter cuts must not heal this one. */
  get isPartitioned(): boolean {
    return this.#isPartitioned;
  }
  get isBusy(): boolean {
    return this.#isRestoring || this.#isRemoving;
  }

  heal(): void {
    this.#isHealed = true;
    for (const gateway of this.#target.gateways) gateway.resume();
  }

  apply(kind: NodeFault): void {
    const { random, gateways, meters, site, note } = this.#target;
    const gateway = gateways[random.below(gateways.length)] as SimulatedGateway;
    const lastsMs = LASTS_MS.min + random.unit() * (LASTS_MS.max - LASTS_MS.min);
    switch (kind) {
      case "partition":
        return void this.#partition(gateway, lastsMs);
      case "starvation":
        return void this.#starve(gateway, lastsMs);
      case "lasting-full-disk":
        return void this.#fill(gateway, lastsMs);
      case "remove-and-join":
        return void this.#remove(gateway, lastsMs / 3);
      case "restore":
        return void this.#restore(gateway);
      case "stuck-connection": {
        const links = site.linked?.links ?? [];
        const link = links[random.below(Math.max(1, links.length))];
        note(kind, "between two brokers");
        if (link !== undefined) link.isStuck = true;
        return;
      }
      case "roaming": {
        const meter = meters[random.below(Math.max(1, meters.length))];
        note(kind, meter?.id ?? "no device");
        meter?.mqtt.disconnect();
        meter?.mqtt.connect();
      }
    }
  }

  async #partition({ number, name }: SimulatedGateway, lastsMs: number): Promise<void> {
    const { random, site, gateways, note } = this.#target;
    if (this.#isPartitioned) return;
    const way = (["both ways", "both ways", "outgoing", "incoming"] as const)[random.below(4)];
    note("partition", `${name}, ${way}, ${Math.round(lastsMs)} ms`);
    this.#isPartitioned = true;
    for (const { number: other } of gateways) {
      if (other !== number && way !== "incoming") site.network.cut(number, other);
      if (other !== number && way !== "outgoing") site.network.cut(other, number);
    }
    await this.#sleep(lastsMs);
    this.#isPartitioned = false;
    site.network.heal();
  }

  /** The process runs for moments between pauses of up to some seconds. */
  async #starve(gateway: SimulatedGateway, lastsMs: number): Promise<void> {
    const { clock, random, note } = this.#target;
    const [untilMs, pauseMsMax] = [clock.monotonicMs() + lastsMs, 1_000 + random.unit() * 15_000];
    note("starvation", `${gateway.name}, ${Math.round(lastsMs)} ms`);
    while (clock.monotonicMs() < untilMs && !this.#isHealed) {
      gateway.pause();
      await this.#sleep(random.unit() * pauseMsMax);
      gateway.resume();
      await this.#sleep(20 + random.unit() * 300);
    }
  }

  /** The disk is copy-on-write, because the log's reserved space would otherwise outlast the fault. */
  async #fill({ disk, name }: SimulatedGateway, lastsMs: number): Promise<void> {
    this.#target.note("lasting-full-disk", `${name}, ${Math.round(lastsMs)} ms`);
    disk.capacityBytes = disk.usedBytes;
    disk.isCopyOnWrite = true;
    await this.#sleep(lastsMs);
    disk.isCopyOnWrite = false;
    disk.capacityBytes = Number.POSITIVE_INFINITY;
  }

  /** The disk is thrown away as soon as the node says that it may be. A new node joins in its place. */
  async #remove(gateway: SimulatedGateway, awayMs: number): Promise<void> {
    const { site, crash, note } = this.#target;
    if (this.isBusy || !gateway.isUp || !site.disks.areJoined) return;
    note("remove-and-join", gateway.name);
    this.#isRemoving = true;
    const { life, number } = gateway;
    const lostBefore = site.disks.lostCount;
    let isRedundant: boolean | undefined;
    void gateway.retire().then((answer) => {
      isRedundant = answer;
    });
    while (isRedundant === undefined && gateway.life === life) await this.#sleep(10);
    if (gateway.life === life && isRedundant === true && site.disks.lostCount === lostBefore) {
      note("remove-and-join", `${gateway.name} is removed`);
      this.removals += 1;
      site.removed.add(number);
      crash(gateway, "disk", awayMs);
    } else if (gateway.life === life) crash(gateway, "kill");
    this.#isRemoving = false;
  }

  /**
   * The whole site is lost just after a backup of one node. That node is restored and runs alone for a while;
   * then it becomes a site again, and new nodes join it.
   */
  async #restore(gateway: SimulatedGateway): Promise<void> {
    const { clock, site, gateways, crash, cutDevices, isCalm, note } = this.#target;
    if (this.isBusy) return;
    this.#isRestoring = true;
    note("restore", "the devices are switched off for a backup");
    cutDevices(true);
    const untilMs = clock.monotonicMs() + CALM_MS;
    let calmLooks = 0;
    while (calmLooks < 4 && clock.monotonicMs() < untilMs && !this.#isHealed) {
      await this.#sleep(500);
      calmLooks = isCalm() ? calmLooks + 1 : 0;
    }
    if (calmLooks === 4 && !this.#isHealed) {
      note("restore", `from the backup of ${gateway.name}`);
      this.restores += 1;
      site.restored = gateway.number;
      for (const one of gateways)
        crash(one, one === gateway ? "kill" : "disk", one === gateway ? RESTORE_MS : 2 * RESTORE_MS);
      await this.#sleep(RESTORE_MS);
      cutDevices(false);
      await this.#sleep(RESTORE_MS / 2);
      note("restore", `${gateway.name} becomes a site again`);
      const isStopped = await gateway.stop();
      site.restored = undefined;
      if (isStopped) crash(gateway, "kill");
      await this.#sleep(RESTORE_MS / 2);
    }
    cutDevices(false);
    this.#isRestoring = false;
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#target.clock.alarm(ms, resolve));
  }
}
