/** The packets that a client sends (MQTT 3.1, 3.1.1 and 5, section 3), read out of their bytes. */
import { REASON } from "../io/mqtt/reason-codes.ts";
import { type ByteReader, textOf } from "./byte-reader.ts";
import { ALLOWED, PROPERTY, type Properties, readProperties } from "./properties.ts";
import { ProtocolError } from "./protocol-error.ts";

export type Version = 3 | 4 | 5;
export type Qos = 0 | 1 | 2;

export const TYPE = {
  connect: 1,
  connack: 2,
  publish: 3,
  puback: 4,
  pubrec: 5,
  pubrel: 6,
  pubcomp: 7,
  subscribe: 8,
  suback: 9,
  unsubscribe: 10,
  unsuback: 11,
  pingreq: 12,
  pingresp: 13,
  disconnect: 14,
} as const;

export interface Will {
  readonly topic: string;
  readonly payload: Buffer;
  readonly qos: Qos;
  readonly retain: boolean;
  readonly delayS: number;
  readonly expiryS: number | undefined;
  readonly properties: Buffer | undefined;
}

export interface Connect {
  readonly version: Version;
  /**
   * mosquitto and others set a bit beside the version when they bridge: they want no echo, and the retain
   * flag as it was.
   */
  readonly isBridge: boolean;
  readonly clientId: string;
  readonly isClean: boolean;
  readonly keepAliveS: number;
  readonly username: string | undefined;
  readonly password: string | undefined;
  readonly will: Will | undefined;
  readonly properties: Properties | undefined;
}

export interface Publish {
  readonly topic: string;
  readonly payload: Buffer;
  readonly qos: Qos;
  readonly retain: boolean;
  /** 0 at QoS 0. */
  readonly messageId: number;
  readonly isRepeated: boolean;
  readonly alias: number;
  readonly expiryS: number | undefined;
  readonly properties: Buffer | undefined;
}

export interface SubscriptionRequest {
  readonly filter: string;
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  /** 0 always, 1 for a new subscription, 2 never: whether retained messages are sent. */
  readonly retainHandling: number;
}

export interface Subscribe {
  readonly messageId: number;
  readonly identifier: number | undefined;
  readonly requests: readonly SubscriptionRequest[];
}

const NAMES: Readonly<Record<string, readonly number[]>> = { MQIsdp: [3], MQTT: [4, 5] };
const BRIDGE_BIT = 0x80;

/** Throws a fault of reason versionUnsupported for a version that is unknown, else of what is wrong. */
export function readConnect(reader: ByteReader): Connect {
  const name = reader.text();
  const versions = NAMES[name];
  // [MQTT-3.1.2-1]: this may be no MQTT at all.
  if (versions === undefined) throw new ProtocolError(REASON.malformed, "the protocol's name is not MQTT");
  const level = reader.u8();
  const version = (level & ~BRIDGE_BIT) as Version;
  if (!versions.includes(version))
    throw new ProtocolError(REASON.versionUnsupported, `protocol version ${level} is unknown`);
  const flags = reader.u8();
  // [MQTT-3.1.2-3].
  if ((flags & 1) !== 0) throw new ProtocolError(REASON.malformed, "the reserved flag of CONNECT is set");
  const keepAliveS = reader.u16();
  const properties = version === 5 ? readProperties(reader, ALLOWED.connect) : undefined;
  const clientId = reader.text();
  const will = (flags & 4) === 0 ? withoutWill(flags) : readWill(reader, flags, version);
  const username = (flags & 0x80) === 0 ? undefined : reader.text();
  // [MQTT-3.1.2-22] of 3.1.1: a password needs a name there.
  if (version === 4 && (flags & 0xc0) === 0x40)
    throw new ProtocolError(REASON.malformed, "a password came without a user name");
  const password = (flags & 0x40) === 0 ? undefined : reader.binary().toString("utf8");
  if (reader.left > 0) throw new ProtocolError(REASON.malformed, "CONNECT has extra bytes at its end");
  return {
    ...{ version, isBridge: level > BRIDGE_BIT, clientId, isClean: (flags & 2) !== 0, keepAliveS },
    ...{ username, password, will, properties },
  };
}

/** [MQTT-3.1.2-11], [MQTT-3.1.2-13]: without a will its flags are 0. */
function withoutWill(flags: number): undefined {
  if ((flags & 0x38) !== 0) throw new ProtocolError(REASON.malformed, "CONNECT has will flags but no will");
}

function readWill(reader: ByteReader, flags: number, version: Version): Will {
  const qos = qosOf((flags >> 3) & 3);
  const properties = version === 5 ? readProperties(reader, ALLOWED.will) : undefined;
  const topic = topicOf(reader.binary());
  // [MQTT-4.7.3-1].
  if (topic === "") throw new ProtocolError(REASON.topicInvalid, "a will has no topic");
  return {
    ...{ topic, payload: Buffer.from(reader.binary()), qos, retain: (flags & 0x20) !== 0 },
    delayS: properties?.numbers.get(PROPERTY.willDelay) ?? 0,
    expiryS: properties?.numbers.get(PROPERTY.messageExpiry),
    properties: properties?.passed,
  };
}

