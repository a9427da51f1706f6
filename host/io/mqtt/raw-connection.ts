/** One connection of the forwarder. mqtt.js logs in and subscribes, and the caller writes the publishes. */
import type { IClientOptions, MqttClient, Packet } from "mqtt";
import { type Ack, AckReader } from "./acknowledgements.ts";
import { connectBroker, DOWN_BYTES_MAX } from "./connect.ts";
import type { BrokerLogin } from "./login.ts";
import { sendAtOnce } from "./no-delay.ts";
import { encodePublish, encodePubrel } from "./publish-packets.ts";
import type { Peer } from "./qos2-packet.ts";
import { REASON, reasonText } from "./reason-codes.ts";

const RECEIVE_MAX = 65_535;
/** MQTT 3.1.1 states no limit; this is below common defaults (mosquitto 20, HiveMQ 10). */
const RECEIVE_MAX_UNTOLD = 10;
const CONNECT_MS = 10_000;
/** The reason code of an UNSUBACK for a filter that had no subscription (MQTT 5, section 3.11.3). */
const NO_SUBSCRIPTION = 0x11;
const PINGREQ = Uint8Array.of(0xc0, 0);

/** A message that no consumer takes for data. */
export interface Probe {
  readonly topic: string;
  readonly payload: Uint8Array;
}

export type Outcome = "accepted" | "closed" | "unanswered" | { readonly refused: string };

/** Returns the end of a sentence that says what went wrong, or undefined if nothing did. */
export function problemOf(outcome: Outcome): string | undefined {
  if (typeof outcome === "object") return `the broker refuses it (${outcome.refused})`;
  return {
    accepted: undefined,
    closed: "the broker closes the connection",
    unanswered: "the broker does not answer",
  }[outcome];
}

export interface Ending {
  readonly wasUp: boolean;
  /** There was a server at the address. */
  readonly isReached: boolean;
  /** Reason code of a CONNACK that refuses. */
  readonly refused: number | undefined;
  /** Reason code of a DISCONNECT. */
  readonly reason: number | undefined;
  readonly error: Error | undefined;
}

const UNREACHED = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH|PROXY_FAILED/;

/** mqtt.js needs one for its subscription; ours are below it (qos2-sender.ts). */
const OWN_ID = 65_535;
const SUBSCRIBE_ID: NonNullable<IClientOptions["messageIdProvider"]> = {
  allocate: () => OWN_ID,
  getLastAllocated: () => OWN_ID,
  register: () => true,
  deallocate: () => {},
  clear: () => {},
};

/** One connection, from its greeting to its end. */
export class Connection {
  readonly #client: MqttClient;
  readonly #version: number;
  #pending: Uint8Array[] = [];
  #wasUp = false;
  #ended = false;
  /** What waits for each open ping, those of the keep-alive included. */
  readonly #pings: (() => void)[] = [];
  readonly #over = Promise.withResolvers<"closed">();
  #refused: number | undefined;
  #reason: number | undefined;
  #error: Error | undefined;
  /** Subscriptions and probes share a packet id, so each waits for the one before. */
  #asking: Promise<unknown> = Promise.resolve();
  /** How long a subscription or a probe waits for its answer. */
  answerMs = CONNECT_MS;
  onUp: (connection: Connection, peer: Peer | undefined) => void = () => {};
  onAnswer: (answer: Ack) => void = () => {};
  onMessage: (topic: string, payload: Uint8Array) => void = () => {};
  onEnd: (ending: Ending) => void = () => {};

