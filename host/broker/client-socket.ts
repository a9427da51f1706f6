/** The part of Node's socket that the broker uses, and the same over the network seam's ByteStream. */
import { EventEmitter } from "node:events";
import type { ByteStream } from "../io/seams.ts";

export interface ClientSocket {
  readonly remoteAddress?: string | undefined;
  readonly destroyed: boolean;
  readonly writable: boolean;
  readonly writableLength: number;
  on(event: "data", listener: (chunk: Buffer) => void): unknown;
  on(event: "drain" | "error" | "close", listener: () => void): unknown;
  write(bytes: Buffer): unknown;
  cork(): void;
  uncork(): void;
  pause(): unknown;
  resume(): unknown;
  setNoDelay(noDelay: boolean): unknown;
  readonly setTimeout: (ms: number, onTimeout: () => void) => unknown;
  end(): unknown;
  destroy(): unknown;
  destroySoon(): void;
}

export class StreamSocket extends EventEmitter implements ClientSocket {
  readonly writableLength = 0;
  destroyed = false;
  readonly #stream: ByteStream;
  /** Chunks that arrived while the socket was paused or had no listener. */
  readonly #unread: Buffer[] = [];
  #isPaused = false;

  constructor(stream: ByteStream) {
    super();
    this.#stream = stream;
    stream.onData((bytes) => {
      this.#unread.push(Buffer.from(bytes));
      this.#flow();
    });
    stream.onClose(() => this.destroy());
    this.on("newListener", () => queueMicrotask(() => this.#flow()));
  }

  get writable(): boolean {
    return !this.destroyed;
  }

  write(bytes: Buffer): void {
    this.#stream.write(bytes);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    queueMicrotask(() => this.#flow());
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.#stream.close();
    queueMicrotask(() => this.emit("close"));
  }

  // A ByteStream sends what it was given before it closes, and has nothing to tune.
  readonly end = this.destroy;
  readonly destroySoon = this.destroy;
  cork(): void {}
  uncork(): void {}
  setNoDelay(): void {}
  readonly setTimeout = (): void => undefined;

  #flow(): void {
    while (!this.#isPaused && !this.destroyed && this.#unread.length > 0 && this.listenerCount("data") > 0)
      this.emit("data", this.#unread.shift());
  }
}
