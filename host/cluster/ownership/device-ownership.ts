/**
 * Assigns each device to one of the gateways that share a site, by weighted rendezvous hashing over those
 * that are alive. When one comes or goes, only its share moves. The store holds a membership and a key for
 * each gateway (membership.ts), nothing for a device: there may be any number, and one that was never heard
 * of has an owner already.
 *
 * ```
 *   joining ──lease, own key──► member ──membership changed──► adopting ──all adopted it──► settled
 *      ▲                                                      releases what it loses,       serves what
 *      │                                                      then says so                  it gained
 *      └──────────────────────────────── lease over, from any state ───────────────────────────┘
 * ```
 * Promise: at no time do two members own a device, as long as clocks drift apart by less than `clockShare`. A
 * member believes in its lease from when it asked for it, for the lease's time less that share. A process can
 * stand still between asking and acting, so what it does to the device carries the epoch (assignment.ts), and
 * whoever takes it refuses a lower one than it has seen (Kleppmann, "How to do distributed locking", 2016).
 * Slicer (Adya et al., OSDI 2016) and the consumer groups of Kafka (KIP-429, cooperative rebalancing) hand
 * over in the same order: first let go, then take.
 *
 * Liveness: a member that is cut off holds up the handover of its own devices until its lease ends, `leaseMs`
 * at most. One whose `release` does not resolve holds that up for as long as it lives. Other devices do not
 * wait for either. Without the store nothing changes hands, and everybody stops when their leases end.
 */

