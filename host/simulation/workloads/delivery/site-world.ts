/**
 * The workload of `tardi world` on sites. Boards and meters send readings under faults and keep ledgers of
 * what was acknowledged. Then all faults are healed, and the nodes' logs are compared with these ledgers.
 *
 * ```
 *   |<- the site forms ->|<---- forMs: faults, readings ---->|<- heal, everything is sent ->|<- checks ->|
 * ```
 * ../guarantees.md lists the guarantees that are checked.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Dispose } from "../../../io/seams.ts";
import type { DeviceOptions } from "../../tools/site/device-types.ts";
import type { SimulatedNode } from "../../tools/site/node.ts";
import type { SimulatedSite } from "../../tools/site/site.ts";
import { World } from "../../tools/site/world.ts";
import { watchAvailability } from "./availability.ts";
import { BoardLedger } from "./board-ledger.ts";
import { EmulatedPico } from "./emulated-pico.ts";
import { type WatchedNodes, watchFullNodes } from "./full-node-watch.ts";
import { Gateways, hasRaised } from "./gateways.ts";
import { Operator } from "./operator.ts";
import { ShadowWriter } from "./shadow-writer.ts";
import { SimulatedBoard } from "./simulated-board.ts";
import { SimulatedMeter } from "./simulated-meter.ts";
import type { SiteBoard } from "./site-board.ts";
import {
  checkForwarded,
  checkGateway,
  checkMeters,
  checkSame,
  closeAndRead,
  type FinalState,
} from "./site-checks.ts";
import { SiteFaults } from "./site-faults.ts";
import type { Run, SiteWorldOptions, SiteWorldReport } from "./types.ts";

const DRAIN_MS = 180_000;
/** Everything has arrived when nothing has been lacking for this long. */
const QUIET_MS = 3_000;
const LOOK_MS = 100;

export async function runSiteWorld(options: SiteWorldOptions): Promise<SiteWorldReport> {
  const wired = (options.serial ?? 0) + (options.picos?.count ?? 0);
  if (wired > options.boards)
    throw new TardigradeError(
      "ARGUMENT",
      `${wired} serial boards and Picos are more than the site's ${options.boards} boards.`,
    );
  if (options.copies === true && options.gateways < 2)
    throw new TardigradeError("ARGUMENT", "Replication (copies) needs at least two gateways.");
  if (options.ownBrokers === true ? options.copies !== true : (options.meters ?? 0) > 0)
    throw new TardigradeError(
      "ARGUMENT",
      "Third-party devices (meters) need a broker on each gateway (ownBrokers), and that needs replication (copies).",
    );
  const world = new World({ seed: options.seed, heartbeats: "all" });
  try {
    return await new SiteWorld(world, options).run();
  } finally {
    await world.close();
  }
}

class SiteWorld implements Run {
  readonly world: World;
  readonly options: SiteWorldOptions;
  isHealed = false;
  readonly #gateways: Gateways;
  readonly #operator: Operator;
  readonly #boards: readonly SiteBoard[];
  readonly #meters: readonly SimulatedMeter[];
  readonly #shadows: ShadowWriter;
  #violation: SiteWorldReport["violation"];
  #digest = 0;

