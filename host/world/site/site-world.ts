/**
 * A site in one process and in virtual time: gateways, each alone with its broker, its disk and its boards,
 * or all at one broker with copies of each other's logs; boards that run the shipped firmware and an app. One
 * number replays it all.
 *
 * ```
 *   |<------------- forMs: faults, readings ------------->|<- heal, everything is sent ->|<- checks ->|
 * ```
 * Checked: no gateway ends but for what its disk does to it; once all is healed every board gets rid of what
 * it holds; and then each message that a board ever numbered stands in its gateway's log once, as it was
 * sent, or the log says that it is missing. With copies that holds for each gateway, whatever disk was lost:
 * "durable" means two disks, all hold the same, each counts a reading once, and it was forwarded once.
 * With brokers of their own the site has third-party devices too, whose ledgers know every PUBACK, and each
 * device that can reach a running node must be served (availability.ts). Boards must leave a node whose disk
 * is full (full-node-watch.ts).
 */

import type { Circuit } from "../../../boards/parts/circuit.ts";
import type { BoardImage } from "../../../boards/simulators/virtual/board.ts";
import { crc32 } from "../../../protocols/crc.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { SimulatedClock } from "../clock.ts";
import { SimulatedCrash } from "../disk.ts";
import type { FaultRates } from "../fault-rates.ts";
import { seededRandom } from "../random.ts";
import { watchAvailability } from "./availability.ts";
import { BoardLedger } from "./board-ledger.ts";
import { DeliveryRecord } from "./delivery-record.ts";
import { EmulatedPico } from "./emulated-pico.ts";
import { type WatchedNodes, watchFullNodes } from "./full-node-watch.ts";
import { NodeFaults } from "./node-faults.ts";
import { ShadowWriter } from "./shadow-writer.ts";
import { SharedSite } from "./shared-site.ts";
import { SimulatedBoard } from "./simulated-board.ts";
import { type BrokerConditions, brokerUnder, type Death, SimulatedGateway } from "./simulated-gateway.ts";
import { SimulatedMeter } from "./simulated-meter.ts";
import type { SiteBoard } from "./site-board.ts";
import { checkForwarded, checkGateway, checkMeters, checkSame, type FinalState } from "./site-checks.ts";
import { GOOD_CONDITIONS, type SiteFault, SiteFaults } from "./site-faults.ts";

/** One seed in so many forwards in batches. */
const BATCHES_EVERY = 3;

export interface SiteWorldOptions {
  readonly seed: number;
  /** Virtual time with faults. */
  readonly forMs: number;
  readonly gateways: number;
  /** Dealt out among the gateways. */
  readonly boards: number;
  /** So many of them hang at serial ports. */
  readonly serial?: number;
  /** So many others of them are emulated Picos with this flash image, at serial ports too. */
  readonly picos?: { readonly count: number; readonly flash: Uint8Array };
  /** The gateways share the boards, and copy each other's logs. */
  readonly copies?: boolean;
  /** With `copies`: each gateway has the real embedded broker, linked with the others. */
  readonly ownBrokers?: boolean;
  /** With `ownBrokers`: so many third-party MQTT devices. Every third device reaches only one gateway. */
  readonly meters?: number;
  readonly faults: readonly SiteFault[];
  readonly faultEveryMs?: FaultRates<SiteFault>;
  /** The firmware, and the app that all boards run. */
  readonly system: WebAssembly.Module;
  readonly image: BoardImage;
  /** New parts for each board. */
  readonly circuit?: () => Circuit;
  readonly onEvent?: (atMs: number, what: string) => void;
}

