/**
 * Cuts a connection's bytes into packets (MQTT, section 2.1). A packet inside one chunk is looked at where it
 * lies; one that is spread over many is put together once, when its last byte is there.
 */
import { REASON } from "../io/mqtt/reason-codes.ts";
import { ProtocolError } from "./protocol-error.ts";

const LENGTH_BYTES_MAX = 4;

export interface FramerOptions {
  /** First byte, and where the rest lies after the length. */
  readonly onPacket: (first: number, bytes: Buffer, at: number, end: number) => void;
}

export class Framer {
  /** Largest packet; a larger one is an error as soon as its length is known. */
  packetBytesMax: number;
  readonly #onPacket: FramerOptions["onPacket"];
  #chunks: Buffer[] = [];
  #bytes = 0;
  /** Bytes that are needed before the packet is looked at again. */
  #needed = 0;
  #isPaused = false;

  constructor(packetBytesMax: number, { onPacket }: FramerOptions) {
    this.packetBytesMax = packetBytesMax;
    this.#onPacket = onPacket;
  }

  /** Held of packets that are not whole, or came while paused. */
  get heldBytes(): number {
    return this.#bytes;
  }

  feed(chunk: Buffer): void {
    if (this.#bytes === 0 && !this.#isPaused) return this.#cut(chunk);
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    if (!this.#isPaused && this.#bytes >= this.#needed) this.#cutHeld();
  }

  /** What comes is held until resume(). */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    if (this.#bytes > 0) this.#cutHeld();
  }

  #cutHeld(): void {
    const bytes = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks);
    this.#chunks = [];
    this.#bytes = 0;
    this.#cut(bytes);
  }

  #cut(bytes: Buffer): void {
    let at = 0;
    while (!this.#isPaused) {
      const first = bytes[at];
      if (first === undefined) return;
      let length = 0;
      let body = at + 1;
      for (let shift = 0; ; shift += 7) {
        const byte = bytes[body];
        if (byte === undefined) return this.#hold(bytes, at, 0);
        body += 1;
        length += (byte & 0x7f) * 2 ** shift;
        if (byte < 0x80) break;
        if (shift === 7 * (LENGTH_BYTES_MAX - 1))
          throw new ProtocolError(REASON.malformed, "the length of a packet has more than four bytes");
      }
      const end = body + length;
      if (end - at > this.packetBytesMax)
        throw new ProtocolError(REASON.packetTooLarge, `a packet of ${end - at} bytes is too large`);
      if (end > bytes.length) return this.#hold(bytes, at, end - at);
      this.#onPacket(first, bytes, body, end);
      at = end;
    }
    this.#hold(bytes, at, 0);
  }

  #hold(bytes: Buffer, at: number, needed: number): void {
    const rest = at === 0 ? bytes : bytes.subarray(at);
    if (rest.length === 0) return;
    this.#chunks = [rest];
    this.#bytes = rest.length;
    this.#needed = needed;
  }
}
