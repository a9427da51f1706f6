/** Memory that many holders share for what is unusually large. Each has its usual size without asking. */
export const ALLOWANCE_BYTES = 32 * 1024 * 1024;
/** What an entry of a map takes beside its text. */
export const KEY_BYTES = 100;

export class Allowance {
  readonly #usualBytes: number;
  #leftBytes = ALLOWANCE_BYTES;

  constructor(usualBytes: number) {
    this.#usualBytes = usualBytes;
  }

  /**
   * A holder wants to keep `bytes` in place of `heldBytes`. Returns false, and changes nothing, if it may
   * not.
   */
  exchange(heldBytes: number, bytes: number): boolean {
    const growth = Math.max(bytes, this.#usualBytes) - Math.max(heldBytes, this.#usualBytes);
    if (growth > this.#leftBytes) return false;
    this.#leftBytes -= growth;
    return true;
  }
}
