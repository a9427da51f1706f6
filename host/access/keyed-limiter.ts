/**
 * One rate limit for each key that comes from outside (an address, a name). Unlike in keyed(), the key that
 * was longest unused always makes room. Otherwise anybody could lock out all others by filling the table.
 */
import type { Core } from "../core/core.ts";
import { Keyed } from "../core/policy/keyed.ts";
import { createRateLimit, type RateLimit } from "../core/policy/rate-limit.ts";
import type { Clock } from "../io/seams.ts";

export const KEYS_MAX = 1024;

export class KeyedLimiter {
  readonly #limiters: Keyed<RateLimit>;

  constructor(create: () => RateLimit, keysMax: number = KEYS_MAX) {
    this.#limiters = new Keyed(create, { keysMax }, () => true);
  }

  /** True when a token was taken. */
  take(key: string): boolean {
    return this.#limiters.of(key).tryAcquire() === 0;
  }

  /**
   * Milliseconds until one could be taken, 0 when now. A key that nobody used yet has room and takes none in
   * the table.
   */
  waitMs(key: string): number {
    return this.#limiters.peek(key)?.waitMs() ?? 0;
  }

  close(): void {
    for (const [, limiter] of this.#limiters) limiter.close();
    this.#limiters.clear();
  }
}

/** Failures that may come at once, and how often one more is forgiven. */
export const FAILURES = { limit: 6, periodMs: 60_000, burst: 5 } as const;
export const ADDRESS_FAILURES = { limit: 30, periodMs: 60_000, burst: 30 } as const;

export function limiter(
  { core, clock }: { readonly core: Core; readonly clock: Clock },
  rate: { readonly limit: number; readonly periodMs?: number; readonly burst: number },
): KeyedLimiter {
  return new KeyedLimiter(() => createRateLimit({ core, clock }, rate));
}
