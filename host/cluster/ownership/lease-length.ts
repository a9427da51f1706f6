/**
 * Chooses between a short lease, which makes a failover quick, and a long one, which a busy machine does not
 * lose. A member begins with the long lease, and takes the short one once its renewals have been punctual for
 * a while. One late renewal brings the long lease back, and makes the next wait longer.
 */
const CALM_MS = 30_000;
const CALM_MS_MAX = 86_400_000;
/** After this long on the short lease, earlier trouble is forgotten. */
const FORGIVEN_MS = 3_600_000;
/** A renewal is late if it takes this share of the short lease, counted from when it was due. */
const LATE_SHARE = 1 / 4;
/** The wait grows by these factors. Losing the lease has moved devices, and being late has done no harm. */
const AFTER_LATE = 2;
const AFTER_LOSS = 16;

export class LeaseLength {
  readonly #longMs: number;
  readonly #shortMs: number;
  #calmMs = CALM_MS;
  #punctualSinceMs: number | undefined;
  #isShort = false;

  constructor(longMs: number, shortMs: number) {
    this.#longMs = longMs;
    this.#shortMs = shortMs;
  }

  get wantedMs(): number {
    return this.#isShort ? this.#shortMs : this.#longMs;
  }

  /** A renewal that was due at `dueMs` has been confirmed at `nowMs`. */
  renewed(dueMs: number, nowMs: number): void {
    if (nowMs - dueMs > LATE_SHARE * this.#shortMs) return this.#lengthen(this.#isShort ? AFTER_LATE : 1);
    this.#punctualSinceMs ??= nowMs;
    const punctualMs = nowMs - this.#punctualSinceMs;
    this.#isShort = punctualMs >= this.#calmMs;
    if (punctualMs >= this.#calmMs + FORGIVEN_MS) this.#calmMs = CALM_MS;
  }

  lost(leaseMs: number): void {
    this.#lengthen(leaseMs < this.#longMs ? AFTER_LOSS : 1);
  }

  #lengthen(factor: number): void {
    this.#calmMs = Math.min(this.#calmMs * factor, CALM_MS_MAX);
    this.#punctualSinceMs = undefined;
    this.#isShort = false;
  }
}
