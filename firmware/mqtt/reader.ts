/**
 * Reads MQTT packets from the stream, however the stream splits them. It keeps the start of a packet that is
 * too long and skips the rest, because closing the connection would only bring a retained message again.
 *
 *   BODY: [up to BODY_BYTES of the packet's body][SKIP_BYTES, which skipped bytes overwrite]
 */
import { MESSAGE_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { MQTT_PROTOCOL } from "../../assembly/errors/codes.generated";
import { hal_stream_read } from "./hal";

/** The longest message fits, with its topic and its packet id. */
export const BODY_BYTES: i32 = MESSAGE_BYTES_MAX + 80;
const SKIP_BYTES: i32 = 64;
export const BODY: usize = memory.data(BODY_BYTES + SKIP_BYTES);
/** A length has at most four bytes (MQTT 3.1.1, 2.2.3). */
const HEADER_BYTES_MAX: i32 = 5;

export const READ_NOTHING: i32 = 0;
export const READ_PART: i32 = 1;
export const READ_PACKET: i32 = 2;

let type: u32 = 0;
let headerBytes: i32 = 0;
let hasHeader: bool = false;
let length: i32 = 0;
let filled: i32 = 0;

export function readerClear(): void {
  headerBytes = 0;
  hasHeader = false;
}

/**
 * Reads from the stream once. Returns one of the READ_ constants, or a cause. After READ_PACKET, the packet
 * is valid until the next call.
 */
export function readerStep(): i32 {
  const at = hasHeader ? min(filled, BODY_BYTES) : 0;
  const room = at < BODY_BYTES ? BODY_BYTES - at : SKIP_BYTES;
  const count = hal_stream_read(BODY + <usize>at, hasHeader ? min(length - filled, room) : 1);
  if (count <= 0) return count;
  if (hasHeader) filled += count;
  else if (!takeHeaderByte(load<u8>(BODY))) return -MQTT_PROTOCOL;
  if (!hasHeader || filled < length) return READ_PART;
  readerClear();
  return READ_PACKET;
}

/** Returns the packet's first byte. */
export function packetType(): u32 {
  return type;
}
/** Returns the length of the packet's body, which may be more than BODY_BYTES. */
export function packetLength(): i32 {
  return length;
}
export function packetU16(offset: i32): u32 {
  const at = BODY + <usize>offset;
  return ((<u32>load<u8>(at)) << 8) | load<u8>(at, 1);
}

function takeHeaderByte(byte: u32): bool {
  headerBytes += 1;
  if (headerBytes == 1) {
    type = byte;
    length = 0;
    filled = 0;
    // A broker sends only CONNACK, PUBLISH, PUBACK, SUBACK and PINGRESP to this client. Checking now names a
    // server of another protocol at once, where waiting for its "body" would end in a timeout.
    return byte == 0x20 || byte >> 4 == 3 || byte == 0x40 || byte == 0x90 || byte == 0xd0;
  }
  length |= <i32>((byte & 127) << (7 * (headerBytes - 2)));
  hasHeader = byte < 128;
  return hasHeader || headerBytes < HEADER_BYTES_MAX;
}
