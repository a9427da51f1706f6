/** The faults of `tardi world` in a site. Their times and places are drawn from the seed. */
import { OLDEST_VERSION } from "../../../gateway/data/copies/versions.ts";
import type { Dispose } from "../../../io/seams.ts";
import type { SeededRandom } from "../../machine/random.ts";
import { CLEAN } from "../../machine/serial.ts";
import type { TcpConnection } from "../../machine/tcp.ts";
import type { Lan } from "../../tools/site/network.ts";
import type { SimulatedNode } from "../../tools/site/node.ts";
import type { SimulatedSite } from "../../tools/site/site.ts";
import type { Gateways } from "./gateways.ts";
import { LATER_VERSION } from "./later-version.ts";
import { CLEAN_PATH, type LossyPath } from "./lossy-path.ts";
import type { Operator } from "./operator.ts";
import type { SimulatedMeter } from "./simulated-meter.ts";
import type { SiteBoard } from "./site-board.ts";
import { FAULTS, type Run, type SiteFault } from "./types.ts";

/** At their full rate, crashes come so often that no node lives through a long fault. */
const CALM_PACE = 8;

export interface FaultTargets {
  readonly gateways: Gateways;
  readonly operator: Operator;
  readonly boards: readonly SiteBoard[];
  readonly meters: readonly SimulatedMeter[];
}

export class SiteFaults {
  count = 0;
  readonly #run: Run;
  readonly #targets: FaultTargets;
  readonly #random: SeededRandom;
  readonly #lan: Lan;
  readonly #kinds: readonly SiteFault[];
  /** Short faults come this many times less often. */
  readonly #pace: number;
  /** These end the faults that still last. */
  readonly #ends = new Set<Dispose>();
  /** Cuts between two nodes all heal together, because the site would otherwise hardly ever be whole. */
  readonly #cuts: Dispose[] = [];
  readonly #isolations = new Set<SiteFault>();
  #brokerLinks: TcpConnection[] = [];

  /** It must be created before the nodes start. */
  constructor(run: Run, targets: FaultTargets) {
    const { copies = false, ownBrokers = false, faults } = run.options;
    const { sites, nodes } = targets.gateways;
    this.#run = run;
    this.#targets = targets;
    this.#random = run.world.random.fork("faults");
    this.#pace = ownBrokers && this.#random.chance(0.7) ? CALM_PACE : 1;
    const has = {
      node: true,
      board: true,
      line: targets.boards.some(({ line }) => line !== undefined),
      copies,
      "one broker": !ownBrokers,
      "shared broker": copies && !ownBrokers,
      "own brokers": ownBrokers,
    };
    this.#kinds = faults.filter((kind) => has[FAULTS[kind].needs]);
    if (this.#kinds.includes("version")) for (const node of nodes) this.#drawVersion(node);
    this.#lan = (sites[0] as SimulatedSite).lan;
    this.#lan.onConnection = (connection, protocol) => {
      if (protocol === "tardigrade-brokers") this.#brokerLinks = [...this.#liveLinks(), connection];
    };
  }

