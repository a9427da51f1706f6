/**
 * A policy for each key: a breaker for each host, a limit for each user. The table is bounded: at `keysMax`
 * the key that was longest unused makes room, and begins anew when it comes back. Its policy is forgotten,
 * not closed, so that its calls under way and in its queue go on.
 */
import { argument, whole } from "./policy.ts";

const KEYS_MAX = 1024;

export interface KeyedOptions {
  /** The maximum number of keys, from 1 to 1,000,000. Default 1,024. */
  readonly keysMax?: number;
}

export class Keyed<P> implements Iterable<readonly [string, P]> {
  readonly #make: (key: string) => P;
  readonly #keysMax: number;
  /** Longest unused first. */
  readonly #policies = new Map<string, P>();

  constructor(make: (key: string) => P, { keysMax = KEYS_MAX }: KeyedOptions = {}) {
    if (typeof make !== "function")
      throw argument(
        "keyed",
        "keyed() takes a function that makes a key's policy: keyed(() => circuitBreaker()).",
      );
    this.#make = make;
    this.#keysMax = whole("keyed", "keysMax", keysMax, { min: 1, max: 1_000_000 });
  }

  get size(): number {
    return this.#policies.size;
  }

  /** Returns the key's policy, and creates it if the key is new. */
  of(key: string): P {
    const known = this.#policies.get(key);
    if (known !== undefined) this.#policies.delete(key);
    else if (this.#policies.size >= this.#keysMax) {
      const [oldest] = this.#policies.keys();
      this.#policies.delete(oldest as string);
    }
    const policy = known ?? this.#make(key);
    this.#policies.set(key, policy);
    return policy;
  }

  /** Returns the key's policy if it has one. This does not count as a use of the key. */
  peek(key: string): P | undefined {
    return this.#policies.get(key);
  }

  /** Removes the key's policy. Returns false if it had none. */
  delete(key: string): boolean {
    return this.#policies.delete(key);
  }

  clear(): void {
    this.#policies.clear();
  }

  /** Yields the keys and their policies, least recently used first. */
  [Symbol.iterator](): Iterator<readonly [string, P]> {
    return this.#policies.entries();
  }
}
