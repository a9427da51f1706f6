/** Reads MQTT's data types (version 5, section 1.5) from a packet. One instance a connection. */
import { isUtf8 } from "node:buffer";
import { REASON } from "../io/mqtt/reason-codes.ts";
import { ProtocolError } from "./protocol-error.ts";

const EMPTY = Buffer.alloc(0);
const VARINT_BYTES_MAX = 4;

export class ByteReader {
  bytes: Buffer = EMPTY;
  at = 0;
  end = 0;

  reset(bytes: Buffer, at: number, end: number): void {
    this.bytes = bytes;
    this.at = at;
    this.end = end;
  }

  get left(): number {
    return this.end - this.at;
  }

  u8(): number {
    this.#need(1);
    return this.bytes[this.at++] as number;
  }

  u16(): number {
    this.#need(2);
    const value = ((this.bytes[this.at] as number) << 8) | (this.bytes[this.at + 1] as number);
    this.at += 2;
    return value;
  }

  u32(): number {
    return this.u16() * 0x1_0000 + this.u16();
  }

  varint(): number {
    let value = 0;
    for (let count = 0; count < VARINT_BYTES_MAX; count += 1) {
      const byte = this.u8();
      value += (byte & 0x7f) * 2 ** (7 * count);
      if (byte < 0x80) return value;
    }
    throw new ProtocolError(REASON.malformed, "a variable byte integer has more than four bytes");
  }

  /** A view of the packet's own bytes. */
  binary(): Buffer {
    const length = this.u16();
    this.#need(length);
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }

  text(): string {
    return textOf(this.binary());
  }

  #need(bytes: number): void {
    if (this.at + bytes > this.end) throw new ProtocolError(REASON.malformed, "a packet ends too early");
  }
}

/** [MQTT-1.5.4-1], [MQTT-1.5.4-2]: well-formed UTF-8 without U+0000. */
export function textOf(bytes: Buffer): string {
  if (!isUtf8(bytes) || bytes.includes(0))
    throw new ProtocolError(REASON.malformed, "a string is not valid UTF-8, or contains a null character");
  return bytes.toString("utf8");
}
