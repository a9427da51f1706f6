/**
 * The two packets that a QoS 2 sender writes, as MQTT 3.1.1 and 5 have them (sections 3.3 and 3.6 of both).
 */

export type MqttVersion = 4 | 5;

const PUBLISH = 0x30;
const DUP = 0x08;
const PUBREL = 0x62;
const USER_PROPERTY = 0x26;
const NO_PROPERTIES = new Uint8Array(0);
/** Bytes of the remaining length, seven bits each. */
const LENGTH_BYTES_MAX = 4;

export interface PublishShape {
  readonly version: MqttVersion;
  readonly qos: 1 | 2;
}

/** Size of the whole packet, which Maximum Packet Size limits (MQTT 5, section 3.1.2.11.4). */
export function publishBytes(topicBytes: number, payloadBytes: number, version: MqttVersion): number {
  const remaining = 2 + topicBytes + 2 + (version === 5 ? 1 : 0) + payloadBytes;
  return 1 + lengthBytes(remaining) + remaining;
}

export function encodePublish(
  packet: {
    readonly messageId: number;
    readonly topic: Uint8Array;
    readonly payload: Uint8Array;
    readonly traceparent?: string | undefined;
  },
  { version, qos, isRepeated }: PublishShape & { readonly isRepeated: boolean },
): Uint8Array {
  const { messageId, topic, payload, traceparent } = packet;
  const properties = version === 5 && traceparent !== undefined ? traceProperty(traceparent) : NO_PROPERTIES;
  const bytes = new Uint8Array(publishBytes(topic.length, properties.length + payload.length, version));
  bytes[0] = PUBLISH | (qos << 1) | (isRepeated ? DUP : 0);
  let at = 1;
  let remaining = 2 + topic.length + 2 + (version === 5 ? 1 : 0) + properties.length + payload.length;
  do {
    const more = remaining > 0x7f ? 0x80 : 0;
    bytes[at] = (remaining & 0x7f) | more;
    remaining >>>= 7;
    at += 1;
  } while (remaining > 0);
  at = writeU16(bytes, at, topic.length);
  bytes.set(topic, at);
  at = writeU16(bytes, at + topic.length, messageId);
  if (version === 5) bytes.set([properties.length, ...properties], at);
  bytes.set(payload, bytes.length - payload.length);
  return bytes;
}

/** 71 bytes, so that their length takes one. */
function traceProperty(traceparent: string): Uint8Array {
  const texts = ["traceparent", traceparent].flatMap((text) => [0, text.length, ...Buffer.from(text)]);
  return Uint8Array.of(USER_PROPERTY, ...texts);
}

export function encodePubrel(messageId: number): Uint8Array {
  return Uint8Array.of(PUBREL, 2, messageId >>> 8, messageId & 0xff);
}

function writeU16(bytes: Uint8Array, at: number, value: number): number {
  bytes[at] = value >>> 8;
  bytes[at + 1] = value & 0xff;
  return at + 2;
}

function lengthBytes(remaining: number): number {
  for (let bytes = 1; bytes < LENGTH_BYTES_MAX; bytes += 1) if (remaining < 2 ** (7 * bytes)) return bytes;
  return LENGTH_BYTES_MAX;
}
