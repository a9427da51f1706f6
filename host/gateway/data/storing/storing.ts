/**
 * Decides for each message whether this node stores it, and keeps the node out of the way when it cannot.
 *
 * A gateway that runs alone stores everything. In a site, a node stores the devices that it owns and those
 * that it stands in for (stand-in.ts). A node sheds its devices while its disk is full and another node has
 * room, and for good when it is removed: it gives up its lease, and disconnects whoever sends it readings.
 */
import { decodeMessage } from "../../../../protocols/message.ts";
import { onBeat } from "../../../io/beat.ts";
import { heartbeatClock } from "../../../io/heartbeat-clock.ts";
import type { Clock, Delivery, Dispose, Logger } from "../../../io/seams.ts";
import { Heartbeats, type OwnBeat, SILENT_MS } from "./heartbeats.ts";
import type { MissedTime } from "./missed-time.ts";
import type { OwnershipGate } from "./ownership-gate.ts";
import { SendAway, type SendAwayParts } from "./send-away.ts";
import { type Fate, StandIn } from "./stand-in.ts";

const TICK_MS = 250;
/** The disk must be full for this long before the node sheds, and have room for ROOM_MS before it returns. */
const FULL_MS = 1_000;
const ROOM_MS = 10_000;
/** Without replicated logs, boards wait this long for an owner that has a lease but sends no heartbeats. */
const CUT_OFF_MS = 30_000;
/** A reading from just before the loss of the broker may get a time this much later. */
const OWN_READINGS_MS = 1_000;

export interface StoringParts extends SendAwayParts {
  readonly site: string;
  readonly hearsAllNodes: () => boolean;
  readonly logger: Logger;
  readonly ownership: OwnershipGate;
  readonly isFull: () => boolean;
  /** The nodes replicate each other's logs. */
  readonly hasCopies: boolean;
  /** It is absent if this node's history would not show what others have stored. */
  readonly missed?: MissedTime | undefined;
  readonly onStandInEnded: (device: string) => void;
  /** Senders that wait for an acknowledgement should be disconnected now. */
  readonly onShedding: () => void;
}

export class Storing {
  readonly #parts: StoringParts;
  readonly #clock: Clock;
  readonly #heartbeats: Heartbeats;
  readonly #standIn: StandIn;
  readonly #sendAway: SendAway;
  #isShedding = false;
  #isRetired = false;
  #disk: { readonly isFull: boolean; readonly sinceMs: number };
  #tickedMs: number;