  constructor(login: BrokerLogin, options: IClientOptions) {
    this.#version = options.protocolVersion ?? 4;
    this.#client = connectBroker(
      login,
      {
        reconnectPeriod: 0,
        connectTimeout: CONNECT_MS,
        queueQoSZero: false,
        resubscribe: false,
        // Its table of all 65,536 numbers as buffers would stay in memory.
        writeCache: false,
        messageIdProvider: SUBSCRIBE_ID,
        ...options,
      },
      DOWN_BYTES_MAX,
    );
    sendAtOnce(this.#client);
    this.#client.on("connect", (connack) => {
      this.#wasUp = true;
      this.onUp(this, this.#peerOf(connack));
    });
    this.#client.on("disconnect", ({ reasonCode }) => {
      this.#reason = reasonCode;
    });
    this.#client.on("message", (topic, payload) => this.onMessage(topic, payload));
    this.#client.on("packetsend", ({ cmd }) => cmd === "pingreq" && this.#pings.push(() => {}));
    this.#client.on("packetreceive", ({ cmd }) => cmd === "pingresp" && this.#pings.shift()?.());
    const reader = new AckReader((answer) => this.onAnswer(answer));
    this.#client.stream.prependListener("data", (bytes: Uint8Array) => reader.read(bytes));
    this.#client.on("error", (error) => {
      this.#error ??= error;
      const { code } = error as { readonly code?: unknown };
      if (this.#wasUp || typeof code !== "number") return;
      this.#refused = code;
      // Not every broker closes the connection that it has refused.
      this.#client.stream.destroy();
    });
    this.#client.on("close", () => this.#closed());
  }

  /** What is written in one turn goes out in one piece. */
  write(bytes: Uint8Array): void {
    if (this.#pending.length === 0) queueMicrotask(() => this.#flush());
    this.#pending.push(bytes);
  }

  get isOpen(): boolean {
    return !this.#ended;
  }

  /**
   * Calls back when the broker has read all that was written before, and never after the connection's end.
   */
  ping(answered: () => void): void {
    this.#pings.push(() => this.isOpen && answered());
    this.write(PINGREQ);
  }

  subscribe(filters: readonly string[], qos: 0 | 1): Promise<Outcome> {
    return this.#ask((settle) =>
      this.#client.subscribe([...filters], { qos }, (_error, _granted, packet) => {
        if (packet !== undefined) settle(outcomeOf(Math.max(...packet.granted.map(Number))));
      }),
    );
  }

  /** Resolves with false if the broker says that there was no such subscription, which only MQTT 5 can. */
  async unsubscribe(filter: string): Promise<boolean> {
    let hasExisted = true;
    await this.#ask((settle) =>
      this.#client.unsubscribe(filter, (_error, packet) => {
        if (packet?.cmd !== "unsuback") return;
        hasExisted = packet.granted?.[0] !== NO_SUBSCRIPTION;
        settle("accepted");
      }),
    );
    return hasExisted;
  }

  /** Publishes one message, to see what the broker does with it. */
  async probe({ topic, payload }: Probe, qos: 1 | 2): Promise<Outcome> {
    const { onAnswer } = this;
    const [messageId, version] = [OWN_ID, this.#version === 5 ? 5 : 4] as const;
    const outcome = await this.#ask((settle) => {
      this.onAnswer = ({ cmd, reason, messageId: answered }) => {
        if (answered !== messageId) return;
        if (cmd === "pubrec" && reason < REASON.unspecified) this.write(encodePubrel(messageId));
        else settle(outcomeOf(reason));
      };
      this.write(
        encodePublish({ messageId, topic: Buffer.from(topic), payload }, { version, qos, isRepeated: false }),
      );
    });
    this.onAnswer = onAnswer;
    return outcome;
  }

  #ask(send: (settle: (outcome: Outcome) => void) => void): Promise<Outcome> {
    const asked = this.#asking.then((): Promise<Outcome> => {
      const { promise, resolve } = Promise.withResolvers<Outcome>();
      const timer = setTimeout(resolve, this.answerMs, "unanswered");
      if (this.isOpen) send(resolve);
      return Promise.race([promise, this.#over.promise]).finally(() => clearTimeout(timer));
    });
    this.#asking = asked;
    return asked;
  }

  async end(): Promise<void> {
    // By force: waiting for what is in flight would wait for a broker that may be gone. The store has it.
    await this.#client.endAsync(true);
  }

  #flush(): void {
    const bytes = Buffer.concat(this.#pending);
    this.#pending = [];
    if (!this.#ended && this.#client.stream.writable) this.#client.stream.write(bytes);
  }

  /** Undefined where the broker takes neither QoS 1 nor 2. */
  #peerOf({ sessionPresent, properties }: Extract<Packet, { cmd: "connack" }>): Peer | undefined {
    const hasSession = sessionPresent;
    if (this.#version !== 5) {
      const untold = { receiveMax: RECEIVE_MAX_UNTOLD, packetBytesMax: Number.POSITIVE_INFINITY };
      return { version: 4, qos: 2, hasSession, ...untold };
    }
    const { maximumQoS = 2, receiveMaximum = RECEIVE_MAX, maximumPacketSize } = properties ?? {};
    if (maximumQoS === 0) return undefined;
    return {
      version: 5,
      qos: maximumQoS === 1 ? 1 : 2,
      hasSession,
      receiveMax: receiveMaximum,
      packetBytesMax: maximumPacketSize ?? Number.POSITIVE_INFINITY,
    };
  }

  #closed(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#over.resolve("closed");
    const error = this.#error;
    this.onEnd({
      wasUp: this.#wasUp,
      isReached: !UNREACHED.test(`${(this.#error as { code?: unknown } | undefined)?.code} ${error}`),
      refused: this.#refused,
      reason: this.#reason,
      error,
    });
    this.#client.end(true);
  }
}

function outcomeOf(reason: number): Outcome {
  return reason < REASON.unspecified ? "accepted" : { refused: reasonText(reason) };
}
