/**
 * The way to one peer: a connection that this node dials, for ever, and sends on.
 *
 *   waiting --alarm--> dialling --stream, hello--> greeting --welcome--> up
 *      ^                  |                           |                   |
 *      '----- back-off ---+------- refusal, silence --+-- end, damage ----'
 *
 * What was queued goes with the connection: an old message of Raft is worth less than the next heartbeat. A
 * connection that lasted a while resets the back-off; one that is refused is tried again slowly, for a person
 * has to change something. A connection on which the peer confirms nothing is given up (liveness.ts).
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import type { Backoff } from "../../core/policy/backoff.ts";
import { onBeat } from "../../io/beat.ts";
import type { ByteStream, Clock, Dispose, Logger, Meter, Network } from "../../io/seams.ts";
import { codeOfNumber } from "./codes.ts";
import {
  decodeAnswer,
  encodeHello,
  encodeIntroduction,
  FrameReader,
  GREETING_BYTES_MAX,
  HEARTBEAT,
  PEER_PROTOCOL_VERSION,
} from "./frame.ts";
import { SILENT_TICKS_MAX, TICK_MS } from "./liveness.ts";
import type { Introduction, PeerAddress } from "./peer-transport.ts";
import { SendQueue } from "./send-queue.ts";

export interface OutgoingOptions {
  readonly clusterId: bigint;
  readonly id: number;
  /** What this node says of itself; nothing without. */
  readonly introduce: (() => Introduction) | undefined;
  readonly network: Network;
  readonly clock: Clock;
  readonly backoff: Backoff;
  readonly frameBytesMax: number;
  readonly queueBytesMax: number;
  readonly queueMessagesMax: number;
  /** Time from dialling to the welcome. */
  readonly helloMs: number;
  /** A connection that lasted so long resets the back-off. */
  readonly stableMs: number;
  /** Shortest wait after a refusal. */
  readonly refusedMs: number;
  readonly meter: Meter | undefined;
  readonly logger: Logger | undefined;
}

export interface OutgoingListeners {
  up(isUp: boolean): void;
  /** The peer knows another node under this one's id. */
  replaced(): void;
}

type State = "waiting" | "dialling" | "greeting" | "up" | "closed";

export class OutgoingLink {
  readonly peer: number;
  readonly address: PeerAddress;
  readonly #options: OutgoingOptions;
  readonly #on: OutgoingListeners;
  readonly #queue: SendQueue;
  #state: State = "waiting";
  /** Tells the current connection from one that comes too late. */
  #attempt = 0;
  #stream: ByteStream | undefined;
  #disposers: Dispose[] = [];
  #alarm: Dispose = () => undefined;
  /** The stream takes a write. */
  #clear = false;
  #flushing = false;
  #upSinceMs = 0;
  #hasSentInTick = false;
  #silentTicks = 0;
  #failures = 0;
  #waitMs = 0;
  /** Told already. */
  #refusal: ErrorCode | undefined;

  constructor(options: OutgoingOptions, peer: number, address: PeerAddress, on: OutgoingListeners) {
    this.#options = options;
    this.peer = peer;
    this.address = address;
    this.#on = on;
    this.#queue = new SendQueue({ bytesMax: options.queueBytesMax, messagesMax: options.queueMessagesMax });
  }

  get isUp(): boolean {
    return this.#state === "up";
  }

  /** Whether the peer has confirmed this connection within the last two ticks. */
  get isAnswered(): boolean {
    return this.isUp && this.#silentTicks < 2;
  }

  open(): void {
    this.#dial();
  }

