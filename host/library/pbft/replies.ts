/**
 * Who waits for the responses to a bundle. A bundle may be decided before the client's own copy arrives, so
 * the newest responses are kept; beyond the bound such a copy is ordered once more.
 */
type Respond = (response: Uint8Array) => void;

const KEPT_BYTES_MAX = 4 * 1024 * 1024;
/** What a bundle's place in the map costs. */
const PLACE_BYTES = 256;

const bytesOf = (responses: readonly Uint8Array[]): number =>
  responses.reduce((sum, { length }) => sum + length + PLACE_BYTES, PLACE_BYTES);

export class Replies {
  readonly #waiting = new Map<string, Respond>();
  readonly #kept = new Map<string, readonly Uint8Array[]>();
  #keptBytes = 0;

  /** False when the responses are not there. */
  repeat(nonce: string, respond: Respond): boolean {
    const responses = this.#kept.get(nonce);
    for (const response of responses ?? []) respond(response);
    return responses !== undefined;
  }

  await(nonce: string, respond: Respond): void {
    this.#waiting.set(nonce, respond);
  }

  /** True when somebody waited. */
  give(nonce: string, responses: readonly Uint8Array[]): boolean {
    if (!this.#kept.has(nonce)) {
      this.#kept.set(nonce, responses);
      this.#keptBytes += bytesOf(responses);
    }
    const respond = this.#waiting.get(nonce);
    if (respond !== undefined) this.repeat(nonce, respond);
    for (const [oldest, kept] of this.#kept) {
      if (this.#keptBytes <= KEPT_BYTES_MAX) break;
      this.#kept.delete(oldest);
      this.#keptBytes -= bytesOf(kept);
    }
    return this.#waiting.delete(nonce);
  }

  /** A snapshot has passed over slots; clients ask again. */
  forgetWaiting(): void {
    this.#waiting.clear();
  }
}
