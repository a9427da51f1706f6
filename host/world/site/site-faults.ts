/** Faults of a simulated site: kinds and times are drawn from the seed. Everything is undone by heal(). */

import { FIRST_VERSION, NEWEST_VERSION } from "../../gateway/copies/versions.ts";
import type { SimulatedClock } from "../clock.ts";
import type { FaultRates } from "../fault-rates.ts";
import { GOOD_LINK, type PeerNetwork } from "../peer-network.ts";
import type { SeededRandom } from "../random.ts";
import { CLEAN } from "../serial.ts";
import { LATER_VERSION } from "./later-version.ts";
import { NODE_FAULTS_EVERY_MS, type NodeFault, type NodeFaults } from "./node-faults.ts";
import type { BrokerConditions, Death, SimulatedGateway } from "./simulated-gateway.ts";
import type { SiteBoard } from "./site-board.ts";

export const SITE_FAULTS = [
  "loss",
  "duplication",
  "delay",
  "cut-link",
  "board-reset",
  "board-power-cut",
  "clock-jump",
  "kill",
  "power-cut",
  "crash-in-disk-operation",
  "slow-disk",
  "full-disk",
  "failed-sync",
  // Where boards hang at serial ports:
  "noise",
  "unplug",
  // Where the gateways copy each other's logs:
  "cut-gateways",
  "isolated-owner",
  "lossy-gateways",
  "lost-disk",
  "version",
  // Where each has a broker of its own (node-faults.ts):
  "partition",
  "stuck-connection",
  "starvation",
  "lasting-full-disk",
  "roaming",
  "remove-and-join",
  "restore",
] as const;
export type SiteFault = (typeof SITE_FAULTS)[number];

/**
 * Mean time between two of a kind: of a link or a board for each ten boards, of the others for each gateway.
 */
const EVERY_MS: Readonly<Record<SiteFault, number>> = {
  loss: 20_000,
  duplication: 20_000,
  delay: 20_000,
  "cut-link": 6_000,
  "board-reset": 8_000,
  "board-power-cut": 12_000,
  "clock-jump": 20_000,
  kill: 25_000,
  "power-cut": 25_000,
  "crash-in-disk-operation": 25_000,
  "slow-disk": 20_000,
  "full-disk": 40_000,
  "failed-sync": 40_000,
  "cut-gateways": 20_000,
  "isolated-owner": 150_000,
  "lossy-gateways": 60_000,
  "lost-disk": 40_000,
  version: 40_000,
  noise: 10_000,
  unplug: 15_000,
  ...NODE_FAULTS_EVERY_MS,
};
const OF_COPIES: ReadonlySet<SiteFault> = new Set<SiteFault>([
  "cut-gateways",
  "isolated-owner",
  "lossy-gateways",
  "lost-disk",
  "version",
]);
const OF_LINES: ReadonlySet<SiteFault> = new Set<SiteFault>(["noise", "unplug"]);
const OF_BOARDS: ReadonlySet<SiteFault> = new Set<SiteFault>([
  "cut-link",
  "board-reset",
  "board-power-cut",
  ...OF_LINES,
]);
/** A lossy broker is no model of TCP connections, and another version's code does not run here. */
const OF_ONE_BROKER: ReadonlySet<SiteFault> = new Set<SiteFault>(["loss", "duplication", "delay", "version"]);
const isNodeFault = (kind: SiteFault): kind is NodeFault => kind in NODE_FAULTS_EVERY_MS;
/** At their full rate, crashes come so often that no node lives through a long fault. */
const CALM_PACE = 8;
export const GOOD_CONDITIONS: BrokerConditions = { loss: 0, duplication: 0, latencyMs: 1 };

export interface SiteFaultTarget {
  readonly clock: SimulatedClock;
  readonly random: SeededRandom;
  readonly conditions: BrokerConditions;
  readonly syncMs: number;
  readonly everyMs?: FaultRates<SiteFault> | undefined;
  readonly gateways: readonly SimulatedGateway[];
  readonly boards: readonly SiteBoard[];
  /** Between gateways that copy each other's logs. */
  readonly network: PeerNetwork | undefined;
  /** Where each gateway has a broker of its own. */
  readonly nodes: NodeFaults | undefined;
  crash(gateway: SimulatedGateway, kind: Death): void;
  note(fault: SiteFault, detail: string): void;
}

