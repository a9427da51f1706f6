/**
 * One gateway of a simulated site. Alone it has its embedded broker: both die together, the disk stays. Where
 * it shares its site (shared-site.ts), the broker lives on.
 */
import { type Gateway, openGateway } from "../../gateway/gateway.ts";
import { decodeRecord, type LogRecord } from "../../gateway/ingest/record.ts";
import type { Broker } from "../../io/seams.ts";
import { memoryState } from "../../store/memory-state.ts";
import { openSegmentLog } from "../../store/segment-log.ts";
import { SimulatedBroker, type SimulatedBrokerOptions } from "../broker.ts";
import type { SimulatedClock } from "../clock.ts";
import { SimulatedCrash, SimulatedDisk } from "../disk.ts";
import type { SeededRandom } from "../random.ts";
import { SkewedClock } from "../skewed-clock.ts";
import { nameOf, type SharedSite } from "./shared-site.ts";

const SEGMENT_BYTES = 64 * 1024;
const READ_BYTES = 1024 * 1024;
const nothing = (): void => undefined;
const LOGGER = { debug: nothing, info: nothing, warn: nothing, error: nothing };
const METER = { count: nothing, gauge: nothing, duration: nothing };

/** What messages go through at a gateway's broker. */
export interface BrokerConditions {
  loss: number;
  duplication: number;
  latencyMs: number;
}

export interface SimulatedGatewayOptions {
  readonly site: string;
  /** From 1. */
  readonly number: number;
  readonly shared?: SharedSite;
  readonly clock: SimulatedClock;
  readonly random: SeededRandom;
  readonly conditions: BrokerConditions;
  readonly clockRate: number;
  readonly syncMs: number;
  /** It came up: devices may connect. */
  readonly onUp: () => void;
  /** The process ended by itself. */
  readonly onEnd: (error: Error) => void;
}

/**
 * kill: of the process. power: of the box, and what was not synced is gone. disk: the box comes back with an
 * empty one.
 */
export type Death = "kill" | "power" | "disk";

export class SimulatedGateway {
  readonly site: string;
  readonly name: string;
  disk: SimulatedDisk;
  readonly #options: SimulatedGatewayOptions;
  readonly #brokerOptions: SimulatedBrokerOptions;
  #clock: SkewedClock;
  #broker: SimulatedBroker | undefined;
  #connection: Broker | undefined;
  #gateway: Gateway | undefined;
  #isStarting = false;
  life = 0;

  constructor(options: SimulatedGatewayOptions) {
    const { site, number, clock, random, conditions, shared } = options;
    this.site = site;
    this.name = shared === undefined ? site : nameOf(number);
    this.#options = options;
    this.#clock = new SkewedClock(clock, options.clockRate);
    this.disk = this.#newDisk();
    this.#brokerOptions = brokerUnder(conditions, { clock, random: random.fork("broker") });
  }

  #newDisk(): SimulatedDisk {
    const { clock, random, syncMs } = this.#options;
    const disk = new SimulatedDisk({ random: random.fork(`disk${this.life || ""}`), clock });
    disk.syncMs = syncMs;
    disk.onCrash = () => {
      if (disk === this.disk)
        this.#options.onEnd(new SimulatedCrash("It died in the middle of an operation."));
    };
    return disk;
  }

  /** Undefined while the gateway is down, or on its way up. */
  get broker(): SimulatedBroker | undefined {
    const { shared } = this.#options;
    if (shared !== undefined) return shared.broker;
    return this.#gateway === undefined ? undefined : this.#broker;
  }
  get isUp(): boolean {
    return this.#gateway !== undefined;
  }

  async start(): Promise<void> {
    if (this.isUp || this.#isStarting) return;
    this.life += 1;
    const { life } = this;
    const { site, number, random, clock, clockRate, shared } = this.#options;
    this.#isStarting = true;
    this.#clock = new SkewedClock(clock, clockRate);
    if (shared === undefined) this.#broker = new SimulatedBroker(this.#brokerOptions);
    const broker = this.#broker ?? (shared as SharedSite).broker.connect({ clientId: this.name });
    this.#connection = broker;
    try {
      const gateway = await openGateway({
        ...{ site, broker, clock: this.#clock, logger: LOGGER, meter: METER },
        ...shared?.partsOf(number, () => life === this.life),
        disk: this.disk.mount(),
        random: random.fork(`life ${life}`),
        // Empty after each start: all of it is in the log.
        state: memoryState(),
        log: { segmentBytes: SEGMENT_BYTES },
        onFatal: (error) => {
          if (life === this.life) this.#options.onEnd(error);
        },
      });
      if (life !== this.life) return;
      this.#isStarting = false;
      this.#gateway = gateway;
      shared?.began(number);
      this.#options.onUp();
    } catch (error) {
      if (life === this.life) this.#options.onEnd(error as Error);
    }
  }

  crash(kind: Death): void {
    this.life += 1;
    this.#isStarting = false;
    const connection = this.#connection;
    this.#gateway = undefined;
    this.#broker = undefined;
    this.#connection = undefined;
    this.#clock.end();
    this.#options.shared?.died(this.#options.number);
    if (kind === "kill") this.disk.kill();
    else this.disk.powerCut();
    if (kind === "disk") this.disk = this.#newDisk();
    void connection?.close();
  }

  /** The others have all that it was told, and it has what they have: its disk may die. */
  get isCopied(): boolean {
    const gateway = this.#gateway;
    const { copies = [] } = gateway?.info().shared ?? {};
    const isAlone = gateway
      ?.alerts()
      .some(({ code, clearedMs }) => code === "ONE_COPY" && clearedMs === undefined);
    return (
      copies.length > 0 &&
      isAlone === false &&
      copies.every(({ isHeard, behindBytes }) => isHeard && behindBytes === 0)
    );
  }

  /** Resolves when it has made state of all that is on its disk. */
  async settled(): Promise<void> {
    await this.#gateway?.settled();
  }

  /** What it has of a device, each counted once. */
  countsOf(device: string): { readonly readings: number; readonly messages: number } {
    return this.#gateway?.device(device)?.counts ?? { readings: 0, messages: 0 };
  }

  jumpWall(ms: number): void {
    this.#clock.jumpWall(ms);
  }

  /** All that the log holds, after an orderly end. */
  async records(): Promise<LogRecord[]> {
    const gateway = this.#gateway;
    this.#gateway = undefined;
    await gateway?.close();
    const { clock } = this.#options;
    const log = await openSegmentLog({
      disk: this.disk.mount(),
      folder: "log",
      clock,
      segmentBytes: SEGMENT_BYTES,
    });
    const records: LogRecord[] = [];
    for (let next = log.start; next < log.syncedEnd; ) {
      const page = await log.read(next, READ_BYTES);
      if (page.records.length === 0) break;
      for (const { payload } of page.records) records.push(decodeRecord(payload));
      next = page.next;
    }
    await log.close();
    return records;
  }
}

/** A broker whose messages go through conditions that change. */
export function brokerUnder(
  conditions: BrokerConditions,
  parts: Pick<SimulatedBrokerOptions, "clock" | "random">,
): SimulatedBrokerOptions {
  return {
    ...parts,
    get latencyMs() {
      return conditions.latencyMs;
    },
    get dropProbability() {
      return conditions.loss;
    },
    get duplicateProbability() {
      return conditions.duplication;
    },
  };
}
