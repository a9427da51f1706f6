/** The receiving side of QoS 2 as brokers have it, with their limits and habits; in simulated time. */
import mqttPacket, { type Packet } from "mqtt-packet";
import type { Ack } from "../../../host/io/mqtt/acknowledgements.ts";
import type { Peer } from "../../../host/io/mqtt/qos2-packet.ts";
import type { Clock } from "../../../host/io/seams.ts";

const QUOTA_EXCEEDED = 0x97;
const NOT_AUTHORIZED = 0x87;

export interface Habits {
  /**
   * Holds a message back until its release, as mosquitto does; else it is passed on when it comes, as by
   * aedes.
   */
  readonly holds?: boolean;
  /** Said when it takes a connection. */
  readonly receiveMax?: number;
  /** Flows that there really is room for; what is beyond is refused. */
  readonly room?: number;
  /** The connection ends at a refusal for want of room, and the refusal is lost with it. */
  readonly endsAtRefusal?: boolean;
  /** Payloads beyond it end the connection. */
  readonly endsAtBytes?: number;
  readonly refusedTopic?: string;
  readonly latencyMs?: number;
}

export class Qos2Receiver {
  readonly habits: Habits;
  readonly #clock: Clock;
  readonly #flows = new Map<number, string>();
  #hasSession = false;
  #connection = 0;
  /** Payloads in the order of delivery. */
  readonly delivered: string[] = [];
  /** Publishes beyond the window that it told. */
  violations = 0;

  constructor(clock: Clock, habits: Habits = {}) {
    this.#clock = clock;
    this.habits = habits;
  }

  /** Restarts without persistence. */
  forget(): void {
    this.#flows.clear();
    this.#hasSession = false;
  }

  /** Is killed: it knows the session from its last save, and nothing of what it held. */
  kill(): void {
    this.#flows.clear();
  }

  /** A flow of somebody else with the same client id. */
  leave(messageId: number): void {
    this.#flows.set(messageId, "another's");
    this.#hasSession = true;
  }

  /** The way to write to it; answers and the end come as they would. */
  connect(sender: { readonly answer: (answer: Ack) => void; readonly ended: () => void }): {
    readonly peer: Peer;
    readonly write: (bytes: Uint8Array) => void;
  } {
    this.#connection += 1;
    const connection = this.#connection;
    const isThis = (): boolean => connection === this.#connection;
    const later = (call: () => void): void => {
      this.#clock.alarm(this.habits.latencyMs ?? 1, () => {
        if (isThis()) call();
      });
    };
    const parser = mqttPacket.parser({ protocolVersion: 5 });
    parser.on("packet", (packet: Packet) => {
      if (!isThis()) return;
      const answer = this.#take(packet);
      if (answer === undefined) {
        this.cut();
        sender.ended();
      } else later(() => sender.answer(answer));
    });
    const { receiveMax = 65_535 } = this.habits;
    const peer: Peer = {
      ...{ version: 5, qos: 2, hasSession: this.#hasSession, receiveMax },
      packetBytesMax: Number.POSITIVE_INFINITY,
    };
    this.#hasSession = true;
    return { peer, write: (bytes) => later(() => parser.parse(Buffer.from(bytes))) };
  }

  /** The connection is gone, and all that is on the way. */
  cut(): void {
    this.#connection += 1;
  }

  #take(packet: Packet): Ack | undefined {
    const messageId = packet.messageId ?? 0;
    if (packet.cmd === "publish") {
      const text = packet.payload.toString();
      if (text.length > (this.habits.endsAtBytes ?? Number.POSITIVE_INFINITY)) return undefined;
      if (packet.topic === this.habits.refusedTopic)
        return { cmd: "pubrec", messageId, reason: NOT_AUTHORIZED };
      if (!this.#flows.has(messageId)) {
        if (this.#flows.size >= (this.habits.receiveMax ?? 65_535)) this.violations += 1;
        if (this.#flows.size >= (this.habits.room ?? Number.POSITIVE_INFINITY)) {
          return this.habits.endsAtRefusal === true
            ? undefined
            : { cmd: "pubrec", messageId, reason: QUOTA_EXCEEDED };
        }
        this.#flows.set(messageId, text);
        if (this.habits.holds !== true) this.delivered.push(text);
      }
      return { cmd: "pubrec", messageId, reason: 0 };
    }
    const held = this.#flows.get(messageId);
    if (held !== undefined && this.habits.holds === true) this.delivered.push(held);
    this.#flows.delete(messageId);
    return { cmd: "pubcomp", messageId, reason: 0 };
  }
}