/** `topicOf` may know the text of bytes that come again and again. */
export function readPublish(
  reader: ByteReader,
  flags: number,
  { version, nameOf }: { readonly version: Version; readonly nameOf: (bytes: Buffer) => string },
): Publish {
  const qos = qosOf((flags >> 1) & 3);
  const isRepeated = (flags & 8) !== 0;
  // [MQTT-3.3.1-2].
  if (qos === 0 && isRepeated) throw new ProtocolError(REASON.malformed, "DUP is set at QoS 0");
  const topic = nameOf(reader.binary());
  const messageId = qos === 0 ? 0 : readMessageId(reader);
  const properties = version === 5 ? readProperties(reader, ALLOWED.publish) : undefined;
  return {
    ...{ topic, qos, retain: (flags & 1) !== 0, messageId, isRepeated },
    payload: reader.bytes.subarray(reader.at, reader.end),
    alias: properties === undefined ? 0 : aliasOf(properties),
    expiryS: properties?.numbers.get(PROPERTY.messageExpiry),
    properties: properties?.passed,
  };
}

/** [MQTT-3.3.2-8]: 0 is no alias. */
function aliasOf({ numbers }: Properties): number {
  const alias = numbers.get(PROPERTY.topicAlias);
  if (alias === 0) throw new ProtocolError(REASON.aliasInvalid, "a topic alias is 0");
  return alias ?? 0;
}

export function readSubscribe(reader: ByteReader, version: Version): Subscribe {
  const messageId = readMessageId(reader);
  const properties = version === 5 ? readProperties(reader, ALLOWED.subscribe) : undefined;
  const requests: SubscriptionRequest[] = [];
  while (reader.left > 0) {
    const filter = reader.text();
    const options = reader.u8();
    // [MQTT-3.8.3-5], [MQTT-3-8.3-4] of 3.1.1: reserved bits.
    if ((options & (version === 5 ? 0xc0 : 0xfc)) !== 0 || options >> 4 === 3)
      throw new ProtocolError(REASON.malformed, "a subscription uses reserved options");
    requests.push({
      ...{ filter, qos: qosOf(options & 3), noLocal: (options & 4) !== 0 },
      retainAsPublished: (options & 8) !== 0,
      retainHandling: (options >> 4) & 3,
    });
  }
  // [MQTT-3.8.3-2].
  if (requests.length === 0) throw new ProtocolError(REASON.protocolError, "SUBSCRIBE names no topic filter");
  return { messageId, identifier: properties?.numbers.get(PROPERTY.subscriptionIdentifier), requests };
}

export function readUnsubscribe(
  reader: ByteReader,
  version: Version,
): { readonly messageId: number; readonly filters: readonly string[] } {
  const messageId = readMessageId(reader);
  if (version === 5) readProperties(reader, ALLOWED.unsubscribe);
  const filters: string[] = [];
  while (reader.left > 0) filters.push(reader.text());
  // [MQTT-3.10.3-2].
  if (filters.length === 0)
    throw new ProtocolError(REASON.protocolError, "UNSUBSCRIBE names no topic filter");
  return { messageId, filters };
}

/** PUBACK, PUBREC, PUBREL and PUBCOMP. */
export function readAnswer(
  reader: ByteReader,
  version: Version,
): { readonly messageId: number; readonly reason: number } {
  const messageId = readMessageId(reader);
  const reason = version === 5 && reader.left > 0 ? reader.u8() : 0;
  if (reader.left > 0) readProperties(reader, ALLOWED.answer);
  return { messageId, reason };
}

export function readDisconnect(
  reader: ByteReader,
  version: Version,
): { readonly reason: number; readonly sessionExpiryS: number | undefined } {
  if (version !== 5 || reader.left === 0) return { reason: 0, sessionExpiryS: undefined };
  const reason = reader.u8();
  const properties = reader.left === 0 ? undefined : readProperties(reader, ALLOWED.disconnect);
  return { reason, sessionExpiryS: properties?.numbers.get(PROPERTY.sessionExpiry) };
}

/** [MQTT-3.3.2-2]: a topic has no wildcards. */
export function topicOf(bytes: Buffer): string {
  const topic = textOf(bytes);
  if (topic.includes("#") || topic.includes("+"))
    throw new ProtocolError(REASON.topicInvalid, "a topic has wildcards");
  return topic;
}

/** [MQTT-3.3.1-4]. */
function qosOf(bits: number): Qos {
  if (bits === 3) throw new ProtocolError(REASON.malformed, "QoS 3 is not valid");
  return bits as Qos;
}

/** [MQTT-2.2.1-3]. */
function readMessageId(reader: ByteReader): number {
  const id = reader.u16();
  if (id === 0) throw new ProtocolError(REASON.protocolError, "a packet identifier is 0");
  return id;
}