  constructor(parts: StoringParts) {
    const { site, broker, ownership } = parts;
    const clock = heartbeatClock(parts.clock);
    this.#clock = clock;
    this.#parts = parts;
    this.#tickedMs = clock.monotonicMs();
    this.#disk = { isFull: false, sinceMs: this.#tickedMs };
    this.#heartbeats = new Heartbeats({ site, broker, clock, own: () => this.#ownBeat() });
    this.#sendAway = new SendAway(parts);
    this.#standIn = new StandIn({
      clock,
      heartbeats: this.#heartbeats,
      node: () => ownership.state()?.gateway ?? "",
      serves: (device) => ownership.serves(device),
      owner: (device) => ownership.owner(device),
      hasCopies: parts.hasCopies,
      onEnded: parts.onStandInEnded,
    });
  }

  /** To be called when ownership is open, with the time at which the node last stopped. Returns what stops it. */
  async open(stoppedMs?: number): Promise<readonly Dispose[]> {
    const { ownership, broker, clock, missed } = this.#parts;
    if (!ownership.isShared) return [];
    this.#tickedMs = this.#clock.monotonicMs();
    missed?.started(stoppedMs);
    let wasUp = false;
    const stopFollowing = broker.onState((isUp) => {
      if (isUp) missed?.brokerReturned(clock.wallMs());
      // A connection that is cut without a word ends only with its keep-alive time.
      else if (wasUp) missed?.brokerLost(clock.wallMs() - this.#heartbeats.overdueMs + OWN_READINGS_MS);
      wasUp = isUp;
    });
    return [
      stopFollowing,
      ...(await this.#heartbeats.subscribe()),
      onBeat(TICK_MS, this.#clock, () => this.tick()),
    ];
  }

  get missed(): Pick<MissedTime, "sinceMs" | "takeEvent"> | undefined {
    return this.#parts.missed;
  }

  get isFull(): boolean {
    return this.#parts.isFull();
  }

  get isShedding(): boolean {
    return this.#isShedding;
  }

  /** Returns whether this node owns the device or stands in for its owner. */
  attends(device: string): boolean {
    return this.#parts.ownership.serves(device) || this.#standIn.has(device);
  }

  standsInFor(device: string): boolean {
    return this.#standIn.has(device);
  }

  /** Returns whether this node takes a message on a board's `up` topic. */
  takesFromBoard(device: string, delivery: Delivery): boolean {
    if (this.#isShedding) {
      delivery.shed?.();
      return false;
    }
    const { ownership, hasCopies } = this.#parts;
    const isGreeting = (): boolean => {
      const decoded = decodeMessage(delivery.payload);
      return decoded.ok && ["hello", "shortHello"].includes(decoded.message.kind);
    };
    // Another gateway may have answered a hello that the broker kept, and stored what follows it. Only a copy
    // of its log would show that. A board that is still waiting sends its hello again.
    if (delivery.isLate && ownership.isShared && !hasCopies && isGreeting()) return false;
    if (ownership.serves(device)) return true;
    const owner = hasCopies ? undefined : ownership.owner(device);
    // An owner that is starting would answer the same hello, and both would store the same readings.
    if (owner !== undefined && this.#heartbeats.cutOffForMs(owner) < CUT_OFF_MS) return false;
    if (!this.#standsIn(device, delivery, isGreeting)) return false;
    delivery.keep?.();
    return true;
  }

  /** Returns whether this node keeps the state and presence of the third-party device that sent a message. */
  attendsTo(device: string, delivery: Delivery): boolean {
    if (this.#parts.ownership.serves(device)) return true;
    return !this.#isShedding && this.#standsIn(device, delivery, () => true);
  }

  /**
   * Returns whether a third-party device's states are stored by the node that it is connected to, and not by
   * the node that attends to it. While some disk is full, a leak must not wait for a node that cannot
   * store it.
   */
  storesStatesAtEntry({ storeAt, clientId }: Delivery): boolean {
    if (storeAt === undefined || clientId === undefined || !this.#parts.hasCopies) return false;
    if (this.#isShedding || this.#parts.isFull()) return false;
    return this.#heartbeats.reachable.every(({ status }) => status !== "full");
  }

  /** Returns whether a device that this node serves now may have had another owner `agoMs` ago. */
  hasGainedWithin(agoMs: number): boolean {
    const { clock, ownership } = this.#parts;
    return ownership.gainedMs > clock.monotonicMs() - agoMs;
  }

  /** `arrivedMs` is a time of the heartbeat clock. */
  fateOf(device: string, arrivedMs: number, isLate: boolean): Fate {
    return this.#isShedding ? "forget" : this.#standIn.fateOf(device, arrivedMs, isLate);
  }

  /** Sheds the devices for good. Resolves when the other nodes may take them. */
  async retire(): Promise<void> {
    this.#isRetired = true;
    await this.#shed();
  }

  /** Also to be called when ownership has changed, so that the others learn of it at once. */
  tick(): void {
    const { isFull } = this.#parts;
    const nowMs = this.#clock.monotonicMs();
    const lateMs = nowMs - this.#tickedMs - TICK_MS;
    this.#tickedMs = nowMs;
    if (isFull() !== this.#disk.isFull) this.#disk = { isFull: isFull(), sinceMs: nowMs };
    this.#followDisk(nowMs - this.#disk.sinceMs);
    this.#heartbeats.tick();
    this.#parts.missed?.save();
    this.#standIn.tick(lateMs > SILENT_MS);
    const hasNoLease = this.#heartbeats.reachable.every(({ status }) => status === "no-lease");
    this.#sendAway.tick(hasNoLease && !this.#parts.hearsAllNodes());
  }

  #standsIn(device: string, { storeAt, isFromOtherNode }: Delivery, isGreeting: () => boolean): boolean {
    if (storeAt === "here") return this.#standIn.takes(device, "linked", isGreeting);
    return !isFromOtherNode && this.#standIn.takes(device, "external", isGreeting);
  }

  #followDisk(unchangedMs: number): void {
    const { ownership, logger } = this.#parts;
    if (this.#isRetired) return;
    const own = ownership.state()?.gateway;
    const hasOther = this.#heartbeats.reachable.some(({ node, status }) => node !== own && status !== "full");
    if (!this.#isShedding) {
      if (!this.#disk.isFull || unchangedMs < FULL_MS || !hasOther) return;
      logger.warn("the disk is full; this node hands its devices to the other nodes");
      void this.#shed();
    } else if (!this.#disk.isFull && (unchangedMs >= ROOM_MS || !hasOther)) {
      logger.info("the disk has room again; this node takes devices again");
      this.#isShedding = false;
      ownership.resume();
    }
  }

  async #shed(): Promise<void> {
    this.#isShedding = true;
    this.#standIn.endAll();
    if (!this.#isRetired) this.#parts.onShedding();
    await this.#parts.ownership.pause();
  }

  #ownBeat(): OwnBeat {
    const { ownership } = this.#parts;
    const { gateway: node = "", gateways: members = [], isSettled = false } = ownership.state() ?? {};
    if (this.#isShedding || this.#disk.isFull) return { node, members, status: "full" };
    if (!members.includes(node)) return { node, members, status: "no-lease" };
    return { node, members, status: isSettled && ownership.isCaughtUp ? "serving" : "handover" };
  }
}
