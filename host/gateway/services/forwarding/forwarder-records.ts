/**
 * What the forwarder's journal holds, in bytes.
 *
 * ```
 *   header  "TFWD" u32, version u32, salt u32, CRC-32 u32
 *   record  length u32, CRC-32 (seeded with the salt) u32, type u8, messageId u16, offset f64,
 *           topic length u16, topic, payload
 *           type 1 publish, 2 pubrel, 3 removed, 4 cursor, 5 refused, 6 part
 * ```
 * - A cursor's topic is the client id that the flows were sent under, its payload this folder's own part of
 *   one.
 * - Parts are publishes that count only if the record after them is whole: all pieces of a message are there,
 *   or none.
 * - Reading ends at the first record that is not whole: what follows was never synced, so nobody was told of
 *   it.
 * - Version 1 had no types 5 and 6, and nothing in a cursor's topic and payload.
 */

import { concat } from "../../../../protocols/bytes.ts";
import { crc32 } from "../../../../protocols/crc.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import type { OutgoingPacket } from "../../../io/seams.ts";

const MAGIC = 0x44574654;
const VERSION = 2;
const VERSIONS_READ: readonly number[] = [1, VERSION];
const HEADER_BYTES = 16;
const RECORD_HEAD_BYTES = 8;
const FIXED_BYTES = 13;
export const TYPE = { publish: 1, pubrel: 2, removed: 3, cursor: 4, refused: 5, part: 6 } as const;

export interface Flow extends OutgoingPacket {
  /** Offset of the log record that it was made of. */
  readonly offset: number;
}

export interface Recovered {
  readonly flows: ReadonlyMap<number, Flow>;
  readonly lastOffset: number;
  readonly session: string | undefined;
  readonly unique: string | undefined;
}

export const NOTHING: Recovered = { flows: new Map(), lastOffset: -1, session: undefined, unique: undefined };

/** Throws FORMAT_VERSION. A file whose header is damaged counts as none. */
export function replay(bytes: Uint8Array): Recovered {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (bytes.length < HEADER_BYTES || view.getUint32(0, true) !== MAGIC) return NOTHING;
  if (view.getUint32(12, true) !== crc32(bytes.subarray(0, 12))) return NOTHING;
  const version = view.getUint32(4, true);
  if (!VERSIONS_READ.includes(version)) {
    throw new TardigradeError(
      "FORMAT_VERSION",
      `The forwarder's journal has format version ${version}, but this version of Tardigrade reads only ` +
        `${VERSIONS_READ.join(" and ")}.`,
    );
  }
  const flows = new Map<number, Flow>();
  let { lastOffset, session, unique } = NOTHING;
  let parts: Flow[] = [];
  for (const { type, flow } of recordsOf(bytes, view.getUint32(8, true))) {
    if (type === TYPE.part) {
      parts.push(flow);
      continue;
    }
    for (const part of parts) flows.set(part.messageId, part);
    parts = [];
    if (flow.offset > lastOffset) lastOffset = flow.offset;
    if (type === TYPE.cursor) {
      session = flow.topic === "" ? undefined : flow.topic;
      unique = flow.payload.length === 0 ? undefined : new TextDecoder().decode(flow.payload);
    } else apply(flows, type, flow);
  }
  return { flows, lastOffset, session, unique };
}

function apply(flows: Map<number, Flow>, type: number, flow: Flow): void {
  const before = flows.get(flow.messageId);
  const isAnew = type === TYPE.publish && before?.offset === flow.offset;
  if (type === TYPE.removed || (type === TYPE.publish && !isAnew)) flows.delete(flow.messageId);
  if (type === TYPE.publish) flows.set(flow.messageId, flow);
  // What was published is kept until the end of its flow: a receiver may forget it before that.
  if (type === TYPE.pubrel) flows.set(flow.messageId, { ...(before ?? flow), state: "pubrel" });
  if (type === TYPE.refused && before !== undefined) {
    flows.set(flow.messageId, { ...before, state: "refused" });
  }
}

function* recordsOf(
  bytes: Uint8Array,
  salt: number,
): Generator<{ readonly type: number; readonly flow: Flow }> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let at = HEADER_BYTES;
  while (at + RECORD_HEAD_BYTES + FIXED_BYTES <= bytes.length) {
    const end = at + RECORD_HEAD_BYTES + view.getUint32(at, true);
    if (end > bytes.length || end < at + RECORD_HEAD_BYTES + FIXED_BYTES) return;
    if (view.getUint32(at + 4, true) !== crc32(bytes.subarray(at + RECORD_HEAD_BYTES, end), salt)) return;
    yield decodeFlow(bytes.subarray(at + RECORD_HEAD_BYTES, end));
    at = end;
  }
}

export function imageOf(content: Recovered, salt: number): Uint8Array {
  const header = new Uint8Array(HEADER_BYTES);
  const view = new DataView(header.buffer);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, VERSION, true);
  view.setUint32(8, salt, true);
  view.setUint32(12, crc32(header.subarray(0, 12)), true);
  const records = [...content.flows.values()].flatMap((flow) => {
    if (flow.state === "publish") return [encodeFlow(TYPE.publish, flow, salt)];
    const state = encodeFlow(TYPE[flow.state], withoutContent(flow), salt);
    return flow.topic === "" ? [state] : [encodeFlow(TYPE.publish, flow, salt), state];
  });
  return concat([header, encodeCursor(content, salt), ...records]);
}

export function encodeCursor(
  { lastOffset, session = "", unique = "" }: Omit<Recovered, "flows">,
  salt: number,
): Uint8Array {
  const payload = new TextEncoder().encode(unique);
  const cursor: Flow = { state: "publish", messageId: 0, topic: session, payload, offset: lastOffset };
  return encodeFlow(TYPE.cursor, cursor, salt);
}

export function withoutContent(flow: Flow): Flow {
  return { ...flow, topic: "", payload: new Uint8Array(0) };
}

export function encodeFlow(type: number, flow: Flow, salt: number): Uint8Array {
  const topic = new TextEncoder().encode(flow.topic);
  const length = FIXED_BYTES + topic.length + flow.payload.length;
  const bytes = new Uint8Array(RECORD_HEAD_BYTES + length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, length, true);
  view.setUint8(8, type);
  view.setUint16(9, flow.messageId, true);
  view.setFloat64(11, flow.offset, true);
  view.setUint16(19, topic.length, true);
  bytes.set(topic, RECORD_HEAD_BYTES + FIXED_BYTES);
  bytes.set(flow.payload, RECORD_HEAD_BYTES + FIXED_BYTES + topic.length);
  return resalted(bytes, salt);
}

export function resalted(bytes: Uint8Array, salt: number): Uint8Array {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  view.setUint32(4, crc32(bytes.subarray(RECORD_HEAD_BYTES), salt), true);
  return bytes;
}

function decodeFlow(bytes: Uint8Array): { readonly type: number; readonly flow: Flow } {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const type = view.getUint8(0);
  const topicEnd = FIXED_BYTES + view.getUint16(11, true);
  return {
    type,
    flow: {
      state: type === TYPE.pubrel ? "pubrel" : "publish",
      messageId: view.getUint16(1, true),
      offset: view.getFloat64(3, true),
      topic: new TextDecoder().decode(bytes.subarray(FIXED_BYTES, topicEnd)),
      payload: bytes.slice(topicEnd),
    },
  };
}