export class SiteFaults {
  readonly #target: SiteFaultTarget;
  readonly #kinds: readonly SiteFault[];
  readonly #wired: readonly SiteBoard[];
  /**
   * Half of the sites never go back to the first version, which keeps all that is newer from being written.
   */
  readonly #oldestVersion: number;
  /** Short faults come this many times less often. */
  readonly #pace: number;
  #running = false;
  /** No cut heals meanwhile. */
  #isIsolating = false;
  count = 0;

  constructor(target: SiteFaultTarget, kinds: readonly SiteFault[]) {
    this.#target = target;
    this.#wired = target.boards.filter(({ line }) => line !== undefined);
    this.#oldestVersion = target.random.chance(0.5) ? FIRST_VERSION : NEWEST_VERSION;
    this.#pace = target.nodes !== undefined && target.random.chance(0.7) ? CALM_PACE : 1;
    this.#kinds = kinds
      .filter((kind) => target.network !== undefined || !OF_COPIES.has(kind))
      .filter((kind) => (target.nodes === undefined ? !isNodeFault(kind) : !OF_ONE_BROKER.has(kind)))
      .filter((kind) => this.#wired.length > 0 || !OF_LINES.has(kind));
  }

  /** Before the gateways start. */
  start(): void {
    if (this.#kinds.includes("version"))
      for (const gateway of this.#target.gateways) gateway.version = this.#someVersion();
    this.#running = true;
    for (const kind of this.#kinds) this.#arm(kind);
  }

  heal(): void {
    this.#running = false;
    const { conditions, gateways, boards, network } = this.#target;
    this.#target.nodes?.heal();
    network?.heal();
    if (network !== undefined) network.conditions = GOOD_LINK;
    for (const { line } of boards) if (line !== undefined) line.faults = CLEAN;
    Object.assign(conditions, GOOD_CONDITIONS);
    for (const { disk } of gateways) {
      disk.syncMs = 0;
      disk.capacityBytes = Number.POSITIVE_INFINITY;
      disk.disarm();
    }
    for (const board of boards) board.cutOff(false);
  }

  #arm(kind: SiteFault): void {
    const { clock, random, gateways, boards, everyMs } = this.#target;
    const many = OF_BOARDS.has(kind) ? Math.max(1, boards.length / 10) : gateways.length;
    const [draw, givenMs] = [-Math.log(1 - random.unit()), everyMs?.[kind] ?? everyMs?.all];
    const usualMs = (EVERY_MS[kind] * (isNodeFault(kind) ? 1 : this.#pace)) / many;
    clock.alarm(givenMs === undefined ? draw * usualMs : draw * givenMs, () => {
      if (!this.#running) return;
      const { nodes } = this.#target;
      if (nodes?.isRestoring === true) return this.#arm(kind);
      this.count += 1;
      if (isNodeFault(kind)) nodes?.apply(kind);
      else if (OF_COPIES.has(kind)) this.#doToSite(kind);
      else if (OF_LINES.has(kind)) this.#doToLine(kind);
      else this.#do(kind);
      this.#arm(kind);
    });
  }

  #after(ms: number, call: () => void): void {
    this.#target.clock.alarm(ms, () => {
      if (this.#running) call();
    });
  }

  #do(kind: SiteFault): void {
    const { random, conditions, note, crash, boards, gateways, syncMs } = this.#target;
    const lastsMs = 200 + random.unit() * 6_000;
    const gateway = gateways[random.below(gateways.length)] as SimulatedGateway;
    const board = boards[random.below(boards.length)] as SiteBoard;
    const change = (changed: Partial<BrokerConditions>, back: Partial<BrokerConditions>): void => {
      Object.assign(conditions, changed);
      this.#after(lastsMs, () => Object.assign(conditions, back));
    };
    switch (kind) {
      case "loss":
        note(kind, "some messages");
        change({ loss: 0.02 + random.unit() * 0.3 }, { loss: 0 });
        return;
      case "duplication":
        note(kind, "some messages");
        change({ duplication: 0.05 + random.unit() * 0.3 }, { duplication: 0 });
        return;
      case "delay":
        note(kind, "all messages");
        change({ latencyMs: 20 + random.unit() * 800 }, { latencyMs: GOOD_CONDITIONS.latencyMs });
        return;
      case "cut-link":
        note(kind, board.id);
        board.cutOff(true);
        this.#after(random.unit() * 20_000, () => board.cutOff(false));
        return;
      case "board-reset":
        note(kind, board.id);
        board.reset();
        return;
      case "board-power-cut":
        note(kind, board.id);
        board.powerCut(random.unit() * 5_000);
        return;
      case "clock-jump":
        note(kind, `wall clock of ${gateway.name}`);
        gateway.jumpWall((random.unit() - 0.5) * 7_200_000);
        return;
      case "kill":
      case "power-cut":
        note(kind, gateway.name);
        crash(gateway, kind === "kill" ? "kill" : "power");
        return;
      case "crash-in-disk-operation":
        note(kind, gateway.name);
        gateway.disk.crashAfter(1 + random.below(20), random.chance(0.7) ? "power" : "kill");
        return;
      case "slow-disk":
        note(kind, gateway.name);
        gateway.disk.syncMs = random.unit() * 200;
        this.#after(lastsMs, () => {
          gateway.disk.syncMs = syncMs;
        });
        return;
      case "full-disk":
        note(kind, gateway.name);
        gateway.disk.capacityBytes = gateway.disk.usedBytes;
        this.#after(lastsMs, () => {
          gateway.disk.capacityBytes = Number.POSITIVE_INFINITY;
        });
        return;
      case "failed-sync":
        note(kind, gateway.name);
        gateway.disk.failSyncs(1);
        return;
    }
  }

  #doToLine(kind: SiteFault): void {
    const { random, note } = this.#target;
    const { id, line } = this.#wired[random.below(this.#wired.length)] as SiteBoard;
    if (line === undefined) return;
    note(kind, id);
    if (kind === "unplug") {
      line.unplug();
      this.#after(random.unit() * 3_000, () => line.plug());
      return;
    }
    line.faults = { lost: random.unit() * 0.01, corrupted: random.unit() * 0.01 };
    this.#after(200 + random.unit() * 6_000, () => {
      line.faults = CLEAN;
    });
  }

  #doToSite(kind: SiteFault): void {
    const { random, note, crash, gateways, network } = this.#target;
    if (network === undefined) return;
    const one = 1 + random.below(gateways.length);
    const gateway = gateways[one - 1] as SimulatedGateway;
    switch (kind) {
      case "cut-gateways": {
        const other = 1 + random.below(gateways.length);
        const isBoth = random.chance(0.5);
        note(kind, `${one} ${isBoth ? "and" : "to"} ${other}`);
        network.cut(one, other);
        if (isBoth) network.cut(other, one);
        this.#after(random.unit() * 20_000, () => this.#isIsolating || this.#healCuts(network));
        return;
      }
      case "isolated-owner":
        this.#isolateOwner(network);
        return;
      case "lossy-gateways":
        note(kind, "messages are lost, doubled and overtaken");
        network.conditions = { ...GOOD_LINK, loss: random.unit() * 0.3, duplication: 0.1, delayMsMax: 50 };
        this.#after(random.unit() * 6_000, () => {
          network.conditions = GOOD_LINK;
        });
        return;
      case "lost-disk":
        // What was told with one copy, and said so, may be lost with that copy: no fault of anybody.
        if (!gateway.mayLoseDisk || this.#target.nodes?.isBusy === true) return;
        note(kind, gateway.name);
        crash(gateway, "disk");
        return;
      case "version":
        gateway.version = this.#someVersion();
        note(kind, `${gateway.name} to ${gateway.version}`);
        if (gateway.isUp) void gateway.stop().then((isStopped) => isStopped && crash(gateway, "kill"));
        return;
    }
  }

  /** For longer than a lease, so that both sides serve the first board, one after the other. */
  #isolateOwner(network: PeerNetwork): void {
    const { random, note, gateways, boards } = this.#target;
    const owner = 1 + gateways.findIndex(({ host }) => host?.ownership.serves(boards[0]?.id ?? ""));
    if (owner === 0 || this.#isIsolating) return;
    note("isolated-owner", `${owner}`);
    this.#isIsolating = true;
    this.#healCuts(network);
    for (let other = 1; other <= gateways.length; other += 1) {
      network.cut(owner, other);
      network.cut(other, owner);
    }
    this.#after(8_000 + random.unit() * 8_000, () => {
      this.#isIsolating = false;
      this.#healCuts(network);
    });
  }

  #healCuts(network: PeerNetwork): void {
    if (this.#target.nodes?.isPartitioned !== true) network.heal();
  }

  #someVersion(): number {
    return this.#oldestVersion + this.#target.random.below(LATER_VERSION - this.#oldestVersion + 1);
  }
}
