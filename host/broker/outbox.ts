/**
 * Outgoing packets of one client. Packets of one turn are written side by side into one chunk and handed to
 * the socket together: a system call for each acknowledgement would cost more than all the rest of a
 * message's way.
 */
import type { ClientSocket } from "./client-socket.ts";

const CHUNK_BYTES = 16 * 1024;
/** What is left of a chunk goes to the next who writes; less is not worth it. */
const LEFT_BYTES_MIN = 1024;
/** Chunks that wait for a writer; as many are needed as clients get something in one turn. */
const POOL_MAX = 64;
/** A larger payload goes out from where it lies. */
const COPIED_BYTES_MAX = 2048;
const EMPTY = Buffer.alloc(0);

interface Piece {
  readonly chunk: Buffer;
  readonly at: number;
}

/** So that a client that says nothing takes no chunk. */
export class ChunkPool {
  readonly #free: Piece[] = [];

  take(bytes: number): Piece {
    const piece = this.#free.pop();
    if (piece !== undefined && piece.chunk.length - piece.at >= bytes) return piece;
    return { chunk: Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, bytes)), at: 0 };
  }

  give(chunk: Buffer, at: number): void {
    if (chunk.length - at >= LEFT_BYTES_MIN && this.#free.length < POOL_MAX) this.#free.push({ chunk, at });
  }
}

export class Outbox {
  readonly #socket: ClientSocket;
  readonly #pool: ChunkPool;
  readonly #onDirty: () => void;
  /** Chunk in which the next packet is written, at `at`; see room(). */
  chunk: Buffer = EMPTY;
  at = 0;
  /** Start of what was not handed to the socket yet. */
  #from = 0;
  #parts: Buffer[] = [];
  #partBytes = 0;
  #isDirty = false;

  /** `onDirty` is called when there is something to flush. */
  constructor(socket: ClientSocket, pool: ChunkPool, onDirty: () => void) {
    this.#socket = socket;
    this.#pool = pool;
    this.#onDirty = onDirty;
  }

  /** Bytes that the system has not taken yet. */
  get waitingBytes(): number {
    return this.#socket.writableLength + this.#partBytes + this.at - this.#from;
  }

  /** Makes place for so many bytes at `at` of `chunk`. */
  room(bytes: number): void {
    if (this.at + bytes > this.chunk.length) {
      this.#cutPart();
      const { chunk, at } = this.#pool.take(bytes);
      this.chunk = chunk;
      this.at = at;
      this.#from = at;
    }
    if (this.#isDirty) return;
    this.#isDirty = true;
    this.#onDirty();
  }

  /** Bytes that nobody changes any more. */
  put(bytes: Buffer): void {
    if (bytes.length <= COPIED_BYTES_MAX) {
      this.room(bytes.length);
      bytes.copy(this.chunk, this.at);
      this.at += bytes.length;
      return;
    }
    this.room(0);
    this.#cutPart();
    this.#parts.push(bytes);
    this.#partBytes += bytes.length;
  }

  flush(): void {
    this.#isDirty = false;
    this.#cutPart();
    this.#pool.give(this.chunk, this.at);
    this.chunk = EMPTY;
    this.at = 0;
    this.#from = 0;
    const parts = this.#parts;
    if (parts.length === 0) return;
    this.#parts = [];
    this.#partBytes = 0;
    if (!this.#socket.writable) return;
    if (parts.length === 1) {
      this.#socket.write(parts[0] as Buffer);
      return;
    }
    this.#socket.cork();
    for (const part of parts) this.#socket.write(part);
    this.#socket.uncork();
  }

  #cutPart(): void {
    if (this.at === this.#from) return;
    const part = this.chunk.subarray(this.#from, this.at);
    this.#parts.push(part);
    this.#partBytes += part.length;
    this.#from = this.at;
  }
}
