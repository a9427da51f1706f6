/** A simulated site with the few extra ways to fail that `tardi what-if` needs, and its simulation. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { GatewayOptions } from "../../../gateway/assembly/options.ts";
import type { ProxyHost, ProxySource } from "../../../gateway/devices/links/proxy-port.ts";
import type { Dispose } from "../../../io/seams.ts";
import {
  HEARTBEAT_SECONDS,
  type Notification,
  type RecurringWindow,
} from "../../../model/alerts/settings.ts";
import type { BoardOptions } from "../site/device-types.ts";
import type { Board } from "../site/devices/board.ts";
import type { SimulatedNode } from "../site/node.ts";
import { SiteSimulation } from "../site/simulation.ts";
import { SimulatedSite, type SimulatedSiteOptions } from "../site/site.ts";
import type { FleetServer } from "../site/types.ts";
import type { World } from "../site/world.ts";
import { StandIns } from "./stand-ins.ts";

/** A shorter gap, as during a failover, is within the grace time of any watchdog. */
const HEARTBEAT_GRACE_MS = 120_000;
const nothing = (): void => undefined;

export class TrialSite extends SimulatedSite {
  readonly standIns: StandIns;
  /** The third-party devices' metrics that no longer arrive, each as "DEVICE METRIC". */
  readonly mutedMetrics = new Set<string>();
  /** The analog inputs that each board has read, and whether each reads 0 now. */
  readonly analogInputs = new Map<string, Map<number, boolean>>();
  readonly downReceivers = new Set<string>();
  /** A trial sets these. With the settings' own times, it would be judged by the hour at which its turn has come. */
  maintenance: readonly RecurringWindow[] = [];

  constructor(world: World, options: SimulatedSiteOptions) {
    super(world, { ...options, adjust: (given, node) => this.#adjust(given, node) });
    this.standIns = new StandIns(this);
  }

  override addBoard<Wired>(id: string, app: string | URL, options: BoardOptions<Wired> = {}) {
    const { analog } = options;
    const inputs = new Map<number, boolean>();
    const read = (channel: number): number => {
      if (!inputs.has(channel)) inputs.set(channel, false);
      return inputs.get(channel) ? 0 : (analog?.(channel) ?? 0);
    };
    this.analogInputs.set(id, inputs);
    return super.addBoard(id, app, analog ? { ...options, analog: read } : options) as Promise<Board<Wired>>;
  }

  /** Returns when a call of the heartbeat was due that has not come, if the heartbeat has stopped. */
  heartbeatMissedMs(): number | undefined {
    const dueMs =
      Number(this.lastHeartbeatMs) + 1000 * (this.config.heartbeat?.everySeconds ?? HEARTBEAT_SECONDS);
    return this.world.nowMs > dueMs + HEARTBEAT_GRACE_MS ? dueMs : undefined;
  }

  /** Only one thing may fail at a time. */
  override injectRandomly(): Dispose {
    return nothing;
  }

  override notify(receiver: string, notification: Notification): void {
    if (this.downReceivers.has(receiver)) throw new Error("The receiver cannot be reached.");
    super.notify(receiver, notification);
  }

  #adjust(options: GatewayOptions, node: SimulatedNode): GatewayOptions {
    const { sources = [], alerts } = options;
    const settings = () => ({ ...alerts?.settings?.(), maintenance: this.maintenance });
    const own = this.standIns.sourceAt(node);
    return {
      ...options,
      alerts: { ...alerts, settings },
      sources: [...sources, own].map((source) => this.#tap(source, source === own)),
    };
  }

  /** Lets mutedMetrics hold back readings between a source and the gateway. */
  #tap(source: ProxySource, isOfStandIns: boolean): ProxySource {
    const tapped = (host: ProxyHost): ProxyHost => ({
      ...host,
      device: (id, ...rest) => {
        const port = host.device(id, ...rest);
        const reading = port.reading.bind(port);
        port.reading = (metric, ...args) =>
          this.mutedMetrics.has(`${id} ${metric}`) || reading(metric, ...args);
        return port;
      },
    });
    return {
      listen: (host) => source.listen?.(tapped(host)),
      open: (host) => source.open(tapped(host)),
      ask: (id, states) => {
        // A family would never hear a stand-in's answer, and so it asks only those that would not answer.
        if (isOfStandIns || !this.standIns.all.get(id)?.isConnected) source.ask?.(id, states);
      },
      close: () => source.close(),
    };
  }
}

/** It runs a user's simulation, without the parts that would disturb a trial or reach a real database. */
export class TrialSimulation extends SiteSimulation {
  declare readonly sites: TrialSite[];
  /** Returns the settings that replace those of a site's file. */
  overridesOf: (file: string) => SimulatedSiteOptions["set"] = () => ({});

  /** The user's checks are meant to hold while nothing fails. */
  override always(): Dispose {
    return nothing;
  }

  override async addFleetServer(): Promise<FleetServer> {
    const refuse = () => Promise.reject(new TardigradeError("ARGUMENT", "what-if runs no fleet server."));
    return { onNotification: nothing, report: refuse, query: refuse, restart: refuse };
  }

  protected override newSite(options: SimulatedSiteOptions): TrialSite {
    const set = { ...this.overridesOf(options.file?.source ?? ""), ...options.set };
    return new TrialSite(this, { ...options, set });
  }
}