  start(): void {
    for (const kind of this.#kinds) this.#arm(kind);
  }

  heal(): void {
    for (const end of this.#ends) end();
    for (const { storage } of this.#targets.gateways.nodes) storage.disk.disarm();
  }

  #arm(kind: SiteFault): void {
    const { gateways, boards, faultEveryMs } = this.#run.options;
    const { needs, everyMs } = FAULTS[kind];
    const places = needs === "board" || needs === "line" ? Math.max(1, boards / 10) : gateways;
    const usualMs = (everyMs * (needs === "own brokers" ? 1 : this.#pace)) / places;
    const meanMs = faultEveryMs?.[kind] ?? faultEveryMs?.all ?? usualMs;
    this.#run.world.after(-Math.log(1 - this.#random.unit()) * meanMs, () => {
      if (this.#run.isHealed) return;
      this.#arm(kind);
      if (this.#targets.operator.isRestoring) return;
      this.count += 1;
      return this.#inject(kind);
    });
  }

  #inject(kind: SiteFault): unknown {
    const { gateways, operator, boards, meters } = this.#targets;
    const { nodes, paths } = gateways;
    const { unit, chance, below } = this.#random;
    const { needs } = FAULTS[kind];
    const node = this.#pick(nodes) as SimulatedNode;
    const board = this.#pick(boards.filter(({ line }) => needs !== "line" || line)) as SiteBoard;
    const { disk } = node.storage;
    // A long fault outlasts a lease, because that is when a node must go on without the others.
    const ms = needs === "own brokers" ? 5_000 + unit() * 40_000 : 200 + unit() * 6_000;
    const note = (detail: string): void => this.#run.note(`${kind}: ${detail}`);
    const disturb = (path: LossyPath, changes: Partial<typeof CLEAN_PATH>): void => {
      note(`for ${Math.round(ms)} ms`);
      for (const key of Object.keys(changes) as (keyof typeof CLEAN_PATH)[])
        this.#change(path, { [key]: changes[key] }, ms, { [key]: CLEAN_PATH[key] });
    };
    if (needs === "node") note(node.name);
    if (needs === "board" || needs === "line") note(board.id);
    const faults: Record<SiteFault, () => unknown> = {
      loss: () => disturb(paths.mqtt, { dropProbability: 0.02 + unit() * 0.3 }),
      duplication: () => disturb(paths.mqtt, { duplicateProbability: 0.05 + unit() * 0.3 }),
      delay: () => disturb(paths.mqtt, { latencyMs: 20 + unit() * 800 }),
      "cut-link": () => this.#cutOff(board, unit() * 20_000),
      "board-reset": () => board.reset(),
      "board-power-cut": () => board.powerCut(unit() * 5_000),
      "clock-jump": () => node.process.clock.jumpWall((unit() - 0.5) * 7_200_000),
      kill: () => gateways.crash(node),
      "power-cut": () => gateways.crash(node, { hasPower: false }),
      "crash-in-disk-operation": () => disk.crashAfter(1 + below(20), chance(0.7) ? "power" : "kill"),
      "slow-disk": () => this.#change(disk, { syncMs: unit() * 200 }, ms, { syncMs: gateways.syncMs }),
      "full-disk": () =>
        this.#change(disk, { capacityBytes: disk.usedBytes }, ms, {
          capacityBytes: Number.POSITIVE_INFINITY,
        }),
      "failed-sync": () => disk.failSyncs(1),
      noise: () => {
        const noise = { lost: unit() * 0.01, corrupted: unit() * 0.01 };
        if (board.line) this.#change(board.line, { faults: noise }, ms, { faults: CLEAN });
      },
      unplug: () => this.#cutOff(board, unit() * 3_000),
      "cut-gateways": () => this.#cutBetween(node, this.#pick(nodes) as SimulatedNode),
      // Both sides then serve the first board, one after the other.
      "isolated-owner": () =>
        this.#isolate(kind, gateways.sites[0]?.ownerOf("board-1"), "both ways", 8_000 + unit() * 8_000),
      "lossy-gateways": () =>
        disturb(paths.copies, { dropProbability: unit() * 0.3, duplicateProbability: 0.1, jitterMs: 50 }),
      "lost-disk": () => operator.loseDisk(node, unit() * 4_000),
      version: async () => {
        const { process, running } = node;
        note(`${node.name} to ${this.#drawVersion(node)}`);
        if (running === undefined) return;
        await node.stop();
        if (node.process === process) gateways.crash(node);
      },
      partition: () =>
        this.#isolate(kind, node, chance(0.5) ? "both ways" : chance(0.5) ? "outgoing" : "incoming", ms),
      "stuck-connection": () => {
        const link = this.#pick(this.#liveLinks());
        note("between two brokers");
        if (link !== undefined) link.isStuck = true;
      },
      starvation: () => this.#starve(node, ms),
      "lasting-full-disk": () => {
        note(`${node.name}, ${Math.round(ms)} ms`);
        this.#endAfter(ms, node.fullDisk.begin());
      },
      roaming: () => {
        const meter = this.#pick(meters);
        note(meter?.id ?? "no device");
        meter?.cutOff(true);
        meter?.cutOff(false);
      },
      "remove-and-join": () => operator.removeAndJoin(node, ms / 3),
      restore: () =>
        operator.restore(node, (isCutOff) => {
          for (const device of [...boards, ...meters]) device.cutOff(isCutOff);
        }),
    };
    return faults[kind]();
  }

  #cutOff(board: SiteBoard, ms: number): void {
    board.cutOff(true);
    this.#endAfter(ms, () => board.cutOff(false));
  }