  constructor(world: World, options: SiteWorldOptions) {
    this.world = world;
    this.options = options;
    this.#gateways = new Gateways(this);
    this.#operator = new Operator(this, this.#gateways);
    this.#boards = Array.from({ length: options.boards }, (_, at) => this.#newBoard(at + 1));
    this.#meters = Array.from(
      { length: options.meters ?? 0 },
      (_, at) => new SimulatedMeter(this.#siteOf(at + 1), at + 1, this.#routeOf(at + 1)),
    );
    this.#shadows = new ShadowWriter({
      clock: world.clock,
      random: world.random.fork("shadows"),
      gateways: this.#gateways.nodes,
      boards: this.#boards,
      note: (what) => this.note(what),
    });
  }

  async run(): Promise<SiteWorldReport> {
    const gateways = this.#gateways;
    const operator = this.#operator;
    const faults = new SiteFaults(this, { gateways, operator, boards: this.#boards, meters: this.#meters });
    await this.#finish(operator.install(), "the site does not form");
    faults.start();
    for (const device of [...this.#boards, ...this.#meters]) device.start();
    if (this.options.copies) this.#shadows.start();
    const watches = this.options.ownBrokers ? this.#watch() : [];
    await this.#until(() => false, this.options.forMs);
    await this.#until(() => !operator.isRestoring, DRAIN_MS);
    for (const stop of watches) stop();
    if (this.#violation === undefined) await this.#heal(faults);
    const ends = this.#violation === undefined ? await this.#check() : [];
    const accounts = ends.flatMap(({ boards }) => boards.map(({ account }) => account));
    const messages = accounts.reduce((sum, account) => sum + account.messages, 0);
    const readings = accounts.reduce((sum, account) => sum + account.readingsOnce, 0);
    this.note(`${messages} messages, ${readings} readings`);
    return {
      seed: this.options.seed,
      ...(this.#violation && { violation: this.#violation }),
      virtualMs: this.#nowMs,
      faults: faults.count,
      crashes: gateways.crashes,
      shadowChanges: this.#shadows.changes,
      shadowConflicts: this.#shadows.conflicts,
      disksLost: gateways.disks.lostCount,
      meterReadings: this.#meters.reduce((sum, { acknowledged }) => sum + acknowledged.size, 0),
      removals: operator.removals,
      restores: operator.restores,
      forwarded: gateways.receiver.messages.size,
      forwardedAgain: [...gateways.receiver.messages.values()].filter((times) => times > 1).length,
      laterRecords: ends[0]?.records.filter(({ body }) => body.type === "unknown").length ?? 0,
      messages,
      readings,
      digest: (this.#digest >>> 0).toString(16),
    };
  }

  note(what: string): void {
    this.#digest = crc32(new TextEncoder().encode(`${this.#nowMs} ${what}`), this.#digest);
    this.options.onEvent?.(this.#nowMs, what);
  }

  violated(what: string | undefined): void {
    if (what === undefined || this.#violation !== undefined) return;
    this.#violation = { atMs: this.#nowMs, what };
    this.note(`VIOLATION ${what}`);
  }

  async settle(...[lacking, { forMs, withinMs }]: Parameters<Run["settle"]>): Promise<string | undefined> {
    let last = { what: "", atMs: this.#nowMs };
    const isQuiet = (): boolean => {
      const what = lacking();
      if (what !== undefined) last = { what, atMs: this.#nowMs };
      return this.#nowMs - last.atMs >= forMs;
    };
    return (await this.#until(isQuiet, withinMs)) ? undefined : last.what;
  }

  get #nowMs(): number {
    return Math.round(this.world.clock.monotonicMs());
  }

  #siteOf(device: number): SimulatedSite {
    const { sites } = this.#gateways;
    return sites[device % sites.length] as SimulatedSite;
  }

  /** Every third device can reach only one node. */
  #routeOf(device: number): DeviceOptions {
    const { nodes } = this.#siteOf(device);
    return device % 3 === 1 ? { nodes: [nodes[this.world.random.below(nodes.length)] as SimulatedNode] } : {};
  }

  #newBoard(number: number): SiteBoard {
    const { system, image, boards, serial = 0, picos, circuit, copies } = this.options;
    const { nodes, disks, paths } = this.#gateways;
    const id = `board-${number}`;
    const ledger = new BoardLedger(id, (message) => copies && this.violated(disks.judgeDurable(id, message)));
    const parts = { id, ledger, circuit, clock: this.world.clock, random: this.world.random.fork(id) };
    const virtualBoards = boards - (picos?.count ?? 0);
    const node = nodes[number % nodes.length] as SimulatedNode;
    const line = number > virtualBoards - serial ? this.#gateways.plug(node, id) : undefined;
    if (picos && line && number > virtualBoards)
      return new EmulatedPico({ ...parts, flash: picos.flash, line });
    const network = { site: this.#siteOf(number), route: this.#routeOf(number), path: paths.mqtt };
    return new SimulatedBoard({ ...parts, ...network, system, image, line });
  }

  #watch(): readonly Dispose[] {
    const { lan, nodes: all } = this.#siteOf(1);
    const named = (name: string): SimulatedNode => all.find((node) => node.name === name) as SimulatedNode;
    const canStore = (name: string): boolean =>
      named(name).isRunning &&
      named(name).storage.disk.capacityBytes === Number.POSITIVE_INFINITY &&
      named(name) !== this.#operator.leaving;
    const devices = [
      ...this.#boards.map(({ id, mqtt, ledger }) => ({ id, mqtt, progress: () => ledger.acknowledgedCount })),
      ...this.#meters.map(({ id, mqtt, acknowledged }) => ({ id, mqtt, progress: () => acknowledged.size })),
    ].map(({ id, mqtt, progress }) => ({
      id,
      progress: () => progress() + (mqtt?.disconnects ?? 0),
      ableNodes: () => mqtt?.reachable.filter(canStore) ?? [],
    }));
    const boards = this.#boards.flatMap(({ mqtt }) => mqtt ?? []);
    const nodes: WatchedNodes = {
      isFull: (node) => named(node).isRunning && hasRaised(named(node), "DISK_FULL"),
      canRelieve: (other, node) =>
        other !== node && canStore(other) && !lan.isCut(named(other).address, named(node).address),
    };
    return [
      watchAvailability(this.world.clock, devices, (what) => this.violated(what)),
      watchFullNodes(this.world.clock, { boards, nodes }, (what) => this.violated(what)),
    ];
  }

  async #heal(faults: SiteFaults): Promise<void> {
    this.isHealed = true;
    faults.heal();
    for (const source of [this.#shadows, ...this.#meters]) source.stop();
    this.note("healed");
    for (const node of this.#gateways.nodes) node.start();
    // Shadows come first, because a Pico that is stopped receives none.
    if (this.options.copies) await this.#progress(() => this.#shadows.unsettled());
    await this.#progress(
      () => this.#undelivered() ?? this.#gateways.unsettled() ?? this.#shadows.unsettled(),
    );
    for (const { id, failure } of this.#boards) if (failure !== undefined) this.violated(`${id}: ${failure}`);
  }

  #undelivered(): string | undefined {
    // A board that has no power now has its app stopped when it is back.
    for (const board of this.#boards) board.stopApp();
    const held = [...this.#boards, ...this.#meters].filter(({ isDrained }) => !isDrained).map(({ id }) => id);
    return held.length > 0 ? `${held.join(", ")} still held messages` : undefined;
  }

  async #progress(lacking: () => string | undefined): Promise<void> {
    const unfinished = (): string | undefined =>
      this.#operator.job && `${this.#operator.job} was not finished`;
    const what = await this.settle(() => unfinished() ?? lacking(), { forMs: QUIET_MS, withinMs: DRAIN_MS });
    if (what !== undefined) this.violated(`progress: ${what} ${DRAIN_MS} ms after all was healed`);
  }

  async #check(): Promise<readonly FinalState[]> {
    const { nodes, receiver } = this.#gateways;
    const { copies = false } = this.options;
    const reading = nodes.map((node) => {
      const boards = this.#boards.filter((_, at) => this.#siteOf(at + 1).nodes.includes(node));
      return closeAndRead(node, boards, this.#meters);
    });
    const ends = (await this.#finish(Promise.all(reading), "a gateway does not close")) ?? [];
    const checks = ends.map((one) => checkGateway(one, copies));
    if (copies)
      checks.push(
        checkSame(ends),
        checkMeters(ends, receiver),
        ...ends.map((one) => checkForwarded(one, receiver)),
      );
    for (const [first] of checks) this.violated(first);
    return ends;
  }

  async #until(condition: () => boolean, limitMs: number): Promise<boolean> {
    const untilMs = this.#nowMs + limitMs;
    while (this.#violation === undefined && this.#nowMs < untilMs) {
      if (condition()) return true;
      await this.world.pass(LOOK_MS);
    }
    return false;
  }

  /** Lets time pass until the work is done. It is a violation if that takes too long. */
  async #finish<T>(work: Promise<T>, otherwise: string): Promise<T | undefined> {
    let isDone = false;
    void Promise.allSettled([work]).then(() => {
      isDone = true;
    });
    if (await this.#until(() => isDone, DRAIN_MS)) return work;
    this.violated(`progress: ${otherwise}`);
    return undefined;
  }
}
