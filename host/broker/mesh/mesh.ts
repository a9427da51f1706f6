/**
 * Links the brokers of a site's nodes, each with each, so that a client may connect to any.
 *
 * ```
 *   client ─► log-in, topic rules ─► mesh ─┬─► this node's clients and gateway
 *                                          └─► sender ═► peer ─► inbound ─► that node's clients and gateway
 * ```
 * A message goes to the nodes where somebody subscribes to it, a retained one to all. Its publisher hears
 * that it was taken when those that can be reached have it on their disks. A client id has one connection in
 * the site: the newer ends the older, without its will. No majority is needed for any of it.
 *
 * The readings in a message are stored by the node that the publisher is connected to, its entry node. That
 * node sends the acknowledgement, so it alone knows for certain whether the message is stored.
 *
 * Sessions and wills stay at their node: a client that moves begins a new session, and the will of one that
 * dies with its node is published only when that node is back. A subscription counts at another node when word
 * of it has come there, which is before whatever its client publishes next.
 */

import { untilBeatMs } from "../../io/beat.ts";
import { heartbeatClock } from "../../io/heartbeat-clock.ts";
import type { ByteStream, Clock, Delivery, Dispose, Logger, Meter, Random } from "../../io/seams.ts";
import type { LinkableBroker } from "../embedded-broker.ts";
import type { Stamp } from "../message.ts";
import { traceparentIn } from "../properties.ts";
import type { Origin, Published, Relay, Router } from "../router.ts";
import { type Envelope, type Frame, LINK_VERSION } from "./frames.ts";
import { Inbound } from "./inbound.ts";
import { Peer } from "./peer.ts";
import { RetainedSync } from "./retained-sync.ts";
import { isNewer, Stamps } from "./stamps.ts";
import { TICK_MS, Wire } from "./wire.ts";

/** Retained messages are compared each minute: a third node may have what a cut keeps from this one. */
const COMPARE_TICKS = 120;
/** A link is given up after eight silent ticks, so three heartbeats in a row may be late. */
const HEARTBEAT_TICKS = 2;
/** Beyond it the oldest is forgotten, and yields to any other connection of its client. */
const CONNECTIONS_MAX = 20_000;

export interface MeshOptions {
  readonly node: string;
  /** The other nodes; asked again and again. */
  readonly others: () => readonly string[];
  /** Both ends of these connections, and of those given to accept(), are proven members. */
  readonly connect: (nodeName: string) => Promise<ByteStream>;
  /** Where clients reach this broker. */
  readonly url: () => string | undefined;
  /** Holds the URLs of all brokers, as a list in JSON. */
  readonly urlsTopic: string;
  /** Better lost than late: such a message is never queued for another node. */
  readonly isUrgent: (topic: string) => boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly meter: Meter;
  readonly logger: Logger;
}

export class Mesh implements Relay {
  readonly #options: MeshOptions;
  readonly #broker: LinkableBroker;
  readonly #router: Router;
  readonly #run: string;
  readonly #stamps: Stamps;
  readonly #retained: RetainedSync;
  readonly #inbound: Inbound;
  readonly #peers = new Map<string, Peer>();
  readonly #accepted = new Set<Wire>();
  /** Subscriptions here, counted by filter. */
  readonly #filters = new Map<string, number>();
  readonly #connections = new Map<string, Stamp>();
  #urls = "";
  #ticks = 0;
  #turn = 0;
  #stop: Dispose | undefined;

