/**
 * Incoming connections, on which other nodes send. Each says hello first, and gets nothing through before it
 * is welcomed. Bytes that no node of ours sends end their connection with a code, and nothing else.
 */
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import { onBeat } from "../../io/beat.ts";
import type { ByteStream, Clock, Dispose, Logger, Meter } from "../../io/seams.ts";
import { UPGRADE_STEP } from "./codes.ts";
import {
  decodeHello,
  decodeIntroduction,
  encodeAnswer,
  FrameReader,
  GREETING_BYTES_MAX,
  HEARTBEAT,
  type Hello,
  PEER_PROTOCOL_VERSION,
} from "./frame.ts";
import { RECEIVER_SILENT_TICKS_MAX, TICK_MS } from "./liveness.ts";
import type { PeerGate } from "./peer-transport.ts";

/** Connections taken at a time, greeted or not; more are refused. */
export const INCOMING_MAX = 64;

export interface IncomingOptions {
  readonly clusterId: bigint;
  readonly id: number;
  readonly clock: Clock;
  readonly frameBytesMax: number;
  /** A connection without a hello is ended after so long. */
  readonly helloMs: number;
  readonly meter: Meter | undefined;
  readonly logger: Logger | undefined;
  readonly onMessage: (from: number, message: Uint8Array) => void;
  /** A peer has dialled again while its last connection looked alive. */
  readonly onReturn: (from: number) => void;
}

interface Link {
  readonly stream: ByteStream;
  readonly disposers: Dispose[];
  /** Node that was welcomed; 0 before. */
  from: number;
  /** Said by who has not introduced itself yet. */
  hello: Hello | undefined;
  /** 0 for a node that did not introduce itself. */
  identity: number;
  /** Ticks that have ended since bytes last arrived. */
  silentTicks: number;
}

export class IncomingLinks {
  readonly #options: IncomingOptions;
  readonly #links = new Set<Link>();
  #gate: PeerGate = () => true;
  #lastTooOld = 0;

  constructor(options: IncomingOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#links.size;
  }

  setGate(gate: PeerGate): void {
    this.#gate = gate;
    // It dials again, and is told why then: after a welcome nothing is said.
    for (const link of [...this.#links])
      if (link.identity !== 0 && !gate(link.from, { identity: link.identity, isEmpty: false }))
        this.#end(link, "NODE_REPLACED");
  }

  accept(stream: ByteStream): void {
    const { clock, frameBytesMax, helloMs } = this.#options;
    const link: Link = {
      stream,
      disposers: [],
      from: 0,
      hello: undefined,
      identity: 0,
      silentTicks: 0,
    };
    this.#links.add(link);
    if (this.#links.size > INCOMING_MAX) {
      this.#refuse(link, "PEER_LIMIT");
      return;
    }
    const reader = new FrameReader({
      bodyBytesMax: GREETING_BYTES_MAX,
      onFrame: (body) => {
        if (link.from !== 0) {
          if (body.length > 0) this.#options.onMessage(link.from, body);
          return;
        }
        const code = this.#greet(link, body);
        if (code !== undefined) {
          this.#refuse(link, code);
          return;
        }
        if (link.from === 0) return;
        silence();
        reader.bodyBytesMax = frameBytesMax;
        reader.takesHeartbeats = true;
      },
    });
    const silence = clock.alarm(helloMs, () => this.#end(link, "TIMED_OUT"), { background: true });
    link.disposers.push(
      silence,
      stream.onData((bytes) => {
        link.silentTicks = 0;
        const code = reader.push(bytes);
        // Before the hello it is not ours to say what the bytes should have been.
        if (code !== undefined) this.#end(link, link.from === 0 ? "PEER_HELLO" : code);
      }),
      stream.onClose(() => this.#end(link, "LINK_DOWN")),
      () => reader.stop(),
    );
  }

  close(): void {
    for (const link of [...this.#links]) this.#release(link);
  }

  /** Takes a hello, and the introduction that may follow; welcomes after the last of them. */
  #greet(link: Link, body: Uint8Array): ErrorCode | undefined {
    const { clusterId, id } = this.#options;
    if (link.hello !== undefined) {
      const introduction = decodeIntroduction(body);
      if (introduction === undefined) return "PEER_HELLO";
      if (!this.#gate(link.hello.from, introduction)) return "NODE_REPLACED";
      link.identity = introduction.identity;
      this.#welcome(link, link.hello.from);
      return undefined;
    }
    const hello = decodeHello(body);
    if (hello === undefined) return "PEER_HELLO";
    if (hello.version !== PEER_PROTOCOL_VERSION) return "PEER_VERSION";
    if (hello.clusterId !== clusterId) return "CLUSTER_FOREIGN";
    if (hello.to !== id || hello.from === id || hello.from === 0) return "NODE_FOREIGN";
    if ((link.stream.provenId ?? hello.from) !== hello.from) return "NODE_FOREIGN";
    if (!hello.offersHeartbeats) return this.#tooOld(hello.from);
    if (hello.introduces) link.hello = hello;
    else this.#welcome(link, hello.from);
    return undefined;
  }

  #tooOld(peer: number): ErrorCode {
    const message = `a node is refused, because it runs a version of Tardigrade before 0.7.0. ${UPGRADE_STEP}`;
    if (peer !== this.#lastTooOld) this.#options.logger?.error(message, { code: "PEER_VERSION", peer });
    this.#lastTooOld = peer;
    return "PEER_VERSION";
  }

  #welcome(link: Link, from: number): void {
    // It would not dial twice: the older connection is dead, and nobody told us.
    const dead = [...this.#links].filter((other) => other.from === from);
    for (const other of dead) this.#end(other, "LINK_DOWN");
    if (dead.length > 0) this.#options.onReturn(from);
    link.from = from;
    link.disposers.push(onBeat(TICK_MS, this.#options.clock, () => this.#tick(link)));
    const welcome = encodeAnswer({ code: 0, nodeId: this.#options.id });
    link.stream.write(Uint8Array.of(...welcome, ...HEARTBEAT));
  }

  #tick(link: Link): void {
    link.silentTicks += 1;
    if (link.silentTicks === 1) link.stream.write(HEARTBEAT);
    else if (link.silentTicks > RECEIVER_SILENT_TICKS_MAX) this.#end(link, "TIMED_OUT");
  }

  #refuse(link: Link, code: ErrorCode): void {
    link.stream.write(encodeAnswer({ code: ERRORS[code].number, nodeId: this.#options.id }));
    this.#end(link, code);
  }

  #end(link: Link, code: ErrorCode): void {
    if (!this.#links.has(link)) return;
    const { meter, logger } = this.#options;
    meter?.count("tardigrade_peer_connections_ended_total", { direction: "in", code });
    logger?.debug("a connection of a peer ended", { code, peer: link.from });
    this.#release(link);
  }

  #release(link: Link): void {
    this.#links.delete(link);
    for (const dispose of link.disposers) dispose();
    link.stream.close();
  }
}
