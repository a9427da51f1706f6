/**
 * Finds nodes that are not where the store says. When all have moved there is no majority to record new
 * addresses, so this works below the store: whoever dials a recorded address is connected to where the node
 * with that key was found. With the majority back, each node records its address as after any move.
 */
import { growingDelayMs } from "../../core/policy/growing-delay.ts";
import type { Clock, Logger, Random } from "../../io/seams.ts";
import type { Member } from "./member.ts";

/** Between searches; doubled while a node stays missing. */
const PAUSE_MS = { first: 2000, most: 30_000 };
/** Clients keep the addresses that they were opened with. Beyond it the oldest is forgotten. */
const FORMER_MAX = 256;

export interface LocatorOptions {
  readonly members: () => readonly Member[];
  /** This node, and where it always reaches itself. */
  readonly self: Target;
  /** Never rejects. */
  readonly hints: () => Promise<readonly string[]>;
  /** The fingerprint of the key that is proven there. */
  readonly probe: (address: string) => Promise<string>;
  readonly onMoved: (found: Target) => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export type Target = Pick<Member, "address" | "fingerprint">;

export class Locator {
  readonly #options: LocatorOptions;
  /** By fingerprint; good as long as the store says `recorded`. */
  readonly #found = new Map<string, { readonly recorded: string; readonly address: string }>();
  /** Fingerprints by the addresses that were recorded for them. */
  readonly #former = new Map<string, string>();
  readonly #missing = new Set<string>();
  #searches = 0;
  #searchedMs = Number.NEGATIVE_INFINITY;

  constructor(options: LocatorOptions) {
    this.#options = options;
  }

  /** `dial` must refuse any other key than the one it is given. Its failure begins a search. */
  async connect<T>(address: string, dial: (address: string, fingerprint?: string) => Promise<T>): Promise<T> {
    const member = this.#meant(address);
    if (member === undefined) return dial(address);
    const { fingerprint } = member;
    try {
      const connection = await dial(this.#whereIs(member), fingerprint);
      this.#missing.delete(fingerprint);
      return connection;
    } catch (error) {
      if (!this.#missing.has(fingerprint)) this.#searches = 0;
      this.#missing.add(fingerprint);
      void this.#search();
      throw error;
    }
  }

  #whereIs({ fingerprint, address }: Member): string {
    const { self } = this.#options;
    if (fingerprint === self.fingerprint) return self.address;
    const found = this.#found.get(fingerprint);
    return found?.recorded === address ? found.address : address;
  }

  /**
   * While nodes that swapped addresses record them, one address stands for two. Each protocol names whom it
   * wants in its greeting, and dials again when it got the other.
   */
  #meant(address: string): Member | undefined {
    const members = this.#options.members();
    for (const member of members) this.#former.set(member.address, member.fingerprint);
    if (this.#former.size > FORMER_MAX) this.#former.delete(this.#former.keys().next().value ?? "");
    const there = members.filter((member) => member.address === address || this.#whereIs(member) === address);
    const chosen = there[Math.floor(this.#options.random.unit() * there.length)];
    return chosen ?? members.find(({ fingerprint }) => fingerprint === this.#former.get(address));
  }

  async #search(): Promise<void> {
    const { clock, hints, members } = this.#options;
    if (clock.monotonicMs() - this.#searchedMs < growingDelayMs(PAUSE_MS, this.#searches)) return;
    this.#searchedMs = Number.POSITIVE_INFINITY;
    const addresses = new Set([...members().map(({ address }) => address), ...(await hints())]);
    await Promise.allSettled([...addresses].map((address) => this.#probe(address)));
    this.#searchedMs = clock.monotonicMs();
    this.#searches += 1;
  }

  async #probe(address: string): Promise<void> {
    const { probe, members, onMoved, logger } = this.#options;
    const fingerprint = await probe(address);
    const member = members().find((one) => one.fingerprint === fingerprint);
    if (member === undefined) return;
    // A node that answers where it is recorded is not looked for elsewhere.
    if (!this.#missing.delete(fingerprint) && address !== member.address) return;
    if (address === this.#whereIs(member) || fingerprint === this.#options.self.fingerprint) return;
    this.#found.set(fingerprint, { recorded: member.address, address });
    logger.info("a node was found at another address", { node: member.gateway, address });
    onMoved({ fingerprint, address });
  }
}
