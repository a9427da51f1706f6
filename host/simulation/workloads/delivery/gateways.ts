/** Sets up and crashes the nodes of a run. They form one site, or each is a site of its own. */

import { openCheckedCore } from "../../../core/checked-core.ts";
import { createBackoff } from "../../../core/policy/backoff.ts";
import type { GatewayOptions } from "../../../gateway/assembly/options.ts";
import type { CopiesOptions } from "../../../gateway/data/copies/copies.ts";
import { NEWEST_VERSION } from "../../../gateway/data/copies/versions.ts";
import type { SerialBinding } from "../../../gateway/devices/links/device-links.ts";
import { REOPEN } from "../../../gateway/devices/links/serial-link.ts";
import type { Dispose } from "../../../io/seams.ts";
import { codeOf } from "../../../model/ports.ts";
import { SimulatedBroker } from "../../machine/broker.ts";
import { SimulatedCrash } from "../../machine/disk.ts";
import type { SeededRandom } from "../../machine/random.ts";
import type { SimulatedLine } from "../../machine/serial.ts";
import type { SimulatedNode } from "../../tools/site/node.ts";
import { SimulatedSite, type SimulatedSiteOptions } from "../../tools/site/site.ts";
import { DiskWatch } from "./disk-watch.ts";
import { LATER_VERSION, laterRecords } from "./later-version.ts";
import { LossyPath } from "./lossy-path.ts";
import { METER_RULE } from "./simulated-meter.ts";
import { SiteReceiver } from "./site-receiver.ts";
import type { Run } from "./types.ts";

/** Segments are small and checkpoints frequent, so that faults hit them. */
export const SEGMENT_BYTES = 64 * 1024;
const CHECKPOINT_SECONDS = 3;
/** One seed in this many forwards in batches. */
const BATCHES_EVERY = 3;
const BATCH = { bytes: 4096, waitMs: 300 };
const RESTART_MS = 4_000;
const CLOCK_DRIFT = 0.01;
/** The share of crashes after which the state must be rebuilt from the log. */
const REBUILT = 0.25;

export class Gateways {
  readonly sites: readonly SimulatedSite[];
  readonly nodes: readonly SimulatedNode[];
  /** The paths of MQTT messages and of log replication. */
  readonly paths: Readonly<Record<"mqtt" | "copies", LossyPath>>;
  readonly disks: DiskWatch;
  readonly receiver: SiteReceiver;
  /** The version of the site's protocol that a node speaks from its next start on. */
  readonly versions = new Map<SimulatedNode, number>();
  /** The usual duration of a sync. */
  readonly syncMs: number;
  crashes = 0;
  readonly #run: Run;
  readonly #random: SeededRandom;
  readonly #core = openCheckedCore();
  readonly #ports = new Map<SimulatedNode, readonly SerialBinding[]>();
  readonly #restarts = new Map<SimulatedNode, Dispose>();

