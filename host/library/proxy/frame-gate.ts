/** Passes a service's WebSocket bytes on unchanged, and follows the frames so that it can end between two. */
import { Transform, type TransformCallback } from "node:stream";

/** A close frame with the status 1001, "going away" (RFC 6455, 5.5.1 and 7.4.1). */
const GOING_AWAY = Buffer.of(0x88, 2, 0x03, 0xe9);
const CLOSE_OPCODE = 8;
/** These values of the 7-bit length say that the real length follows in so many bytes (RFC 6455, 5.2). */
const LENGTH_BYTES: Readonly<Record<number, number>> = { 126: 2, 127: 8 };

export class FrameGate extends Transform {
  /** The part of the next frame's header that has passed. */
  readonly #header: number[] = [];
  #payloadLeft = 0;
  #hasClose = false;
  #state: "open" | "closing" | "closed" = "open";

  /** Sends a close frame after the frame that is under way, and drops all later ones. */
  goAway(): void {
    if (this.#state !== "open" || this.writableEnded) return;
    this.#state = "closing";
    this.#closeIfDue();
  }

  override _transform(chunk: Buffer, _encoding: string, done: TransformCallback): void {
    let at = 0;
    while (at < chunk.length && (this.#state === "open" || !this.#isBetweenFrames())) {
      const payload = Math.min(this.#payloadLeft, chunk.length - at);
      this.#payloadLeft -= payload;
      if (payload === 0) this.#readHeader(chunk[at] ?? 0);
      at += Math.max(payload, 1);
    }
    if (at > 0) this.push(chunk.subarray(0, at));
    this.#closeIfDue();
    done();
  }

  #isBetweenFrames(): boolean {
    return this.#payloadLeft === 0 && this.#header.length === 0;
  }

  /** A service must not mask its frames, so the header ends with the length. */
  #readHeader(byte: number): void {
    this.#header.push(byte);
    const [first = 0, second = 0, ...extended] = this.#header;
    const length = second & 0x7f;
    if (this.#header.length < 2 + (LENGTH_BYTES[length] ?? 0)) return;
    this.#payloadLeft = extended.length === 0 ? length : extended.reduce((sum, next) => sum * 256 + next);
    this.#hasClose ||= (first & 0x0f) === CLOSE_OPCODE;
    this.#header.length = 0;
  }

  #closeIfDue(): void {
    if (this.#state !== "closing" || !this.#isBetweenFrames()) return;
    this.#state = "closed";
    if (!this.#hasClose) this.push(GOING_AWAY);
  }
}
