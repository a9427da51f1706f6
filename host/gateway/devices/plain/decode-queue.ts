/**
 * Holds messages in their order for a decoder that takes its time, or while the gateway starts. A burst waits
 * here, and what is left when the gateway shuts down is decoded first.
 */
import { TardigradeError } from "../../../../protocols/error.ts";

/** Payloads that wait for one decoder. */
export const WAITING_BYTES_MAX = 16 * 1024 * 1024;
export const WAITING_MAX = 20_000;
/** As many at once as keep a thread busy. */
const AT_ONCE = 8;

export class DecodeQueue {
  readonly #waiting: { readonly bytes: number; readonly decode: () => Promise<void> }[] = [];
  /** How many of #waiting are done already. */
  #from = 0;
  #bytes = 0;
  #running = 0;
  #idle: (() => void)[] = [];

  /** `decode` never rejects. Throws QUEUE_FULL. */
  push(bytes: number, decode: () => Promise<void>): void {
    if (this.#waiting.length - this.#from >= WAITING_MAX || this.#bytes + bytes > WAITING_BYTES_MAX) {
      const message =
        `A message was skipped, because ${this.#waiting.length - this.#from} messages (${this.#bytes} ` +
        "bytes) are already waiting for the decoder.";
      throw new TardigradeError("QUEUE_FULL", message);
    }
    this.#bytes += bytes;
    this.#waiting.push({ bytes, decode });
    this.#pump();
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  /** Resolves when nothing waits. */
  idle(): Promise<void> {
    if (this.#running === 0) return Promise.resolve();
    return new Promise((resolve) => this.#idle.push(resolve));
  }

  #pump(): void {
    while (this.#running < AT_ONCE) {
      const next = this.#waiting[this.#from];
      if (next === undefined) break;
      this.#from += 1;
      // Taken off in large pieces: a shift for each would move all of them.
      if (this.#from > 1024) {
        this.#waiting.splice(0, this.#from);
        this.#from = 0;
      }
      this.#running += 1;
      void next.decode().finally(() => {
        this.#running -= 1;
        this.#bytes -= next.bytes;
        this.#pump();
      });
    }
    if (this.#running === 0) for (const resolve of this.#idle.splice(0)) resolve();
  }
}