  /** Before the gateway subscribes or publishes. */
  constructor(broker: LinkableBroker, options: MeshOptions) {
    const { node: nodeName, clock, random, urlsTopic } = options;
    const { router } = broker;
    this.#options = options;
    this.#broker = broker;
    this.#router = router;
    this.#run = Buffer.from(random.bytes(8)).toString("hex");
    this.#stamps = new Stamps(clock, nodeName);
    const parts = { router, clock, stamps: this.#stamps };
    const isLocal = (topic: string): boolean => topic.startsWith("$") || topic === urlsTopic;
    this.#retained = new RetainedSync({ ...parts, node: nodeName, isLocal });
    this.#inbound = new Inbound({ ...parts, retained: this.#retained, connections: this.#connections });
    for (const session of router.sessions.all())
      for (const filter of session.subscriptions.keys()) this.subscribed(filter, 1);
    router.relay = this;
  }

  /** When the gateway has subscribed: what came sooner would be acknowledged unheard. */
  begin(): void {
    this.#tick();
  }

  accept(stream: ByteStream): void {
    if (this.#stop === undefined) return stream.close();
    const { node: nodeName, logger, meter } = this.#options;
    let node: string | undefined;
    let peer: Peer | undefined;
    const wire: Wire = new Wire(stream, {
      onFrame: (frame) => {
        if (frame[0] === "hello" && frame[2] === nodeName)
          [node, peer] = [frame[1], this.#peers.get(frame[1])];
        if (peer === undefined) wire.close();
        else peer.take(frame, wire);
      },
      onClose: (error) => {
        this.#accepted.delete(wire);
        if (error === undefined) return;
        meter.count("tardigrade_broker_client_errors_total");
        logger.warn("the broker of another node sent data that cannot be read", { node, error });
      },
    });
    this.#accepted.add(wire);
  }

  /** After the broker is closed, or its clients would hear that what waits here was taken. */
  close(): void {
    this.#stop?.();
    this.#stop = undefined;
    for (const peer of this.#peers.values()) peer.close();
    for (const wire of this.#accepted) wire.close();
  }

  publish(packet: Published, origin: Origin | undefined): number {
    const router = this.#router;
    const envelope = this.#envelopeOf(packet, origin);
    if (origin !== undefined && !envelope.isForClients) return this.#fromBoard(envelope, origin);
    const { topic } = packet;
    const { stamp } = envelope;
    const isQueued = packet.qos > 0 && !this.#options.isUrgent(topic);
    const chosen = this.#chooseGroups(topic);
    const answers: Promise<void>[] = [];
    for (const peer of this.#peers.values()) {
      const { sender, interest } = peer;
      const groups = [...chosen.keys()].filter((key) => chosen.get(key) === peer);
      const isWanted = interest.match(topic).isWanted || groups.length > 0;
      const needsCopy = stamp !== undefined && origin !== undefined && !sender.isAway;
      router.isHeard ||= isWanted;
      if (isQueued && (isWanted || needsCopy)) answers.push(sender.enqueue({ ...envelope, groups }));
      else if (isWanted) sender.sendOnce({ ...envelope, groups });
      else if (stamp !== undefined) queueMicrotask(() => sender.mark(topic));
    }
    const scope = { stamp, hasGroup: (key: string): boolean => !chosen.has(key) };
    const ticket = router.route(packet, origin?.session, origin === undefined, scope);
    if (origin === undefined) return ticket;
    // The gateway last: what it publishes in answer has a newer stamp, and must not be overwritten.
    const stored = this.#storeHere(envelope, origin);
    if (stored !== undefined) router.hold(stored);
    if (answers.length > 0) router.hold(Promise.all(answers).then(() => undefined));
    return ticket;
  }

  /** A board repeats its messages until a gateway acknowledges them, so they are never queued. */
  #fromBoard(envelope: Envelope, origin: Origin): number {
    let isKept = false;
    const keep = (): void => {
      isKept = true;
    };
    const { tags } = origin.who;
    this.#storeHere(envelope, origin, { keep, tags });
    // Another node would not know that the sender is limited to tags.
    if (isKept || tags !== undefined) return 0;
    for (const { sender, interest } of this.#peers.values()) {
      if (!interest.match(envelope.packet.topic).isWanted) continue;
      this.#router.isHeard = true;
      sender.sendOnce(envelope);
    }
    return 0;
  }

  /**
   * Gives a message of one of this node's clients to the gateway. Returns what its acknowledgement waits for.
   */
  #storeHere(
    { packet, publisher }: Envelope,
    { shed, isPatient = false, receipt }: Pick<Origin, "shed" | "isPatient" | "receipt">,
    more?: Pick<Delivery, "keep" | "tags">,
  ): Promise<void> | undefined {
    const { topic, payload, qos } = packet;
    let stored: Promise<void> | undefined;
    const hold = (held: Promise<void>): void => {
      stored = stored === undefined ? held : Promise.all([stored, held]).then(() => undefined);
    };
    this.#router.notify({
      topic,
      payload,
      retain: false,
      storeAt: "here",
      isPatient,
      receipt,
      traceparent: traceparentIn(packet.properties),
      ...publisher,
      ...more,
      ...(shed === undefined ? {} : { shed }),
      ...(qos > 0 ? { hold } : {}),
    });
    return stored;
  }

  subscribed(filter: string, change: 1 | -1): void {
    const before = this.#filters.get(filter);
    // The others hear of an end at the next tick, so that subscribing anew leaves no gap.
    this.#filters.set(filter, (before ?? 0) + change);
    if (before === undefined) this.#tell(["subscribe", filter]);
  }

  connected(clientId: string): void {
    const stamp = this.#stamps.next();
    this.#remember(clientId, stamp);
    this.#tell(["connected", clientId, stamp]);
  }

  durable(): void {
    this.#inbound.durable();
  }

  #envelopeOf(packet: Published, origin: Origin | undefined): Envelope {
    const { topic, qos, retain, expiryS, properties, to } = packet;
    const { who, session, decision = "route" } = origin ?? {};
    const isForClients = decision === "route";
    const isWill = session === undefined;
    // A few queued bytes must not keep a socket's chunk alive.
    const payload = qos > 0 && isForClients ? Buffer.from(packet.payload) : packet.payload;
    const connected = isWill && who !== undefined ? this.#connectedAt(who.id) : undefined;
    return {
      packet: { topic, payload, qos, retain, expiryS, properties, ...(to !== undefined && { to }) },
      isForGateway: true,
      isForClients,
      isPatient: origin === undefined || origin.isPatient === true,
      connected,
      isStoredAtEntry: who !== undefined && isForClients,
      publisher: who && { clientId: who.id, sender: who.sender, address: who.address },
      stamp: retain && isForClients ? this.#stampFor(topic, connected) : undefined,
    };
  }

