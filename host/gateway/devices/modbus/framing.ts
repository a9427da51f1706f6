/**
 * Finds the answer to a request in the bytes that arrive. Requests and answers are RTU frames on both sides:
 * unit, function, data and checksum. Over TCP a header with a transaction number replaces the checksum.
 */

import { concat } from "../../../../protocols/bytes.ts";
import type { ModbusDriver } from "../../../io/devices/modbus-driver.ts";

export interface Framing {
  /** Begins to wait for the answer to a request, and returns the bytes to send. */
  begin(request: Uint8Array): Uint8Array;
  /** Returns the answer once it is complete. "broken" means that the connection must be replaced. */
  receive(bytes: Uint8Array): Uint8Array | "broken" | undefined;
  /** Stops waiting. Returns false if the connection must be replaced. */
  giveUp(): boolean;
}

interface FramingParts {
  readonly crc: ModbusDriver["crc"];
  /** Bytes were skipped, because they were not the answer that was due. */
  readonly onStray: (count: number) => void;
}

const CRC_BYTES = 2;
const EXCEPTION_BIT = 0x80;
/** An RTU frame has at most 256 bytes, and an adapter may echo the request before it. */
const KEPT_BYTES_MAX = 512;
const HEADER_BYTES = 6;
const BODY_BYTES = { min: 3, max: 254 } as const;

/**
 * Returns the length of the answer without its checksum, if `bytes` begin like an answer to the request: with
 * its unit and function, and the right number of data bytes or the echo of a write.
 */
export function answerBytes(request: Uint8Array, bytes: Uint8Array): number | undefined {
  const [unit, code = 0] = request;
  if (bytes[0] !== unit) return undefined;
  if (bytes[1] === (code | EXCEPTION_BIT)) return 3;
  if (bytes[1] !== code) return undefined;
  if (code > 4) return startsWith(bytes, request.subarray(0, 6)) ? 6 : undefined;
  const count = wordAt(request, 4);
  const dataBytes = code > 2 ? 2 * count : Math.ceil(count / 8);
  return bytes[2] === dataBytes ? 3 + dataBytes : undefined;
}

/** USB adapters hide the pauses between frames, so an answer is recognised by its content and checksum. */
export class RtuFraming implements Framing {
  readonly #parts: FramingParts;
  #request: Uint8Array | undefined;
  #received: Uint8Array = new Uint8Array();
  /** Some RS-485 adapters receive what they send, and the echo of a single write looks like its answer. */
  #echoes = false;

  constructor(parts: FramingParts) {
    this.#parts = parts;
  }

  begin(request: Uint8Array): Uint8Array {
    this.#request = request;
    return request;
  }

  receive(bytes: Uint8Array): Uint8Array | undefined {
    const request = this.#request;
    if (request === undefined) return void this.#parts.onStray(bytes.length);
    const all = concat([this.#received, bytes]);
    const isRead = (request[1] as number) <= 4;
    let echoBytes = 0;
    for (let at = 0; at < all.length; at += 1) {
      const rest = all.subarray(at);
      if (echoBytes === 0 && (isRead || this.#echoes) && startsWith(rest, request)) {
        echoBytes = request.length;
        at += echoBytes - 1;
        continue;
      }
      const length = answerBytes(request, rest);
      if (length === undefined || rest.length < length + CRC_BYTES) continue;
      const frame = withCrc(rest.subarray(0, length), this.#parts.crc);
      if (!startsWith(rest, frame)) continue;
      if (isRead) this.#echoes = echoBytes > 0;
      this.#end(all.length - frame.length - echoBytes);
      return frame;
    }
    if (all.length > KEPT_BYTES_MAX) this.#parts.onStray(all.length - KEPT_BYTES_MAX);
    this.#received = all.subarray(-KEPT_BYTES_MAX);
    return undefined;
  }

  giveUp(): boolean {
    this.#end(this.#received.length);
    return true;
  }

  #end(strayBytes: number): void {
    if (strayBytes > 0) this.#parts.onStray(strayBytes);
    this.#request = undefined;
    this.#received = new Uint8Array();
  }
}

export class TcpFraming implements Framing {
  readonly #parts: FramingParts;
  #request: Uint8Array | undefined;
  #received: Uint8Array = new Uint8Array();
  #transaction = 0;

  constructor(parts: FramingParts) {
    this.#parts = parts;
  }

  begin(request: Uint8Array): Uint8Array {
    this.#request = request;
    this.#transaction = (this.#transaction + 1) & 0xffff;
    const body = request.subarray(0, -CRC_BYTES);
    return concat([Uint8Array.of(this.#transaction >> 8, this.#transaction, 0, 0, 0, body.length), body]);
  }

  receive(bytes: Uint8Array): Uint8Array | "broken" | undefined {
    let all = concat([this.#received, bytes]);
    let answer: Uint8Array | undefined;
    while (all.length >= HEADER_BYTES) {
      const length = wordAt(all, 4);
      // A TCP frame has no checksum, so after stray bytes nothing marks the start of the next one.
      if (wordAt(all, 2) !== 0 || length < BODY_BYTES.min || length > BODY_BYTES.max) {
        this.#parts.onStray(all.length);
        return "broken";
      }
      if (all.length < HEADER_BYTES + length) break;
      const body = all.subarray(HEADER_BYTES, HEADER_BYTES + length);
      const request = wordAt(all, 0) === this.#transaction ? this.#request : undefined;
      if (request !== undefined && answerBytes(request, body) === length) {
        answer = withCrc(body, this.#parts.crc);
        this.#request = undefined;
      } else this.#parts.onStray(HEADER_BYTES + length);
      all = all.subarray(HEADER_BYTES + length);
    }
    this.#received = all;
    return answer;
  }

  giveUp(): boolean {
    this.#request = undefined;
    if (this.#received.length > 0) this.#parts.onStray(this.#received.length);
    return this.#received.length === 0;
  }
}

function withCrc(body: Uint8Array, crc: ModbusDriver["crc"]): Uint8Array {
  const sum = crc(body);
  return concat([body, Uint8Array.of(sum, sum >> 8)]);
}

function wordAt(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
}

function startsWith(bytes: Uint8Array, start: Uint8Array): boolean {
  return start.every((byte, at) => bytes[at] === byte);
}
