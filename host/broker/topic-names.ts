/**
 * The topic names of one connection, and the numbers that MQTT 5 lets each side use in their place (topic
 * aliases, section 3.3.2.3.4).
 */
import { REASON } from "../io/mqtt/reason-codes.ts";
import { LEVELS_MAX } from "./filter-index.ts";
import { type Publish, topicOf } from "./packets.ts";
import { ProtocolError } from "./protocol-error.ts";

/** The most aliases that a client may define. CONNACK states it to MQTT 5 clients. */
export const ALIASES_MAX = 64;

export class TopicNames {
  readonly #clientAliasesMax: number;
  readonly #aliasesIn = new Map<number, string>();
  readonly #aliasesOut = new Map<string, number>();
  /** The topic of the last PUBLISH is cached, because devices repeat the same one. */
  #lastTopic = Buffer.alloc(0);
  #lastName = "";

  /** `clientAliasesMax` is the number of aliases that the client accepts. */
  constructor(clientAliasesMax: number) {
    this.#clientAliasesMax = clientAliasesMax;
  }

  /** Decodes a topic that the client sent. Throws a ProtocolError if it is invalid. */
  decode(bytes: Buffer): string {
    if (bytes.equals(this.#lastTopic)) return this.#lastName;
    const name = topicOf(bytes);
    if (name.length >= LEVELS_MAX && name.split("/").length > LEVELS_MAX)
      throw new ProtocolError(REASON.topicInvalid, "a topic has too many levels");
    this.#lastTopic = Buffer.from(bytes);
    this.#lastName = name;
    return name;
  }

  /** Returns a client's packet with its full topic, and remembers an alias that it defines. */
  resolve(packet: Publish): Publish {
    const { alias, topic } = packet;
    if (alias === 0 && topic !== "") return packet;
    // [MQTT-4.7.3-1].
    if (alias === 0) throw new ProtocolError(REASON.protocolError, "a topic is empty");
    // [MQTT-3.3.2-9].
    if (alias > ALIASES_MAX) throw new ProtocolError(REASON.aliasInvalid, "a topic alias is too high");
    if (topic !== "") {
      this.#aliasesIn.set(alias, topic);
      return packet;
    }
    const known = this.#aliasesIn.get(alias);
    if (known === undefined) throw new ProtocolError(REASON.protocolError, "a topic alias is not defined");
    return { ...packet, topic: known };
  }

  /** Gives an outgoing packet an alias. The first topics get as many as the client takes [MQTT-3.1.2-26]. */
  shorten(packet: { topic: Buffer; alias: number }, topic: string): void {
    if (this.#clientAliasesMax === 0) return;
    const known = this.#aliasesOut.get(topic);
    if (known !== undefined) {
      packet.alias = known;
      packet.topic = Buffer.alloc(0);
    } else if (this.#aliasesOut.size < this.#clientAliasesMax) {
      packet.alias = this.#aliasesOut.size + 1;
      this.#aliasesOut.set(topic, packet.alias);
    }
  }
}
