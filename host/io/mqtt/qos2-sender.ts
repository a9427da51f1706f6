/**
 * The sending side of MQTT's QoS 2, within what the receiver takes: packets in, packets out, no socket
 * inside.
 *
 * ```
 *   storing -> ready -> sent -> taken -> release -> released -> gone
 *    on disk?  waits   PUBLISH  PUBREC   on disk    PUBREL      PUBCOMP
 * ```
 * - A packet is on disk before it is sent, and so is its release: after a crash it goes on under the same id.
 * - At most Receive Maximum flows are open (MQTT 5, section 4.9). A receiver that has less room than it said
 *   refuses with "quota exceeded": what did fit is then the window, which grows again. mosquitto 2.0.11 may
 *   end the connection at that, so fast that the refusal is lost; so an end halves the window too.
 * - A PUBREC with a reason of 0x80 or more means: not received (section 4.3.3). Refused for now, it is sent
 *   again; refused for good, the store says what goes instead. mosquitto 2.0 answers MQTT 3.1.1 clients with
 *   a plain PUBREC and drops the message.
 * - Some receivers say no by ending the connection. Which packet it was shows when it alone is out: such a
 *   packet goes after others, and is taken for refused when it ended three connections.
 * - A receiver may forget what it holds back until its release (mosquitto does at a restart without
 *   persistence, and when it is killed), so what was not released before a connection ended is published
 *   anew.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { growingDelayMs } from "../../core/policy/growing-delay.ts";
import type { Clock, Dispose, Hold, PacketRefusal, PacketStore } from "../seams.ts";
import type { Ack } from "./acknowledgements.ts";
import type { PointQuota } from "./point-quota.ts";
import { encodePublish, encodePubrel, publishBytes } from "./publish-packets.ts";
import {
  createFlow,
  ENDS_MAX,
  ENDS_SUSPECT,
  type Flow,
  halfOf,
  isOpen,
  type Peer,
  publishOf,
  QUOTA_TRIES,
  SetAside,
  type SharedLine,
} from "./qos2-packet.ts";
import { isAboutPacket, isSize, isTemporary, REASON, reasonText } from "./reason-codes.ts";
import { IN_FLIGHT_MAX, InheritedIds, PacketIds, SendWindow } from "./send-window.ts";

/** Packets that go before one at which connections end. */
const OTHERS_FIRST = 64;
/** Reasons that say nothing of what to do are taken for an answer after so many tries. */
const VAGUE_TRIES = 3;
const PAUSE_MS = { first: 100, most: 5000 } as const;
/** After so many pauses in a row the quota is held by flows that are not ours. */
const PAUSES_MAX = 8;
/** A connection that ended after fewer answers may have ended for want of room. */
const ANSWERS_FEW = 3 * IN_FLIGHT_MAX;

export interface FlowsOptions {
  readonly store: PacketStore;
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly unit: () => number;
  /** No flow is left. */
  readonly onEmpty: () => void;
  /** The session's quota is used up, by nothing of ours; a new session is safe now. */
  readonly onStuck: () => void;
  readonly line?: SharedLine;
  readonly quota?: PointQuota | undefined;
  /** Decides when a message that was acknowledged at QoS 1 is complete. Without it, that is at once. */
  readonly hold?: Hold | undefined;
}

export class OutgoingFlows {
  readonly #options: FlowsOptions;
  /** Flows in the order of sending. */
  readonly #flows = new Map<number, Flow>();
  readonly #aside: SetAside;
  readonly #ids: PacketIds;
  readonly #inherited = new InheritedIds();
  #window = new SendWindow();
  #peer: Peer | undefined;
  #write: (bytes: Uint8Array) => void = () => {};
  /** Acknowledgements that came in this connection. */
  #answers = 0;
  #isCareful = false;
  #endedIt = false;
  #pauses = 0;
  #pause: Dispose | undefined;
  #taken = 0;
  #takenBytesMax = 0;
  /** Payloads of so many bytes were refused for their size. */
  #tooLargeBytes = Number.POSITIVE_INFINITY;
  #reason: string | undefined;