  constructor(run: Run) {
    const { clock, random } = run.world;
    const { gateways, copies, ownBrokers, seed } = run.options;
    this.#run = run;
    this.#random = random.fork("gateways");
    this.syncMs = this.#random.unit() * 20;
    this.paths = {
      mqtt: new LossyPath(clock, random.fork("mqtt")),
      copies: new LossyPath(clock, random.fork("copies")),
    };
    this.disks = new DiskWatch(clock, gateways);
    this.receiver = new SiteReceiver(clock, random.fork("receiver"));
    const names = Array.from({ length: gateways }, (_, at) => `${copies ? "gateway" : "site"}-${at + 1}`);
    const hasBatches = seed % BATCHES_EVERY === BATCHES_EVERY - 1;
    // The receiver takes only stored messages, and no status or alerts.
    const forward = {
      url: "mqtt://receiver.invalid",
      kinds: ["telemetry", "states"],
      ...(hasBatches && { batch: BATCH }),
    };
    const shared: SimulatedSiteOptions = {
      nodes: names,
      set: { site: "site", forward, "plain.rules": ownBrokers ? [METER_RULE] : [] },
      ...(!ownBrokers && { externalBroker: new SimulatedBroker(this.paths.mqtt) }),
    };
    this.sites = (copies ? [shared] : names.map((site) => ({ nodes: [site], set: { site } }))).map(
      (site) =>
        new SimulatedSite(run.world, {
          ...site,
          set: { ...site.set, "store.stateSeconds": CHECKPOINT_SECONDS },
          adjust: (options, node) => this.#adjust(options, node),
          onOpen: (node) => this.disks.opened(node),
          onEnd: (node, error) => this.#ended(node, error),
        }),
    );
    this.nodes = this.sites.flatMap(({ nodes }) => nodes);
    for (const node of this.nodes) node.clockRate = 1 + (this.#random.unit() - 0.5) * 2 * CLOCK_DRIFT;
  }

  /** Gives a device a serial port. It must be called before the node starts. */
  plug(node: SimulatedNode, device: string): SimulatedLine {
    const ports = this.#ports.get(node) ?? [];
    const port = `/dev/ttyACM${ports.length}`;
    this.#ports.set(node, [...ports, { port, baudRate: 115_200, device }]);
    return node.serial.line(port);
  }

  /** Kills a node, and starts it again within a few seconds unless it is kept down. */
  crash(node: SimulatedNode, how = { hasPower: true }): void {
    this.crashes += 1;
    this.disks.dies(node);
    node.kill(how);
    if (this.#random.chance(REBUILT)) node.storage.loseState();
    this.#restarts.get(node)?.();
    const downMs = 50 + this.#random.unit() * RESTART_MS;
    this.#restarts.set(
      node,
      this.#run.world.after(downMs, () => node.start()),
    );
  }

  /** Returns undefined once every node has what any has, and all of it is forwarded. */
  unsettled(): string | undefined {
    if (this.nodes.some(({ running }) => running === undefined)) return "a gateway was down";
    if (!this.#run.options.copies) return undefined;
    if (!this.disks.areInSync || !this.nodes.every(isReplicated)) return "the gateways were not in sync";
    const isForwarded = this.nodes.some(({ gateway }) => gateway.info().forwarder?.backlogBytes === 0);
    return isForwarded ? undefined : "the forwarder was behind";
  }

  #adjust(options: GatewayOptions, node: SimulatedNode): GatewayOptions {
    const { copies, forwarder, random } = options;
    const { process } = node;
    if (options.clock !== process.clock || !process.isAlive) return options;
    const version = this.versions.get(node) ?? NEWEST_VERSION;
    const features = [...(options.features ?? [])];
    if (this.#run.options.copies) features.push(this.disks.feature(node));
    if (version === LATER_VERSION) features.push((host) => laterRecords(host, () => this.#run.isHealed));
    node.storage.disk.syncMs ||= this.syncMs;
    const backoff = createBackoff({ core: this.#core, random }, REOPEN);
    const isAlone = (): boolean => copies !== undefined && this.disks.isAlone(node);
    return {
      ...options,
      features,
      log: { segmentBytes: SEGMENT_BYTES },
      serial: { ports: node.serial.ports(), links: this.#ports.get(node) ?? [], backoff },
      ...(copies && { copies: { ...copies, version, transport: this.#lossy(copies.transport, node) } }),
      ...(forwarder && {
        forwarder: {
          ...forwarder,
          link: (store) => this.receiver.link(store, () => process.isAlive, isAlone),
        },
      }),
    };
  }

  #lossy(transport: CopiesOptions["transport"], { process }: SimulatedNode): CopiesOptions["transport"] {
    const send = (to: number, message: Uint8Array): boolean => {
      if (this.paths.copies.jitterMs === 0) return transport.send(to, message);
      // The sender may reuse its bytes after this call.
      const copy = new Uint8Array(message);
      this.paths.copies.carry(() => process.clock.run(() => transport.send(to, copy)));
      return true;
    };
    return { ...transport, send };
  }

  #ended(node: SimulatedNode, error: Error): void {
    const isCrash = error instanceof SimulatedCrash;
    if (!isCrash && !codeOf(error).startsWith("DISK_"))
      this.#run.violated(`${node.name} ended: ${error.message.replaceAll(node.data, "data")}`);
    this.#run.note(`${node.name} ends: ${isCrash ? "crash" : codeOf(error)}`);
    this.crash(node);
  }
}

export function hasRaised({ gateway }: SimulatedNode, code: string): boolean {
  return gateway.errorMonitor.raised().some((alert) => alert.code === code);
}

/** Returns whether the node reports that the others have all that it has written. */
function isReplicated(node: SimulatedNode): boolean {
  const { copies = [] } = node.gateway.info().shared ?? {};
  return (
    !hasRaised(node, "ONE_COPY") && copies.every(({ isHeard, behindBytes }) => isHeard && behindBytes === 0)
  );
}