import { handledElsewhere, ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { createBackoff } from "../../core/policy/backoff.ts";
import { type Observable, Reporter } from "../../core/policy/events.ts";
import { argument, type PolicySeams, whole } from "../../core/policy/policy.ts";
import { untilBeatMs } from "../../io/beat.ts";
import { Assignment } from "./assignment.ts";
import { LeaseLength } from "./lease-length.ts";
import { MemberLease } from "./member-lease.ts";
import {
  encodeMember,
  encodeMembership,
  isMemberId,
  isWeight,
  LOCAL_MAX,
  laggardsOf,
  type MembershipView,
  memberKey,
  membershipKey,
  membershipRange,
  nextMembers,
  readMembership,
  WEIGHT_MAX,
} from "./membership.ts";
import type { DeviceOwnershipOptions, OwnershipEvents, OwnershipState } from "./ownership-options.ts";

export type { DeviceOwnershipOptions, OwnershipEvents, OwnershipState } from "./ownership-options.ts";

/** Each renewal is a request to the store, so a short lease gets no more than these. */
const QUICK_RENEWALS_MAX = 5;
const PREFIX_CHARS_MAX = 200;
const WATCHED_LOOKS_A_READ = 10;
const LOOKS_DURING_HANDOVER = 5;
/** Time for the store's answers when a member leaves: its lease ends by itself. */
const GOODBYE_MS = 2_000;
const BACKOFF = { baseMs: 50, capMs: 2_000 } as const;

/** Divides devices among running programs. It joins the group as soon as it is created. Throws ARGUMENT. */
export class DeviceOwnership implements Observable<OwnershipEvents>, AsyncDisposable {
  readonly #seams: PolicySeams;
  readonly #options: DeviceOwnershipOptions;
  readonly #reporter: Reporter<OwnershipEvents>;
  readonly #prefix: string;
  readonly #weight: number;
  readonly #leaseMs: number;
  readonly #clockShare: number;
  readonly #renewals: number;
  readonly #length: LeaseLength;
  readonly #lookMs: number;
  readonly #assignment: Assignment;
  readonly #backoff;
  #lease: MemberLease | undefined;
  /** While the key moves to this lease, it may be under either one, so both must be believed. */
  #nextLease: MemberLease | undefined;
  /** Id of a lease that may still stand in the store and does not count here. */
  #stale = 0;
  #former: number | undefined;
  /** Time since when the membership differs from the members that are alive. */
  #differsMs: number | undefined;
  /** The membership and its laggards, as of the last time that this member gained devices. */
  #gainedWith = "";
  /** What release() still has to be told. */
  readonly #leaving = new Set<string>();
  #releasing: Promise<void> | undefined;
  /** Members by the local devices that only they can reach. */
  #locals: ReadonlyMap<string, string> = new Map();
  #isOpen = true;
  #isLookDue = false;
  /** The loop sleeps between two reads, and not after a failure. */
  #isResting = false;
  #wake: (() => void) | undefined;
  readonly #running: Promise<void>;

  constructor(seams: PolicySeams, options: DeviceOwnershipOptions) {
    this.#reporter = new Reporter("device-ownership", options);
    const { name } = this.#reporter;
    const { prefix = "ownership", id, weight = 1 } = options;
    const {
      leaseMs = 10_000,
      clockShare = 0.05,
      lookMs = 500,
      renewals = 4,
      quickLeaseMs = leaseMs,
    } = options;
    if (!isMemberId(id))
      throw argument(name, "A gateway's id must have 1 to 63 letters, digits, dots, underscores and dashes.");
    if (prefix.length < 1 || prefix.length > PREFIX_CHARS_MAX || prefix.startsWith("$"))
      throw argument(name, `The prefix has 1 to ${PREFIX_CHARS_MAX} characters, and does not begin with $.`);
    if (!isWeight(weight)) throw argument(name, `The weight must be above 0 and at most ${WEIGHT_MAX}.`);
    if (!(clockShare >= 0.001 && clockShare <= 0.5)) throw argument(name, "clockShare is from 0.001 to 0.5.");
    whole(name, "leaseMs", leaseMs, { min: 1_000, max: 600_000 });
    whole(name, "lookMs", lookMs, { min: 20, max: 60_000 });
    whole(name, "renewals", renewals, { min: 2, max: 20 });
    whole(name, "quickLeaseMs", quickLeaseMs, { min: 1_000, max: leaseMs });
    this.#renewals = renewals;
    this.#length = new LeaseLength(leaseMs, quickLeaseMs);
    this.#seams = seams;
    this.#options = options;
    this.#prefix = prefix;
    this.#weight = weight;
    this.#leaseMs = leaseMs;
    this.#clockShare = clockShare;
    this.#lookMs = lookMs;
    this.#former = options.formerLease;
    this.#assignment = new Assignment(seams.core, id);
    this.#backoff = createBackoff(seams, BACKOFF);
    this.#running = this.#run();
  }

  get name(): string {
    return this.#reporter.name;
  }
  get state(): OwnershipState {
    return {
      status: !this.#isOpen ? "closed" : this.#lease === undefined ? "joining" : "member",
      members: this.#assignment.membership.members,
      isSettled: this.#assignment.isSettled,
    };
  }

  /**
   * Returns the fencing token under which this member owns the device, or 0 if it is not the owner. Call it
   * again before each action. Throws ARGUMENT for an id of more than 1,024 bytes.
   */
  epoch(device: string): number {
    return this.#isBelieved && !this.#locals.has(device) ? this.#assignment.epoch(device) : 0;
  }
  owns(device: string): boolean {
    return this.epoch(device) > 0;
  }
  /**
   * Returns the device's owner according to the latest known membership, even during a handover. It is
   * undefined while this member is joining.
   */
  owner(device: string): string | undefined {
    return this.#isBelieved ? (this.#locals.get(device) ?? this.#assignment.owner(device)) : undefined;
  }
  /** Returns the other member that has declared the device as local, so that only it can reach the device. */
  holder(device: string): string | undefined {
    return this.#isBelieved ? this.#locals.get(device) : undefined;
  }

  on<Name extends keyof OwnershipEvents>(
    event: Name,
    listener: (detail: OwnershipEvents[Name]) => void,
  ): Disposable {
    return this.#reporter.on(event, listener);
  }

  /**
   * Reads the membership now, without waiting for `lookMs`. Use it if you watch the store's keys yourself.
   */
  look(): void {
    this.#isLookDue = true;
    if (this.#isResting) this.#wake?.();
  }

  /** Gives up all devices. It resolves after release() has finished, and waits at most 2 s for the store. */
  async close(): Promise<void> {
    if (this.#isOpen) {
      this.#isOpen = false;
      this.#letGo();
      this.#wake?.();
    }
    await this.#release().catch(handledElsewhere);
    let forget: (() => void) | undefined;
    const patience = new Promise<void>((resolve) => {
      forget = this.#seams.clock.alarm(GOODBYE_MS, resolve);
    });
    await Promise.race([this.#running, patience]);
    forget?.();
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #nowMs(): number {
    return this.#seams.clock.monotonicMs();
  }
  get #isBelieved(): boolean {
    return this.#lease?.isBelieved === true && this.#nextLease?.isBelieved !== false;
  }

  async #run(): Promise<void> {
    for (let failures = 0; this.#isOpen;) {
      try {
        await this.#step();
        failures = 0;
      } catch (error) {
        failures += 1;
        this.#reporter.tell("problem", { error: error as Error }, "problem");
        await this.#sleep(this.#backoff(failures));
      }
    }
    await this.#leave();
  }

  async #step(): Promise<void> {
    await this.#release();
    if (!this.#isOpen) return;
    if (this.#lease === undefined) await this.#join();
    const lease = this.#lease;
    if (lease === undefined) return;
    this.#isLookDue = false;
    const view = await this.#read();
    // Renewals go on meanwhile, and may have found that it is over.
    if (!this.#isOpen || this.#lease !== lease) return;
    const own = view.live.find(({ id }) => id === this.#options.id);
    if (own?.lease !== lease.id) {
      this.#lost();
      return;
    }
    lease.revision = own.revision;
    this.#locals = new Map(
      view.live.flatMap(({ id, local }) =>
        id === own.id ? [] : local.map((device) => [device, id] as const),
      ),
    );
    if (await this.#propose(view)) return;
    const { membership } = view;
    if (membership.revision !== this.#assignment.membership.revision)
      this.#reassign(() => this.#assignment.adopt(membership));
    if (own.serving !== membership.revision || !isSame(own.local, this.#local())) {
      await this.#sayAdopted(lease);
      return;
    }
    if (membership.revision > 0 && !this.#assignment.isSettled) this.#settle(view);
    if (lease.leaseMs !== this.#length.wantedMs) return this.#exchange(lease);
    if (this.#isLookDue) return;
    const isCalm = this.#assignment.isSettled && this.#differsMs === undefined;
    this.#isResting = true;
    await (isCalm ? this.#rest(lease, own.local) : this.#sleep(this.#lookMs / LOOKS_DURING_HANDOVER));
    this.#isResting = false;
  }

  /** Waits until the membership must be read again. No watch reports a change of the local devices. */
  async #rest(lease: MemberLease, local: readonly string[]): Promise<void> {
    for (let left = this.#options.isWatched === true ? WATCHED_LOOKS_A_READ : 1; left > 0; left -= 1) {
      await this.#sleep(untilBeatMs(this.#seams.clock, this.#lookMs));
      if (this.#isLookDue || this.#lease !== lease || !isSame(local, this.#local())) return;
    }
  }

  async #join(): Promise<void> {
    const { kv, id } = this.#options;
    if (this.#stale !== 0) {
      // Its key would stand in the way until it ends by itself.
      await kv.revokeLease(this.#stale).catch(ignoring(OUTAGES, "KV_REFUSED"));
      this.#stale = 0;
      if (!this.#isOpen) return;
    }
    await this.#endFormer();
    const sentMs = this.#nowMs;
    const lease = await kv.grantLease(this.#leaseMs);
    this.#stale = lease;
    if (!this.#isOpen) return;
    const value = encodeMember({ weight: this.#weight, serving: 0, local: this.#local() });
    const put = await kv.put(memberKey(this.#prefix, id), value, { lease, when: { revision: 0 } });
    if (!put.done) {
      throw new TardigradeError(
        "MEMBER_TAKEN",
        `There is a gateway "${id}" already, or its lease has not ended yet; give each an id of its own.`,
        { context: { component: this.name } },
      );
    }
    // Closed meanwhile: the lease is given back with the rest.
    if (!this.#isOpen) return;
    this.#stale = 0;
    this.#options.onLease?.(lease);
    this.#lease = this.#hold(lease, this.#leaseMs, sentMs);
  }

  /** Another store may have given its number to somebody else: only what stands under the own name counts. */
  async #endFormer(): Promise<void> {
    const former = this.#former;
    if (former === undefined) return;
    const { live } = await this.#read();
    this.#former = undefined;
    const isStanding = live.some(({ id, lease }) => id === this.#options.id && lease === former);
    if (isStanding) await this.#options.kv.revokeLease(former).catch(ignoring(OUTAGES, "KV_REFUSED"));
  }

  async #read(): Promise<MembershipView> {
    const { items, more, revision } = await this.#options.kv.range(membershipRange(this.#prefix));
    if (more) {
      throw new TardigradeError("KV_REFUSED", `There are too many keys under ${this.#prefix}/.`, {
        context: { component: this.name },
      });
    }
    return readMembership(this.#prefix, { items, revision });
  }

  /** True when a membership was put. Members try one after the other, so that few are overtaken. */
  async #propose(view: MembershipView): Promise<boolean> {
    const members = nextMembers(view);
    if (members === undefined) {
      this.#differsMs = undefined;
      return false;
    }
    this.#differsMs ??= this.#nowMs;
    const rank = view.live.findIndex(({ id }) => id === this.#options.id);
    if (this.#nowMs - this.#differsMs < (rank * this.#lookMs) / LOOKS_DURING_HANDOVER) return false;
    const { kv } = this.#options;
    const { membership, former = [] } = view;
    const roster = encodeMembership(members, [membership, ...former]);
    await kv.put(membershipKey(this.#prefix), roster, { when: { revision: membership.revision } });
    return true;
  }

  #settle(view: MembershipView): void {
    const { membership, revision: epoch } = view;
    const laggards = laggardsOf(view);
    if (laggards === undefined) return;
    const gainedWith = JSON.stringify([this.#lease?.id, membership.revision, laggards]);
    if (gainedWith === this.#gainedWith) return;
    this.#gainedWith = gainedWith;
    this.#reassign(() => this.#assignment.settle(epoch, laggards));
    if (laggards.length === 0)
      this.#reporter.tell("settled", { epoch, members: membership.members }, "settled");
    else this.#reporter.tell("gained", { epoch, waitsFor: laggards.map(({ id }) => id) }, "gained");
  }

  /** Notes for release() the devices that the change takes away. */
  #reassign(change: () => void): void {
    const served = this.#served();
    change();
    for (const device of served) if (this.#assignment.epoch(device) === 0) this.#leaving.add(device);
  }

  /** When nothing is done any more for what it does not give. */
  async #sayAdopted(lease: MemberLease): Promise<void> {
    await this.#release();
    if (this.#lease === lease) await this.#putOwnKey(lease);
  }

  async #putOwnKey({ id: lease, revision }: MemberLease): Promise<boolean> {
    const { kv, id } = this.#options;
    const serving = this.#assignment.membership.revision;
    const value = encodeMember({ weight: this.#weight, serving, local: this.#local() });
    return (await kv.put(memberKey(this.#prefix, id), value, { lease, when: { revision } })).done;
  }

  /** Devices of devices() that are assigned here, whatever the clock says. Never throws. */
  #served(): readonly string[] {
    const served: string[] = [];
    try {
      for (const device of this.#options.devices?.() ?? [])
        if (this.#assignment.epoch(device) > 0) served.push(device);
    } catch (error) {
      this.#reporter.tell("problem", { error: error as Error }, "problem");
    }
    return served;
  }

  #local(): readonly string[] {
    return [...new Set(this.#options.local?.() ?? [])].sort().slice(0, LOCAL_MAX);
  }

  /** One at a time; what comes meanwhile is told next. */
  #release(): Promise<void> {
    this.#releasing ??= this.#releaseAll().finally(() => {
      this.#releasing = undefined;
    });
    return this.#releasing;
  }
  async #releaseAll(): Promise<void> {
    while (this.#leaving.size > 0) {
      const devices = [...this.#leaving];
      await this.#options.release?.(devices);
      for (const device of devices) this.#leaving.delete(device);
      this.#reporter.tell("released", { devices }, "released");
    }
  }

  // ---- the lease

  #hold(id: number, leaseMs: number, askedMs: number): MemberLease {
    const isQuick = leaseMs < this.#leaseMs;
    return new MemberLease(this.#seams, {
      kv: this.#options.kv,
      id,
      leaseMs,
      askedMs,
      clockShare: this.#clockShare,
      renewals: isQuick ? Math.min(this.#renewals, QUICK_RENEWALS_MAX) : this.#renewals,
      onRenewed: (dueMs) => {
        this.#length.renewed(dueMs, this.#nowMs);
        if (this.#length.wantedMs !== leaseMs) this.look();
      },
      onProblem: (error) => this.#reporter.tell("problem", { error }, "problem"),
      onLost: () => this.#lost(),
    });
  }

  /** Moves this member's key to a lease of the wanted length. No device changes hands. */
  async #exchange(old: MemberLease): Promise<void> {
    const { kv, onLease } = this.#options;
    const [leaseMs, askedMs] = [this.#length.wantedMs, this.#nowMs];
    const id = await kv.grantLease(leaseMs);
    if (this.#lease !== old) return;
    const next = this.#hold(id, leaseMs, askedMs);
    next.revision = old.revision;
    this.#nextLease = next;
    const isMoved = await this.#putOwnKey(next).catch(() => false);
    const isExchanged = isMoved && this.#lease === old && this.#isBelieved;
    if (isExchanged) {
      old.close();
      [this.#lease, this.#nextLease] = [next, undefined];
      onLease?.(id);
    } else if (this.#lease === old) this.#lost();
    // Other members may take the devices as soon as the key is gone.
    await this.#release();
    await kv.revokeLease(isExchanged ? old.id : id).catch(ignoring(OUTAGES, "KV_REFUSED"));
  }

  #lost(): void {
    this.#length.lost(
      Math.min(...[this.#lease, this.#nextLease].map((one) => one?.leaseMs ?? this.#leaseMs)),
    );
    this.#letGo();
    this.#reporter.tell("lost", {}, "lost");
    this.#wake?.();
  }

  #letGo(): void {
    for (const device of this.#served()) this.#leaving.add(device);
    this.#lease?.close();
    this.#nextLease?.close();
    this.#nextLease = undefined;
    if (this.#lease !== undefined) this.#stale = this.#lease.id;
    this.#lease = undefined;
    this.#differsMs = undefined;
    this.#assignment.end();
    // At once: the loop may wait for a store that does not answer. Where it fails the loop tries again.
    this.#release().catch(handledElsewhere);
  }

  async #leave(): Promise<void> {
    try {
      await this.#release();
    } catch (error) {
      this.#reporter.tell("problem", { error: error as Error }, "problem");
      // Somebody may still act for them: the lease ends by itself.
      return;
    }
    if (this.#stale !== 0)
      await this.#options.kv.revokeLease(this.#stale).catch(ignoring(OUTAGES, "KV_REFUSED"));
  }

  #sleep(ms: number): Promise<void> {
    if (!this.#isOpen) return Promise.resolve();
    return new Promise((resolve) => {
      const dispose = this.#seams.clock.alarm(
        ms,
        () => {
          this.#wake = undefined;
          resolve();
        },
        { background: true },
      );
      this.#wake = () => {
        this.#wake = undefined;
        dispose();
        resolve();
      };
    });
  }
}

function isSame(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((one, at) => one === b[at]);
}