  #cutBetween(one: SimulatedNode, other: SimulatedNode): void {
    const isBoth = this.#random.chance(0.5);
    const isWay = (from: string, to: string): boolean => from === one.address && to === other.address;
    this.#run.note(`cut-gateways: ${one.number} ${isBoth ? "and" : "to"} ${other.number}`);
    this.#cuts.push(this.#lan.cut((from, to) => isWay(from, to) || (isBoth && isWay(to, from))));
    this.#endAfter(this.#random.unit() * 20_000, () => this.#healCuts());
  }

  #healCuts(): void {
    for (const heal of this.#cuts.splice(0)) heal();
  }

  /** Cuts a node off from the other nodes and the witness, but not from its devices. */
  #isolate(
    kind: SiteFault,
    node: SimulatedNode | undefined,
    way: "both ways" | "outgoing" | "incoming",
    ms: number,
  ): void {
    if (node === undefined || this.#isolations.has(kind)) return;
    const devices = new Set([...this.#targets.boards, ...this.#targets.meters].map(({ id }) => id));
    const isWay = (near: string, far: string): boolean => near === node.address && !devices.has(far);
    this.#run.note(`${kind}: ${node.name}, ${way}, ${Math.round(ms)} ms`);
    this.#isolations.add(kind);
    if (kind === "isolated-owner") this.#healCuts();
    const heal = this.#lan.cut(
      (from, to) => (way !== "incoming" && isWay(from, to)) || (way !== "outgoing" && isWay(to, from)),
    );
    this.#endAfter(ms, () => this.#isolations.delete(kind) && heal());
  }

  /** The process runs only for moments, between pauses of up to some seconds. */
  async #starve(node: SimulatedNode, ms: number): Promise<void> {
    const { world } = this.#run;
    const { unit } = this.#random;
    const pauseMsMax = 1_000 + unit() * 15_000;
    this.#run.note(`starvation: ${node.name}, ${Math.round(ms)} ms`);
    for (const untilMs = world.nowMs + ms; world.nowMs < untilMs && !this.#run.isHealed;) {
      const pauseMs = unit() * pauseMsMax;
      this.#endAfter(pauseMs, node.frozen.begin());
      await world.pass(pauseMs + 20 + unit() * 300);
    }
  }

  #change<T extends object>(target: T, changed: Partial<T>, ms: number, back: Partial<T>): void {
    Object.assign(target, changed);
    this.#endAfter(ms, () => Object.assign(target, back));
  }

  #endAfter(ms: number, undo: () => unknown): void {
    const end = (): unknown => this.#ends.delete(end) && undo();
    this.#ends.add(end);
    this.#run.world.after(ms, end);
  }

  #liveLinks(): TcpConnection[] {
    return this.#brokerLinks.filter(({ isClosed, isStuck }) => !isClosed && !isStuck);
  }

  #drawVersion(node: SimulatedNode): number {
    const version = OLDEST_VERSION + this.#random.below(LATER_VERSION - OLDEST_VERSION + 1);
    this.#targets.gateways.versions.set(node, version);
    return version;
  }

  #pick<T>(choices: readonly T[]): T | undefined {
    return choices[this.#random.below(choices.length)];
  }
}