  /**
   * A will only just outdates what this node knows. The node may be cut off, and what the client has said at
   * another since must stand.
   */
  #stampFor(topic: string, connected: Stamp | undefined): Stamp {
    if (connected === undefined) return this.#stamps.next();
    const time = Math.max(connected[0], this.#retained.stampOf(topic)?.[0] ?? 0) + 1;
    this.#stamps.seen(time);
    return [time, this.#options.node];
  }

  #connectedAt(clientId: string): Stamp {
    return this.#connections.get(clientId) ?? [0, this.#options.node];
  }

  /** One member of a shared subscription gets a message: one here if there is one, else the nodes in turn. */
  #chooseGroups(topic: string): Map<string, Peer> {
    const candidates = new Map<string, Peer[]>();
    for (const peer of this.#peers.values())
      for (const key of peer.interest.match(topic).groups)
        candidates.set(key, [...(candidates.get(key) ?? []), peer]);
    const chosen = new Map<string, Peer>();
    if (candidates.size > 0) this.#turn += 1;
    for (const [key, all] of candidates) {
      const local = this.#router.sessions.route(topic).groups.find((group) => group.key === key);
      const linked = all.filter(({ sender }) => sender.isUp);
      if (local !== undefined && (local.hasLinked || linked.length === 0)) continue;
      const peers = linked.length > 0 ? linked : all;
      chosen.set(key, peers[this.#turn % peers.length] as Peer);
    }
    return chosen;
  }

  #connectedElsewhere(clientId: string, stamp: Stamp): void {
    this.#stamps.seen(stamp[0]);
    if (!isNewer(stamp, this.#connections.get(clientId))) return;
    this.#remember(clientId, stamp);
    this.#broker.evict(clientId);
  }

  #remember(clientId: string, stamp: Stamp): void {
    const connections = this.#connections;
    connections.delete(clientId);
    connections.set(clientId, stamp);
    if (connections.size > CONNECTIONS_MAX) connections.delete(connections.keys().next().value ?? "");
  }

  #tell(frame: Frame): void {
    for (const { sender } of this.#peers.values()) sender.tell(frame);
  }

  *#greeting(to: string): Generator<Frame> {
    yield ["hello", this.#options.node, to, this.#run, [...this.#filters.keys()]];
    yield this.#heartbeat();
    for (const { clientId, link } of this.#router.sessions.all())
      if (link !== undefined) yield ["connected", clientId, this.#connectedAt(clientId)];
  }

  #heartbeat(): Frame {
    return ["heartbeat", this.#stamps.next()[0], this.#options.url()];
  }

  #compareRetained(): void {
    for (const { sender } of this.#peers.values()) sender.compareRetained();
  }

  #tick(): void {
    const { clock, meter } = this.#options;
    const beats = heartbeatClock(clock);
    this.#stop = beats.alarm(untilBeatMs(beats, TICK_MS), () => this.#tick(), { background: true });
    this.#ticks += 1;
    this.#followMembers();
    for (const [filter, count] of this.#filters) {
      if (count > 0) continue;
      this.#filters.delete(filter);
      this.#tell(["unsubscribe", filter]);
    }
    const isDue = this.#ticks % HEARTBEAT_TICKS === 0;
    if (isDue) this.#tell(this.#heartbeat());
    for (const wire of this.#accepted) {
      wire.tick();
      if (isDue) wire.send(["alive", LINK_VERSION]);
    }
    const senders = [...this.#peers.values()].map(({ sender }) => sender);
    for (const sender of senders) sender.tick();
    this.#inbound.durable();
    if (this.#ticks % COMPARE_TICKS === 0) this.#compareRetained();
    meter.gauge("tardigrade_broker_links", senders.filter(({ isUp }) => isUp).length);
    this.#publishUrls();
  }

  #followMembers(): void {
    const { others, connect, clock, meter, logger } = this.#options;
    const nodes = others();
    for (const [nodeName, peer] of this.#peers) {
      if (nodes.includes(nodeName)) continue;
      peer.close();
      this.#peers.delete(nodeName);
    }
    for (const nodeName of nodes.filter((name) => !this.#peers.has(name))) {
      const peer = new Peer({
        ...{ node: nodeName, clock, meter, logger },
        ...{ inbound: this.#inbound, retained: this.#retained, stamps: this.#stamps },
        connect: () => connect(nodeName),
        greeting: () => this.#greeting(nodeName),
        // Its last words may have reached only some.
        onAway: () => this.#compareRetained(),
        onConnected: (clientId, stamp) => this.#connectedElsewhere(clientId, stamp),
        isBusy: () => this.#router.store.isBusy,
      });
      this.#peers.set(nodeName, peer);
    }
  }

  #publishUrls(): void {
    const { url, urlsTopic: topic } = this.#options;
    const all = [url(), ...[...this.#peers.values()].map((peer) => peer.url)];
    const urls = JSON.stringify(all.filter((one) => one !== undefined).sort());
    if (urls === this.#urls) return;
    this.#urls = urls;
    const packet = { topic, payload: Buffer.from(urls), expiryS: undefined, properties: undefined };
    this.#router.route({ ...packet, qos: 1, retain: true }, undefined, true);
  }
}
