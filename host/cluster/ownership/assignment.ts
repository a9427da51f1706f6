/**
 * Devices that one member may serve: those that the settled membership and every one adopted since give it.
 *
 * ```
 *   settled on 1207     adopted 1260     adopted 1301
 *        mine       and     mine     and     mine       ──►  mine still, under the epoch of 1207
 *                                       1301 settles    ──►  all that 1301 gives, under a new epoch
 * ```
 * A member gives up what it loses as soon as it adopts a membership, and serves what it gains once all have
 * adopted it. So two members never serve a device at once: the second begins when the first has adopted a
 * membership that takes the device away, or the first's lease is over.
 *
 * A member that has died does not adopt, and counts as alive until its lease ends. Meanwhile the others serve
 * all that they gain, except what the membership that it adopted last gives to it.
 *
 * The epoch is the store's revision at which the membership was seen to be settled. It rises from each owner
 * of a device to the next: the first one's membership was settled before the second's was written.
 */
import type { Core } from "../../core/core.ts";
import { createPlacement, type Placement } from "../../core/placement.ts";
import type { Laggard, Membership } from "./membership.ts";

/** Memberships that are adopted and do not hold yet. With more, nothing is served until one holds. */
const PENDING_MAX = 8;

/** Devices whose owner is remembered, since each message asks for it. */
const KNOWN_MAX = 10_000;

export class Assignment {
  readonly #core: Core;
  readonly #id: string;
  #settled: Placement | undefined;
  /** Members that may still serve what their own placement gives them. */
  #laggards: readonly { readonly id: string; readonly placement: Placement }[] = [];
  #epoch = 0;
  readonly #pending: Placement[] = [];
  /** What #isMine() said since the placements changed. */
  readonly #known = new Map<string, boolean>();
  readonly #owners = new Map<string, string | undefined>();
  /** The last one adopted. */
  #membership: Membership = { members: [], revision: 0 };

  constructor(core: Core, id: string) {
    this.#core = core;
    this.#id = id;
  }

  /** The last one adopted. */
  get membership(): Membership {
    return this.#membership;
  }
  get isSettled(): boolean {
    return this.#settled !== undefined && this.#pending.length === 0 && this.#laggards.length === 0;
  }

  /** Fencing token under which the device is served, 0 when it is not. Throws ARGUMENT above 1,024 bytes. */
  epoch(device: string): number {
    let isMine = this.#known.get(device);
    if (isMine === undefined) {
      isMine = this.#isMine(device);
      if (this.#known.size >= KNOWN_MAX) this.#known.clear();
      this.#known.set(device, isMine);
    }
    return isMine ? this.#epoch : 0;
  }

  #isMine(device: string): boolean {
    if (this.#settled === undefined) return false;
    if (this.#laggards.some(({ id, placement }) => placement.owner(device) === id)) return false;
    return [this.#settled, ...this.#pending].every((placement) => placement.owner(device) === this.#id);
  }

  /** Owner of the device by the last membership adopted, settled or not. */
  owner(device: string): string | undefined {
    if (!this.#owners.has(device)) {
      if (this.#owners.size >= KNOWN_MAX) this.#owners.clear();
      this.#owners.set(device, (this.#pending.at(-1) ?? this.#settled)?.owner(device));
    }
    return this.#owners.get(device);
  }

  /** Serves only what this membership gives, too. It names one member at least. */
  adopt(membership: Membership): void {
    this.#known.clear();
    this.#owners.clear();
    this.#pending.push(this.#placementOf(membership));
    this.#membership = membership;
    if (this.#pending.length <= PENDING_MAX) return;
    this.#settled?.[Symbol.dispose]();
    this.#settled = undefined;
    this.#pending.shift()?.[Symbol.dispose]();
  }

  /**
   * The last membership adopted holds, as was seen at that revision of the store, except for what the
   * laggards may still serve.
   */
  settle(revision: number, laggards: readonly Laggard[] = []): void {
    if (this.#pending.length === 0 && this.#laggards.length === 0) return;
    this.#drop();
    this.#settled = this.#placementOf(this.#membership);
    this.#laggards = laggards.map(({ id, membership }) => ({ id, placement: this.#placementOf(membership) }));
    this.#epoch = revision;
  }

  /** Nothing is served any more. */
  end(): void {
    this.#drop();
    this.#membership = { members: [], revision: 0 };
    this.#epoch = 0;
  }

  #placementOf({ members }: Membership): Placement {
    const nodes = members.map(({ id, weight }) => ({ id, weight }));
    return createPlacement(this.#core, { kind: "rendezvous", nodes });
  }

  #drop(): void {
    for (const { placement } of this.#laggards) placement[Symbol.dispose]();
    this.#laggards = [];
    this.#known.clear();
    this.#owners.clear();
    this.#settled?.[Symbol.dispose]();
    this.#settled = undefined;
    for (const placement of this.#pending.splice(0)) placement[Symbol.dispose]();
  }
}