  send(message: Uint8Array): boolean {
    if (this.#state !== "up") return this.#drop("down");
    this.#hasSentInTick = true;
    if (!this.#queue.put(message)) return this.#drop("full");
    if (this.#clear && !this.#flushing) {
      this.#flushing = true;
      // After the turn's other messages.
      queueMicrotask(() => {
        this.#flushing = false;
        this.#flush();
      });
    }
    return true;
  }

  /**
   * The peer's own connection died in silence, as after a pulled plug, and TCP may take minutes to say the
   * same of this one. A young connection stays, or two nodes would make each other dial for ever.
   */
  doubt(): void {
    const { clock, stableMs } = this.#options;
    if (this.isUp && clock.monotonicMs() - this.#upSinceMs >= stableMs) this.#failed("LINK_DOWN");
  }

  close(): void {
    this.#release("closed");
  }

  #tick(): void {
    const hasSent = this.#hasSentInTick;
    this.#hasSentInTick = false;
    this.#silentTicks += 1;
    if (this.#silentTicks > SILENT_TICKS_MAX) this.#failed("TIMED_OUT");
    else if (!hasSent && this.#clear) this.#write(HEARTBEAT);
  }

  #drop(reason: "down" | "full"): boolean {
    this.#options.meter?.count("tardigrade_peer_dropped_total", { reason });
    return false;
  }

  #flush(): void {
    if (this.#state !== "up" || !this.#clear || this.#queue.messages === 0) return;
    this.#write(this.#queue.take());
  }

  #write(bytes: Uint8Array): void {
    const stream = this.#stream as ByteStream;
    // Both may change in the write: a stream that ends tells at once.
    const clear = stream.write(bytes);
    if (this.#stream === stream) this.#clear = clear;
  }

  #dial(): void {
    const { network, clock, helloMs } = this.#options;
    this.#state = "dialling";
    this.#attempt += 1;
    const attempt = this.#attempt;
    this.#alarm = clock.alarm(helloMs, () => this.#failed("TIMED_OUT"), { background: true });
    network.connect(this.address).then(
      (stream) => {
        if (attempt === this.#attempt) this.#greet(stream);
        else stream.close();
      },
      () => {
        if (attempt === this.#attempt) this.#failed("CONNECTION_FAILED");
      },
    );
  }

  #greet(stream: ByteStream): void {
    const { clusterId, id, introduce } = this.#options;
    this.#state = "greeting";
    this.#stream = stream;
    const reader = new FrameReader({
      bodyBytesMax: GREETING_BYTES_MAX,
      onFrame: (body) => {
        if (body.length === 0) this.#silentTicks = 0;
        else this.#answered(body);
        reader.takesHeartbeats = this.isUp;
      },
    });
    this.#disposers = [
      stream.onData((bytes) => {
        const code = reader.push(bytes);
        if (code !== undefined) this.#failed(code);
      }),
      stream.onDrain(() => {
        this.#clear = true;
        this.#flush();
      }),
      stream.onClose(() => this.#failed("LINK_DOWN")),
      () => reader.stop(),
    ];
    const introduces = introduce !== undefined;
    this.#clear = stream.write(encodeHello({ clusterId, from: id, to: this.peer, introduces }));
    if (introduces && this.#stream === stream) this.#clear = stream.write(encodeIntroduction(introduce()));
  }

  #answered(body: Uint8Array): void {
    const answer = this.#state === "greeting" ? decodeAnswer(body) : undefined;
    if (answer === undefined) this.#failed("PEER_HELLO");
    else if (answer.version !== PEER_PROTOCOL_VERSION) this.#refused("PEER_VERSION");
    else if (answer.code !== 0) this.#refused(codeOfNumber(answer.code) ?? "PEER_HELLO");
    else if (answer.nodeId !== this.peer) this.#refused("NODE_FOREIGN");
    else this.#welcomed();
  }

  #welcomed(): void {
    const { clock, logger } = this.#options;
    this.#alarm();
    this.#alarm = onBeat(TICK_MS, clock, () => this.#tick());
    this.#silentTicks = 0;
    this.#state = "up";
    this.#upSinceMs = clock.monotonicMs();
    this.#refusal = undefined;
    logger?.info("a peer is connected", { peer: this.peer, ...this.address });
    this.#on.up(true);
  }

  #refused(code: ErrorCode): void {
    const { refusedMs, logger } = this.#options;
    if (code !== this.#refusal) {
      this.#refusal = code;
      logger?.error(`a peer refuses this node: ${ERRORS[code].help}`, {
        ...{ code, peer: this.peer },
        ...this.address,
      });
    }
    this.#failed(code, refusedMs);
    if (code === "NODE_REPLACED") this.#on.replaced();
  }

  #failed(code: ErrorCode, waitMsMin = 0): void {
    if (this.#state === "closed" || this.#state === "waiting") return;
    const { clock, backoff, stableMs, meter, logger } = this.#options;
    const wasUp = this.#state === "up";
    meter?.count("tardigrade_peer_connections_ended_total", { direction: "out", code });
    if (wasUp) logger?.info("a peer is lost", { code, peer: this.peer, ...this.address });
    if (wasUp && clock.monotonicMs() - this.#upSinceMs >= stableMs) {
      this.#failures = 0;
      this.#waitMs = 0;
    }
    this.#failures += 1;
    this.#waitMs = backoff(this.#failures, this.#waitMs);
    this.#release("waiting");
    this.#alarm = clock.alarm(Math.max(this.#waitMs, waitMsMin), () => this.#dial(), { background: true });
    if (wasUp) this.#on.up(false);
  }

  #release(state: "waiting" | "closed"): void {
    this.#state = state;
    this.#attempt += 1;
    this.#alarm();
    for (const dispose of this.#disposers) dispose();
    this.#disposers = [];
    this.#queue.clear();
    this.#clear = false;
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.close();
  }
}

/** Throws what send() of a transport throws for a message that no frame takes. */
export function checkMessage(message: Uint8Array, frameBytesMax: number): void {
  if (message.length === 0)
    throw new TardigradeError("ARGUMENT", "A message between nodes must have at least one byte.");
  if (message.length <= frameBytesMax) return;
  throw new TardigradeError(
    "FRAME_OVERSIZE",
    `A message of ${message.length} bytes is longer than the ${frameBytesMax} bytes that fit in a frame; send it in parts.`,
    { context: { component: "transport", operation: "send" } },
  );
}
