/**
 * A policy for each key: a breaker for each host, a limit for each user. The table is bounded: at `keysMax`
 * the idle policy that was longest unused makes room, and if none is idle the new key is refused. A policy
 * that makes room is forgotten, not closed, so that its calls under way go on.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { isIdle } from "./idle.ts";
import { argument, whole } from "./policy.ts";

const KEYS_MAX = 1024;
/** A new key looks at this many policies at most. The next one goes on where it has stopped. */
const LOOKS_MAX = 1024;

export interface KeyedOptions {
  /** The maximum number of keys, from 1 to 1,000,000. Default 1,024. Beyond it, a new key replaces an idle policy, or is refused. */
  readonly keysMax?: number;
}

export class Keyed<P> implements Iterable<readonly [string, P]> {
  readonly #make: (key: string) => P;
  readonly #keysMax: number;
  readonly #mayForget: (policy: P) => boolean;
  /** Longest unused first. */
  readonly #policies = new Map<string, P>();

  constructor(
    make: (key: string) => P,
    { keysMax = KEYS_MAX }: KeyedOptions = {},
    mayForget: (policy: P) => boolean = isIdle,
  ) {
    if (typeof make !== "function")
      throw argument(
        "keyed",
        "keyed() takes a function that makes a key's policy: keyed(() => circuitBreaker()).",
      );
    this.#make = make;
    this.#mayForget = mayForget;
    this.#keysMax = whole("keyed", "keysMax", keysMax, { min: 1, max: 1_000_000 });
  }

  get size(): number {
    return this.#policies.size;
  }

  /**
   * Returns the key's policy, and creates it if the key is new. Throws POOL_FULL if there are `keysMax` keys,
   * and it finds no idle policy to replace.
   */
  of(key: string): P {
    const known = this.#policies.get(key);
    if (known !== undefined) this.#policies.delete(key);
    else if (this.#policies.size >= this.#keysMax) this.#makeRoom();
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

  #makeRoom(): void {
    let looks = Math.min(this.#policies.size, LOOKS_MAX);
    for (const [key, policy] of this.#policies) {
      const mayForget = this.#mayForget(policy);
      this.#policies.delete(key);
      if (mayForget) return;
      // A policy that is not idle counts as used now.
      this.#policies.set(key, policy);
      if (--looks === 0) break;
    }
    throw new TardigradeError(
      "POOL_FULL",
      `keyed() has no room for a new key, because its ${this.#keysMax} policies are in use. Raise keysMax.`,
      { context: { component: "keyed" } },
    );
  }
}