export interface SiteWorldReport {
  readonly seed: number;
  /** Absent when nothing was violated. */
  readonly violation?: { readonly atMs: number; readonly what: string };
  readonly virtualMs: number;
  readonly faults: number;
  /** Crashes of gateways. */
  readonly crashes: number;
  /** Stored at the end, once each. */
  readonly messages: number;
  readonly readings: number;
  readonly disksLost: number;
  /** Readings of third-party devices that were acknowledged. */
  readonly meterReadings: number;
  /** Nodes that were removed and replaced, and restores of the whole site. */
  readonly removals: number;
  readonly restores: number;
  /** Messages that the site's forwarder delivered. */
  readonly forwarded: number;
  /** Delivered twice, after a forwarder that said ONE_COPY. */
  readonly forwardedAgain: number;
  /** Records of a later version in each log. */
  readonly laterRecords: number;
  /** Acknowledged changes of desired shadows, and the conflicts that were shown. */
  readonly shadowChanges: number;
  readonly shadowConflicts: number;
  readonly digest: string;
}

const RESTART_MS = 4_000;
const DRAIN_MS = 180_000;
/** All has arrived when it has looked so for this long. */
const QUIET_MS = 3_000;
const LOOK_MS = 100;
const CLOCK_DRIFT = 0.01;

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
  return new SiteWorld(options).run();
}

class SiteWorld {
  readonly #options: SiteWorldOptions;
  readonly #clock = new SimulatedClock({ isPure: true });
  readonly #random;
  readonly #conditions: BrokerConditions = { ...GOOD_CONDITIONS };
  readonly #gateways: SimulatedGateway[] = [];
  readonly #boards: SiteBoard[] = [];
  readonly #meters: SimulatedMeter[] = [];
  readonly #shared: SharedSite | undefined;
  readonly #nodeFaults: NodeFaults | undefined;
  readonly #homes = new Map<SimulatedGateway, SiteBoard[]>();
  readonly #faults: SiteFaults;
  readonly #shadows: ShadowWriter;
  #violation: { readonly atMs: number; readonly what: string } | undefined;
  #crashes = 0;
  #digest = 0;

