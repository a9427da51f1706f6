/**
 * Builds MQTT 3.1.1 packets in a queue of bytes, and hands that queue to the stream. A packet is queued whole
 * or not at all.
 *
 *   QUEUE: [bytes that wait for the stream][type][length, 2 bytes][body so far]
 *                                          ^ queued                            ^ end
 */
import { MESSAGE_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { hal_mqtt_setting, hal_stream_write } from "./hal";
import { PREFIX } from "./settings";
import { writeAscii } from "./text";

/** The longest message fits, with its topic and its header. */
export const QUEUE_BYTES: i32 = MESSAGE_BYTES_MAX + 88;
export const QUEUE: usize = memory.data(QUEUE_BYTES);
const HEADER_BYTES: i32 = 3;

let queued: i32 = 0;
/** It goes beyond QUEUE_BYTES when the packet does not fit. Nothing is written there. */
let end: i32 = 0;

export function writerClear(): void {
  queued = 0;
}
export function writerQueued(): i32 {
  return queued;
}

/** Returns the count of bytes that the stream took, or its cause of failure. */
export function writerFlush(): i32 {
  let total = 0;
  while (queued > 0) {
    const taken = hal_stream_write(QUEUE, queued);
    if (taken <= 0) return taken < 0 ? taken : total;
    queued -= taken;
    total += taken;
    memory.copy(QUEUE, QUEUE + <usize>taken, queued);
  }
  return total;
}

export function packetStart(): void {
  end = queued + HEADER_BYTES;
}

/** Queues the packet, with `type` as its first byte. Returns false if there is no room for it. */
export function packetEnd(type: u32): bool {
  if (end > QUEUE_BYTES) return false;
  const at = QUEUE + <usize>queued;
  const length = end - queued - HEADER_BYTES;
  store<u8>(at, <u8>type);
  if (length < 128) {
    store<u8>(at, <u8>length, 1);
    memory.copy(at + 2, at + 3, length);
    end -= 1;
  } else {
    store<u8>(at, <u8>(length | 128), 1);
    store<u8>(at, <u8>(length >> 7), 2);
  }
  queued = end;
  return true;
}

export function putByte(value: u32): void {
  if (end < QUEUE_BYTES) store<u8>(QUEUE + <usize>end, <u8>value);
  end += 1;
}
export function putU16(value: u32): void {
  putByte(value >> 8);
  putByte(value);
}
export function putAscii(text: string): void {
  if (end + text.length <= QUEUE_BYTES) writeAscii(QUEUE + <usize>end, text);
  end += text.length;
}

/** Leaves room for bytes that the caller copies. Returns their address, or 0 if they do not fit. */
export function putRoom(length: i32): usize {
  const at = QUEUE + <usize>end;
  end += length;
  return end <= QUEUE_BYTES ? at : 0;
}

/** Puts a string that consists of the first `bytes` of PREFIX, followed by `rest`. */
export function putString(bytes: i32, rest: string): void {
  putU16(<u32>(bytes + rest.length));
  const at = putRoom(bytes);
  if (at != 0) memory.copy(at, PREFIX, bytes);
  putAscii(rest);
}

/** Puts a setting as a string, which is empty if the setting is not set. */
export function putSetting(which: u32): void {
  const length = max(hal_mqtt_setting(which, 0, 0), 0);
  putU16(<u32>length);
  const at = putRoom(length);
  if (at != 0) hal_mqtt_setting(which, at, length);
}
