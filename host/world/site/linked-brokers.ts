/** The embedded brokers of a simulated site, one in each node, with the real links between them. */

import { bridgeTopic, brokersTopic } from "../../../protocols/topic.ts";
import { type EmbeddedBroker, openEmbeddedBroker } from "../../broker/embedded-broker.ts";
import { Mesh } from "../../broker/mesh/mesh.ts";
import { topicRules } from "../../gateway/access/acl.ts";
import { ANONYMOUS, type Principal } from "../../gateway/access/principal.ts";
import { readCarried } from "../../gateway/ingest/carried-journal.ts";
import type { ByteStream, Clock, Disk, Logger, Meter, Random } from "../../io/seams.ts";
import type { PeerNetwork } from "../peer-network.ts";
import type { SkewedClock } from "../skewed-clock.ts";
import { type Host, TcpConnection } from "../tcp.ts";
import { nameOf } from "./node-names.ts";

const SEGMENT_BYTES = 64 * 1024;
const DEVICE: Host = { run: (call) => call() };

export interface BrokerParts {
  readonly site: string;
  readonly clock: SkewedClock;
  readonly random: Random;
  readonly disk: Disk;
  readonly meter: Meter;
  readonly logger: Logger;
  /** The numbers of the other nodes; undefined for a gateway that runs alone. */
  readonly others: (() => readonly number[]) | undefined;
  readonly isAlive: () => boolean;
  readonly onFatal: (error: Error) => void;
}

interface Node {
  readonly broker: EmbeddedBroker<Principal>;
  readonly mesh: Mesh | undefined;
  readonly clock: SkewedClock;
  /** This process's ends of connections, which the kernel closes when the process is killed. */
  readonly ends: ByteStream[];
}

export class LinkedBrokers {
  readonly #clock: Clock;
  readonly #network: PeerNetwork;
  readonly #nodes = new Map<number, Node>();
  #links: TcpConnection[] = [];

  constructor(clock: Clock, network: PeerNetwork) {
    this.#clock = clock;
    this.#network = network;
  }

  /** The open connections between brokers. */
  get links(): readonly TcpConnection[] {
    this.#links = this.#links.filter(({ isClosed, isStuck }) => !isClosed && !isStuck);
    return this.#links;
  }

  /** Clients wait until the caller calls begin(), as they do for a real gateway. */
  async open(number: number, parts: BrokerParts): Promise<EmbeddedBroker<Principal>> {
    const { site, clock, random, disk, meter, logger, others, onFatal } = parts;
    const broker = await openEmbeddedBroker<Principal>({
      port: undefined,
      rules: topicRules(site),
      authenticate: () => ANONYMOUS,
      isHeld: true,
      storage: {
        disk,
        readCarried: (from, to) => readCarried(disk, from, to),
        folder: "broker",
        segmentBytes: SEGMENT_BYTES,
        onFatal,
      },
      clock,
      random,
      meter,
      logger,
    });
    const mesh =
      others &&
      new Mesh(broker, {
        box: nameOf(number),
        others: () => others().map(nameOf),
        connect: (box) => this.#link(number, others().find((one) => nameOf(one) === box) ?? 0),
        url: () => undefined,
        urlsTopic: brokersTopic(site),
        isUrgent: (topic) => topic.startsWith(bridgeTopic(site, "request/")),
        clock,
        random,
        meter,
        logger,
      });
    if (parts.isAlive()) this.#nodes.set(number, { broker, mesh, clock, ends: [] });
    return broker;
  }

  /** A machine that loses its power closes no connection. */
  died(number: number, { isKilled }: { readonly isKilled: boolean }): void {
    if (isKilled) for (const end of this.#nodes.get(number)?.ends ?? []) end.close();
    this.#nodes.delete(number);
  }

  /** Connects a device. Returns undefined if nothing listens at the node. */
  dial(number: number): ByteStream | undefined {
    const node = this.#nodes.get(number);
    if (node === undefined) return undefined;
    const { near, far } = new TcpConnection(this.#clock, { near: DEVICE, far: node.clock }, () => false);
    node.ends.push(far);
    node.clock.run(() => node.broker.accept(far));
    return near;
  }

  async #link(from: number, to: number): Promise<ByteStream> {
    const [dialer, node] = [this.#nodes.get(from), this.#nodes.get(to)];
    // TCP needs both directions.
    const isCut = (): boolean => this.#network.isCut(from, to) || this.#network.isCut(to, from);
    if (dialer === undefined || node?.mesh === undefined || node.clock.isPaused || isCut())
      throw new Error("The node does not answer.");
    const link = new TcpConnection(this.#clock, { near: dialer.clock, far: node.clock }, isCut);
    dialer.ends.push(link.near);
    node.ends.push(link.far);
    this.#links.push(link);
    node.mesh.accept(link.far);
    return link.near;
  }
}