  constructor(options: SiteWorldOptions) {
    this.#options = options;
    this.#random = seededRandom(options.seed);
    const [clock, random] = [this.#clock, this.#random];
    const syncMs = random.unit() * 20;
    const atBroker = options.boards - (options.serial ?? 0) - (options.picos?.count ?? 0);
    const names = Array.from({ length: atBroker }, (_, index) => `board-${index + 1}`);
    for (let number = 1; number <= (options.meters ?? 0); number += 1) names.push(`meter-${number}`);
    if (options.copies === true)
      this.#shared = new SharedSite({
        ...{ clock, random: random.fork("site"), gateways: options.gateways, boards: names },
        broker: brokerUnder(this.#conditions, { clock, random: random.fork("broker") }),
        forwardsBatches: options.seed % BATCHES_EVERY === BATCHES_EVERY - 1,
        hasOwnBrokers: options.ownBrokers === true,
      });
    for (let number = 1; number <= options.gateways; number += 1) {
      const own = random.fork(`gateway ${number}`);
      const gateway: SimulatedGateway = new SimulatedGateway({
        ...{
          site: this.#shared === undefined ? `site-${number}` : "site",
          number,
          clock,
          random: own,
          conditions: this.#conditions,
          syncMs,
        },
        ...(this.#shared === undefined ? {} : { shared: this.#shared }),
        clockRate: 1 + (own.unit() - 0.5) * 2 * CLOCK_DRIFT,
        onUp: () => {
          for (const board of this.#homes.get(gateway) ?? []) board.connect?.();
        },
        onEnd: (error) => this.#ended(gateway, error),
      });
      this.#gateways.push(gateway);
      this.#homes.set(gateway, []);
    }
    for (let number = 1; number <= options.boards; number += 1) {
      const gateway = this.#gateways[number % this.#gateways.length] as SimulatedGateway;
      const board = this.#newBoard(number, gateway, number > atBroker);
      this.#boards.push(board);
      this.#homes.get(gateway)?.push(board);
    }
    const site = this.#shared;
    if (site?.linked !== undefined) {
      for (let number = 1; number <= (options.meters ?? 0); number += 1) {
        const parts = { clock, random: random.fork(`meter ${number}`), brokers: site.linked };
        this.#meters.push(new SimulatedMeter(number, { ...parts, nodes: this.#reachedBy(number) }));
      }
      this.#nodeFaults = this.#newNodeFaults(site);
    }
    this.#shadows = new ShadowWriter({
      ...{ clock, random: random.fork("shadows"), gateways: this.#gateways, boards: this.#boards },
      note: (what) => this.#note(what),
    });
    this.#faults = new SiteFaults(
      {
        ...{ clock, random: random.fork("faults"), conditions: this.#conditions, syncMs },
        ...{ gateways: this.#gateways, boards: this.#boards, network: this.#shared?.network },
        everyMs: options.faultEveryMs,
        nodes: this.#nodeFaults,
        crash: (gateway, kind) => this.#crash(gateway, kind),
        note: (fault, detail) => this.#note(`${fault}: ${detail}`),
      },
      options.faults,
    );
  }

  #reachedBy(device: number): readonly number[] {
    const all = this.#gateways.map(({ number }) => number);
    return device % 3 === 1 ? [all[this.#random.below(all.length)] as number] : all;
  }

  #newNodeFaults(site: SharedSite): NodeFaults {
    return new NodeFaults({
      site,
      clock: this.#clock,
      random: this.#random.fork("node faults"),
      gateways: this.#gateways,
      meters: this.#meters,
      crash: (gateway, kind, downMs) => this.#crash(gateway, kind, downMs),
      cutDevices: (isCutOff) => {
        for (const board of this.#boards) board.cutOff(isCutOff);
        for (const { mqtt } of this.#meters) mqtt[isCutOff ? "disconnect" : "connect"]();
      },
      isCalm: () => this.#unsettled() === undefined,
      note: (fault, detail) => this.#note(`${fault}: ${detail}`),
    });
  }

  #watchAvailability(): () => void {
    const devices = [
      ...this.#boards.map(({ id, mqtt, ledger }) => ({ id, mqtt, progress: () => ledger.acknowledgedCount })),
      ...this.#meters.map(({ id, mqtt, acknowledged }) => ({ id, mqtt, progress: () => acknowledged.size })),
    ].map(({ id, mqtt, progress }) => ({
      id,
      progress: () => progress() + (mqtt?.disconnects ?? 0),
      ableNodes: () => mqtt?.nodes.filter((number) => this.#gateways[number - 1]?.canStore) ?? [],
    }));
    return watchAvailability(this.#clock, devices, (what) => this.#violated(what));
  }

  #watchFullNodes(): () => void {
    const boards = new Map(this.#boards.flatMap(({ id, mqtt }) => (mqtt ? [[id, mqtt] as const] : [])));
    const isCut = (from: number, to: number): boolean => this.#shared?.network.isCut(from, to) === true;
    const nodes: WatchedNodes = {
      isFull: (node) => this.#gateways[node - 1]?.isFull === true,
      canRelieve: (other, node) =>
        other !== node &&
        this.#gateways[other - 1]?.canStore === true &&
        !isCut(other, node) &&
        !isCut(node, other),
    };
    return watchFullNodes(this.#clock, { boards, nodes }, (what) => this.#violated(what));
  }

  #newBoard(number: number, gateway: SimulatedGateway, isWired: boolean): SiteBoard {
    const { system, image, boards, picos, circuit } = this.#options;
    const id = `board-${number}`;
    const ledger = new BoardLedger(id, (message) =>
      this.#violated(this.#shared?.disks.judgeDurable(id, message)),
    );
    const parts = { id, ledger, circuit, clock: this.#clock, random: this.#random.fork(`board ${number}`) };
    if (picos !== undefined && number > boards - picos.count)
      return new EmulatedPico({ ...parts, flash: picos.flash, line: gateway.plug(id) });
    return new SimulatedBoard({
      ...parts,
      system,
      image,
      gateway,
      line: isWired ? gateway.plug(id) : undefined,
      route: this.#shared?.linked && { brokers: this.#shared.linked, nodes: this.#reachedBy(number) },
    });
  }

  async run(): Promise<SiteWorldReport> {
    this.#faults.start();
    for (const gateway of this.#gateways) void gateway.start();
    for (const board of this.#boards) board.start();
    if (this.#shared !== undefined) this.#shadows.start();
    for (const meter of this.#meters) meter.start();
    const watches = [this.#watchAvailability(), this.#watchFullNodes()];
    await this.#until(() => false, this.#options.forMs);
    await this.#until(() => this.#nodeFaults?.isRestoring !== true, DRAIN_MS);
    for (const stop of watches) stop();
    if (this.#violation === undefined) await this.#heal();
    const ends = this.#violation === undefined ? await this.#check() : [];
    const accounts = ends.flatMap(({ boards }) => boards.map(({ account }) => account));
    const messages = accounts.reduce((sum, account) => sum + account.messages, 0);
    const readings = accounts.reduce((sum, account) => sum + account.readingsOnce, 0);
    this.#note(`${messages} messages, ${readings} readings`);
    return {
      seed: this.#options.seed,
      ...(this.#violation === undefined ? {} : { violation: this.#violation }),
      virtualMs: Math.round(this.#clock.monotonicMs()),
      faults: this.#faults.count,
      crashes: this.#crashes,
      shadowChanges: this.#shadows.changes,
      shadowConflicts: this.#shadows.conflicts,
      disksLost: this.#shared?.disks.lostCount ?? 0,
      meterReadings: this.#meters.reduce((sum, { acknowledged }) => sum + acknowledged.size, 0),
      removals: this.#nodeFaults?.removals ?? 0,
      restores: this.#nodeFaults?.restores ?? 0,
      forwarded: this.#shared?.receiver.messages.size ?? 0,
      forwardedAgain: [...(this.#shared?.receiver.messages.values() ?? [])].filter((times) => times > 1)
        .length,
      laterRecords: ends[0]?.records.filter(({ body }) => body.type === "unknown").length ?? 0,
      ...{ messages, readings, digest: (this.#digest >>> 0).toString(16) },
    };
  }

  /** Closes the gateways, and reads their logs. */
  async #check(): Promise<readonly FinalState[]> {
    const shared = this.#shared;
    const end = async (gateway: SimulatedGateway): Promise<FinalState> => {
      const own = shared === undefined ? (this.#homes.get(gateway) ?? []) : this.#boards;
      await gateway.settled();
      const counts = own.map((board) => ({ board, ...gateway.countsOf(board.id) }));
      const meters = this.#meters.map((meter) => ({ meter, points: gateway.readingsOf(meter.id) }));
      const records = await gateway.records();
      const boards = counts.map((one) => ({ ...one, account: new DeliveryRecord(records, one.board.id) }));
      return { name: gateway.name, records, boards, meters };
    };
    const ends = (await this.#settled(Promise.all(this.#gateways.map(end)))) ?? [];
    const checks = ends.map((one) => checkGateway(one, shared !== undefined));
    if (shared !== undefined)
      checks.push(
        checkSame(ends),
        checkMeters(ends, shared.receiver),
        ...ends.map((one) => checkForwarded(one, shared.receiver)),
      );
    for (const [first] of checks) this.#violated(first);
    return ends;
  }

  async #until(condition: () => boolean, limitMs: number): Promise<boolean> {
    const untilMs = this.#clock.monotonicMs() + limitMs;
    while (this.#violation === undefined && this.#clock.monotonicMs() < untilMs) {
      if (condition()) return true;
      await this.#clock.advance(LOOK_MS);
    }
    return false;
  }

  /** Time goes on until nothing has been lacking for QUIET_MS. */
  async #progress(lacking: () => string | undefined): Promise<void> {
    let last = { what: "", atMs: this.#clock.monotonicMs() };
    const isQuiet = (): boolean => {
      const [what, atMs] = [lacking(), this.#clock.monotonicMs()];
      if (what !== undefined) last = { what, atMs };
      return atMs - last.atMs >= QUIET_MS;
    };
    if (!(await this.#until(isQuiet, DRAIN_MS)))
      this.#violated(`progress: ${last.what} ${DRAIN_MS} ms after all was healed`);
  }

  /** Time goes on until the promise is settled. */
  async #settled<T>(promise: Promise<T>): Promise<T | undefined> {
    let isDone = false;
    const mark = (): void => {
      isDone = true;
    };
    promise.then(mark, mark);
    if (await this.#until(() => isDone, DRAIN_MS)) return promise;
    this.#violated("progress: a gateway does not close");
    return undefined;
  }

  #note(what: string): void {
    const atMs = Math.round(this.#clock.monotonicMs());
    this.#digest = crc32(new TextEncoder().encode(`${atMs} ${what}`), this.#digest);
    this.#options.onEvent?.(atMs, what);
  }

  #violated(what: string | undefined): void {
    if (what === undefined || this.#violation !== undefined) return;
    this.#violation = { atMs: Math.round(this.#clock.monotonicMs()), what };
    this.#note(`VIOLATION ${what}`);
  }

  #crash(gateway: SimulatedGateway, kind: Death, downMs?: number): void {
    this.#crashes += 1;
    gateway.crash(kind);
    // Their broker went with it.
    if (this.#shared === undefined) for (const board of this.#homes.get(gateway) ?? []) board.disconnect?.();
    const { life } = gateway;
    this.#clock.alarm(downMs ?? 50 + this.#random.unit() * RESTART_MS, () => {
      if (gateway.life === life) void gateway.start();
    });
  }

  /** Starts a process that ended again, as a supervisor does. */
  #ended(gateway: SimulatedGateway, error: Error): void {
    const { code } = error as { readonly code?: string };
    if (!(error instanceof SimulatedCrash) && !/^DISK_/.test(code ?? ""))
      this.#violated(`${gateway.name} ended: ${error.message}`);
    this.#note(`${gateway.name} ends: ${code ?? "crash"}`);
    this.#crash(gateway, "kill");
  }

  async #heal(): Promise<void> {
    this.#faults.heal();
    this.#shadows.stop();
    for (const meter of this.#meters) meter.stop();
    this.#note("healed");
    for (const gateway of this.#gateways) gateway.isQuiet = true;
    for (const gateway of this.#gateways) if (!gateway.isUp) void gateway.start();
    // Shadows first: a Pico that is stopped takes none.
    if (this.#shared !== undefined) await this.#progress(() => this.#shadows.unsettled());
    await this.#progress(() => this.#undelivered() ?? this.#shadows.unsettled());
    for (const { id, failure } of this.#boards)
      if (failure !== undefined) this.#violated(`${id}: ${failure}`);
  }

  #undelivered(): string | undefined {
    // A board whose power is off just now has its app stopped when it is back.
    for (const board of this.#boards) board.stopApp();
    const held = [...this.#boards, ...this.#meters].filter(({ isDrained }) => !isDrained).map(({ id }) => id);
    if (held.length > 0) return `${held.join(", ")} still held messages`;
    return this.#nodeFaults?.isBusy === true ? "a node was being removed" : this.#unsettled();
  }

  #unsettled(): string | undefined {
    if (!this.#gateways.every(({ isUp }) => isUp)) return "a gateway was down";
    if (this.#shared === undefined) return undefined;
    if (!this.#shared.disks.isLevel || !this.#gateways.every(({ isCopied }) => isCopied))
      return "the gateways were not in sync";
    const isForwarded = this.#gateways.some(({ host }) => host?.queries.info().forwarder?.backlogBytes === 0);
    return isForwarded ? undefined : "the forwarder was behind";
  }
}