  constructor(options: FlowsOptions) {
    this.#options = options;
    this.#ids = new PacketIds(options.unit);
    this.#aside = new SetAside(options.clock, () => {
      this.#tryAside();
      this.pump();
    });
    options.store.outstanding((packets) => {
      for (const { state, messageId, topic, payload } of packets) {
        const flow = createFlow(messageId, topic, payload);
        flow.isRepeated = true;
        if (state === "refused") {
          // Whether it was its topic, its size or an end of the connection is not known any more.
          flow.ends = ENDS_SUSPECT;
          this.#aside.add(flow);
          continue;
        }
        flow.phase = state === "pubrel" ? "release" : "ready";
        // Nobody knows any more.
        flow.wasReleased = state === "pubrel";
        this.#flows.set(messageId, flow);
      }
      // The connection may have been quicker than the store.
      if (this.#peer !== undefined) this.up(this.#peer, this.#write);
    });
  }

  get size(): number {
    return this.#flows.size;
  }

  /** Why nothing goes on: the last refusal since a packet was taken. */
  get reason(): string | undefined {
    return this.#reason;
  }

  /** Connections end at all that is left. */
  get isHopeless(): boolean {
    return [...this.#flows.values()].every(({ ends }) => ends >= ENDS_MAX);
  }

  /** The last connection ended for what we sent. */
  get endedIt(): boolean {
    return this.#endedIt;
  }

  /** Forgets what it has concluded from closed connections, because their cause was another. */
  acquit(): void {
    this.#window = new SendWindow();
    this.#tooLargeBytes = Number.POSITIVE_INFINITY;
    for (const flow of this.#flows.values()) flow.ends = 0;
  }

  publish(topic: string, payload: Uint8Array, offset: number, traceparent?: string): void {
    const flow = createFlow(this.allocate(), topic, payload);
    flow.traceparent = traceparent;
    this.#flows.set(flow.messageId, flow);
    this.#options.store.put(publishOf(flow), offset, (error) => {
      if (error === undefined) this.#ready([flow]);
    });
  }

  up(peer: Peer, write: (bytes: Uint8Array) => void): void {
    this.#peer = peer;
    this.#write = write;
    this.#answers = 0;
    this.#pauses = 0;
    for (const id of this.#inherited.releasing) this.#releaseInherited(id);
    for (const flow of [...this.#flows.values()]) {
      if (!peer.hasSession) flow.isRepeated = false;
      if (!peer.hasSession || !flow.wasReleased) this.#publishAnew(flow);
    }
    this.#tryAside();
    this.pump();
  }

  /** The connection is over; `reason` is what a DISCONNECT said. */
  down(reason?: number): void {
    if (this.#peer === undefined) return;
    this.#peer = undefined;
    this.#pause?.();
    this.#pause = undefined;
    const open = [...this.#flows.values()].filter(isOpen);
    const sent = open.filter((flow) => flow.phase === "sent");
    this.#isCareful = this.#answers === 0 && sent.length > 0;
    for (const flow of this.#flows.values()) {
      if (flow.phase === "sent" || flow.phase === "held") {
        flow.phase = "ready";
        flow.isRepeated = true;
      } else if (flow.phase === "released") flow.phase = "release";
    }
    this.#endedIt = false;
    if (sent.length > 1 && this.#answers < ANSWERS_FEW) this.#window.narrow(Math.ceil(open.length / 2));
    const [alone] = sent;
    if (alone !== undefined && open.length === 1 && !this.#options.line?.liveCount)
      this.#endedBy(alone, reason);
  }

  answer({ cmd, messageId, reason }: Ack): void {
    if (cmd === "pubcomp" && this.#inherited.releasing.delete(messageId)) this.pump();
    const flow = this.#flows.get(messageId);
    // No flow here has this id: a repetition, or another client shares the session.
    if (flow === undefined || this.#peer === undefined) return;
    if (cmd === "pubcomp") {
      if (flow.phase !== "released") return;
      this.#answers += 1;
      this.#complete(flow);
    } else {
      if (flow.phase !== "sent") return;
      this.#answers += 1;
      if (reason >= REASON.unspecified) this.#refused(flow, reason);
      else this.#accepted(flow, cmd);
    }
    this.pump();
  }

  close(): void {
    this.#peer = undefined;
    this.#pause?.();
    this.#aside.close();
  }

  #accepted(flow: Flow, cmd: Ack["cmd"]): void {
    this.#taken += 1;
    this.#takenBytesMax = Math.max(this.#takenBytesMax, flow.payload.length);
    if (flow.payload.length >= this.#tooLargeBytes) this.#tooLargeBytes = Number.POSITIVE_INFINITY;
    this.#reason = undefined;
    this.#pauses = 0;
    if (flow.wasAside) this.#takeBack(this.#aside.ofTopic(flow.topic));
    // QoS 1: that was all.
    if (cmd === "puback") {
      const { hold = (_payload, done) => done("accepted") } = this.#options;
      flow.phase = "held";
      flow.ends = 0;
      hold(flow.payload, (outcome) => {
        if (flow.phase !== "held" || this.#flows.get(flow.messageId) !== flow) return;
        if (outcome === "accepted") this.#complete(flow);
        else this.#ready([flow]);
      });
      return;
    }
    flow.phase = "taken";
    const release = {
      state: "pubrel",
      messageId: flow.messageId,
      topic: "",
      payload: new Uint8Array(0),
    } as const;
    this.#options.store.put(release, -1, (error) => {
      if (error !== undefined) return;
      flow.phase = "release";
      if (flow.isPublishedAnew) this.#publishAnew(flow);
      this.pump();
    });
  }

  #complete(flow: Flow): void {
    this.#flows.delete(flow.messageId);
    this.#window.widen();
    this.#options.store.remove(flow.messageId);
    if (this.#flows.size === 0) this.#options.onEmpty();
  }

  /**
   * What waits for its release: a receiver without our session has forgotten it, and one that was killed may
   * have, though it knows the session. One that has it still takes it for a repetition.
   */
  #publishAnew(flow: Flow): void {
    flow.isPublishedAnew = flow.phase === "taken";
    // A release of a store of before has lost its payload; all that can be done is to end it.
    if (flow.phase !== "release" || flow.topic === "") return;
    flow.phase = "storing";
    flow.isRepeated = this.#peer?.hasSession === true;
    flow.wasReleased = false;
    this.#options.store.put(publishOf(flow), -1, (error) => {
      if (error === undefined) this.#ready([flow]);
    });
  }

  #refused(flow: Flow, reason: number): void {
    flow.phase = "ready";
    flow.isRepeated = false;
    flow.tries += 1;
    this.#reason = reasonText(reason);
    const why = this.#reason;
    if (reason === REASON.quotaExceeded && this.#peer?.qos === 1) this.#overQuota(flow, why);
    if (isTemporary(reason)) this.#noRoom();
    else if (reason === REASON.idInUse) this.#replace(flow, [flow.payload]);
    else if (isSize(reason)) this.#refuse(flow, { why, size: this.#smallerThan(flow) });
    else if (isAboutPacket(reason)) this.#refuse(flow, { why });
    else if (flow.tries < VAGUE_TRIES) this.#wait();
    else this.#refuse(flow, { why, ...this.#perhapsSize(flow) });
  }

  /** A packet may be too large for the quota. It then makes way, and is set aside if the others pass. */
  #overQuota(flow: Flow, why: string): void {
    if (flow.tries % QUOTA_TRIES !== 0) return;
    this.#options.quota?.learn(flow);
    this.#flows.delete(flow.messageId);
    this.#flows.set(flow.messageId, flow);
    if (flow.tries === QUOTA_TRIES) flow.takenBefore = this.#taken;
    else if (flow.takenBefore < this.#taken) this.#refuse(flow, { why, size: halfOf(flow) });
  }

  /** What did fit is the window. Where nothing is open it is time that helps, or a new session. */
  #noRoom(): void {
    const open = [...this.#flows.values()].filter(isOpen).length;
    this.#window.narrow(open);
    if (open > 0) return;
    // The receiver may hold that one, and then it answers whatever its quota is.
    const known = [...this.#flows.values()].find((flow) => flow.phase === "ready" && flow.isRepeated);
    if (known !== undefined) this.#send(known);
    else if (this.#pauses >= PAUSES_MAX && this.#peer?.hasSession === true) {
      this.#pauses = 0;
      this.#options.onStuck();
    } else this.#wait();
  }

  #wait(): void {
    if (this.#pause !== undefined) return;
    const ms = growingDelayMs(PAUSE_MS, this.#pauses);
    this.#pauses += 1;
    this.#pause = this.#options.clock.alarm(
      ms,
      () => {
        this.#pause = undefined;
        this.pump();
      },
      { background: true },
    );
  }

  /** The connection ended while this one alone was out. */
  #endedBy(flow: Flow, reason: number | undefined): void {
    if (flow.ends === 0) flow.takenBefore = this.#taken;
    flow.ends += 1;
    if (flow.ends >= ENDS_SUSPECT) this.#endedIt = true;
    const isSaid = reason !== undefined && isAboutPacket(reason);
    const why = isSaid ? reasonText(reason) : "the broker closes the connection when it gets this message";
    if (isSaid || flow.ends > 1) this.#reason = why;
    if (!isSaid && flow.ends < ENDS_MAX) return;
    const size = isSaid && !isSize(reason) ? {} : this.#perhapsSize(flow);
    // It may be the line, or all packets: a sign that others get through is needed before it is set aside.
    const isDoubtful = !isSaid && flow.takenBefore === this.#taken;
    this.#refuse(flow, { why, ...size, isDoubtful });
  }

  #perhapsSize(flow: Flow): Pick<PacketRefusal, "size"> {
    return flow.payload.length > this.#takenBytesMax ? { size: this.#smallerThan(flow) } : {};
  }

  /** What may fit, when this did not. */
  #smallerThan({ payload }: Flow): NonNullable<PacketRefusal["size"]> {
    this.#tooLargeBytes = Math.min(this.#tooLargeBytes, payload.length);
    const payloadBytesMax = Math.max(this.#takenBytesMax, Math.ceil(this.#tooLargeBytes / 2));
    return { payloadBytesMax, isKnown: false };
  }

  #refuse(flow: Flow, refusal: PacketRefusal): void {
    const instead = this.#options.store.refuse(flow.messageId, refusal);
    if (instead === "wait") {
      flow.isWhole = refusal.size !== undefined;
      if (refusal.isDoubtful !== true) this.#wait();
    } else if (instead === "aside") {
      this.#flows.delete(flow.messageId);
      this.#aside.add(flow);
      if (this.#flows.size === 0) this.#options.onEmpty();
    } else this.#replace(flow, instead);
  }

  #replace(flow: Flow, payloads: readonly Uint8Array[]): void {
    const flows = payloads.map((payload) => {
      const part = createFlow(this.allocate(), flow.topic, payload);
      this.#flows.set(part.messageId, part);
      return part;
    });
    this.#flows.delete(flow.messageId);
    this.#options.store.replace(flow.messageId, flows.map(publishOf), (error) => {
      if (error === undefined) this.#ready(flows);
    });
  }

  #ready(flows: readonly Flow[]): void {
    for (const flow of flows) flow.phase = "ready";
    this.pump();
  }

  /** Sends what the window and the rate limits allow. */
  pump(): void {
    const { line } = this.#options;
    const peer = this.#peer;
    if (peer === undefined) return;
    let open = 0;
    let suspect: Flow | undefined;
    // Flows that the receiver may still hold use up its window, so they precede even the live messages.
    let isResuming = false;
    for (const flow of this.#flows.values()) {
      if (flow.phase === "release") {
        this.#write(encodePubrel(flow.messageId));
        line?.sent(flow.messageId);
        flow.phase = "released";
        flow.wasReleased = true;
      }
      if (isOpen(flow)) open += 1;
      else if (flow.isRepeated && flow.ends < ENDS_SUSPECT) isResuming = peer.qos === 2;
      if (flow.ends < ENDS_SUSPECT) continue;
      // It is out, alone.
      if (isOpen(flow)) return;
      if (flow.phase === "ready" && flow.ends < (suspect?.ends ?? Number.POSITIVE_INFINITY)) suspect = flow;
    }
    if (!(isResuming && line?.isOpening)) line?.sendLive(open);
    if (this.#pause !== undefined) return;
    if (line?.isOpening) return void (isResuming && this.#sendReady(open, peer, [true]));
    const isSuspectsTurn = suspect !== undefined && this.#answers >= OTHERS_FIRST;
    if (!isSuspectsTurn) open = this.#sendReady(open, peer, [true, false]);
    if (line !== undefined && (line.liveCount > 0 || !line.mayPublish())) return;
    if (suspect !== undefined && open === 0 && this.#fits(suspect, peer)) this.#send(suspect);
  }

  /** Returns how many are open then. */
  #sendReady(open: number, peer: Peer, repeated: readonly boolean[]): number {
    const { line } = this.#options;
    const isFirst = this.#isCareful && this.#answers === 0;
    const window = isFirst ? 1 : Math.min(peer.receiveMax - (line?.liveCount ?? 0), this.#window.size);
    let count = open;
    // What the receiver may hold has room there; others may be refused for that.
    for (const isRepeated of repeated) {
      for (const flow of this.#flows.values()) {
        if (count + 1 > window) return count;
        if (flow.phase !== "ready" || flow.isRepeated !== isRepeated || flow.ends >= ENDS_SUSPECT) continue;
        if (this.#inherited.releasing.has(flow.messageId) || line?.mayPublish() === false) return count;
        if (!this.#fits(flow, peer)) continue;
        this.#send(flow);
        count += 1;
      }
    }
    return count;
  }

  /** False when something else became of it. */
  #fits(flow: Flow, peer: Peer): boolean {
    const { topicBytes, payload, messageId } = flow;
    const bytes = publishBytes(topicBytes.length, payload.length, peer.version);
    if (bytes > peer.packetBytesMax) {
      const why = `${reasonText(REASON.packetTooLarge)}: ${bytes} bytes, but the limit is ${peer.packetBytesMax}`;
      this.#reason = why;
      const payloadBytesMax = Math.max(1, payload.length - (bytes - peer.packetBytesMax));
      this.#refuse(flow, { why, size: { payloadBytesMax, isKnown: true } });
    } else if (payload.length >= this.#tooLargeBytes && !flow.isWhole) {
      this.#refuse(flow, { why: "its size", size: this.#smallerThan(flow), isDoubtful: true });
    } else if (!flow.isWhole && this.#options.quota?.isTooLarge(flow)) {
      this.#refuse(flow, { why: "its data points", size: halfOf(flow), isDoubtful: true });
    } else return true;
    return this.#flows.get(messageId) === flow && flow.phase === "ready" && this.#pause === undefined;
  }

  #send(flow: Flow): void {
    const peer = this.#peer;
    if (peer === undefined) return;
    flow.phase = "sent";
    const { messageId, topicBytes, payload, isRepeated, traceparent } = flow;
    const [packet, shape] = [
      { messageId, topic: topicBytes, payload },
      { ...peer, isRepeated },
    ];
    const bytes = encodePublish({ ...packet, traceparent }, shape);
    this.#options.line?.sent(messageId, bytes.length, this.#options.quota?.secondsOf(flow));
    // No message is refused for its trace.
    this.#write(bytes.length <= peer.packetBytesMax ? bytes : encodePublish(packet, shape));
  }

  #tryAside(): void {
    this.#takeBack(this.#aside.oldest());
  }

  #takeBack(flows: readonly Flow[]): void {
    for (const flow of flows) {
      // Some were given up meanwhile.
      if (this.#options.store.get(flow.messageId) !== undefined) this.#flows.set(flow.messageId, flow);
    }
  }

  allocate(): number {
    const { store, line } = this.#options;
    const id = this.#ids.allocate(
      (one) => !this.#flows.has(one) && !line?.has(one) && store.get(one) === undefined,
    );
    if (id === undefined) throw new TardigradeError("INTERNAL", "No packet id is free.");
    if (store.mayLackFlows === true && this.#inherited.claim(id)) this.#releaseInherited(id);
    return id;
  }

  #releaseInherited(id: number): void {
    if (this.#peer === undefined) return;
    if (this.#peer.hasSession && this.#peer.qos === 2) this.#write(encodePubrel(id));
    else this.#inherited.releasing.delete(id);
  }
}
