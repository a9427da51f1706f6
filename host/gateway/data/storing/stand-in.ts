/**
 * Decides when this node stores the messages of a device that it does not own.
 *
 * Ownership needs a majority; storing does not. A node stands in for the owner when the heartbeats show that
 * no owner would get the message: the owner is dead, cut off, starved or full, or the site has no majority. A
 * stand-in stores and acknowledges, and does nothing else. Commands, settings and updates wait for an owner.
 *
 * Where brokers are linked, the node that the device is connected to stands in. An external broker gives each
 * message to all nodes, so there the reachable nodes choose one of themselves by hashing.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import type { Clock } from "../../../io/seams.ts";
import { type Heartbeats, type NodeView, SILENT_MS } from "./heartbeats.ts";

/** A device goes back to an owner that has been able for this long, so that a starved one does not get it. */
const STEADY_MS = 5_000;
/**
 * With an external broker, an owner that was only frozen finds its messages waiting and stores them. So the
 * others wait until its lease is over.
 */
const EXTERNAL_PATIENCE_MS = 15_000;
/** An owner that still serves this long after a message has stored that message. */
const STORED_MS = 1_500;
/** Nodes that started within this time of each other were down together. */
const TOGETHER_MS = 10_000;

/** What becomes of a message from an external broker that this node kept in reserve. */
export type Fate = "store" | "keep" | "forget";

export interface StandInParts {
  readonly clock: Clock;
  readonly heartbeats: Pick<Heartbeats, "of" | "reachable">;
  /** This node's name. */
  readonly node: () => string;
  readonly serves: (device: string) => boolean;
  /** Returns undefined while this node has no lease. */
  readonly owner: (device: string) => string | undefined;
  /**
   * The nodes replicate their logs. Otherwise nothing removes what two of them store, so an owner with a lease
   * counts as able although its heartbeats have never arrived.
   */
  readonly hasCopies: boolean;
  /** This node stands in for the device no longer. */
  readonly onEnded: (device: string) => void;
}

export class StandIn {
  readonly #parts: StandInParts;
  /** The devices that this node stands in for, and how their messages reach it. */
  readonly #devices = new Map<string, "linked" | "external">();
  /** The others get time to be heard after a start, and after this process stood still. */
  readonly #startedMs: number;
  #wokeMs: number;

  constructor(parts: StandInParts) {
    this.#parts = parts;
    this.#startedMs = parts.clock.monotonicMs();
    this.#wokeMs = this.#startedMs;
  }

  has(device: string): boolean {
    return this.#devices.has(device);
  }

  /**
   * Returns whether this node must store a message of a device that it does not serve. `isGreeting` is asked
   * only during a handover: a board that an owner serves does not send hellos.
   */
  takes(device: string, broker: "linked" | "external", isGreeting: () => boolean): boolean {
    if (this.#devices.has(device)) return true;
    const patienceMs = broker === "linked" ? SILENT_MS : EXTERNAL_PATIENCE_MS;
    const sinceMs = this.#parts.clock.monotonicMs() - patienceMs;
    if (sinceMs < (broker === "linked" ? this.#startedMs : this.#wokeMs)) return false;
    if (this.#hasOwner(device, ({ servingMs }) => servingMs > sinceMs)) return false;
    if (this.#hasOwner(device, ({ ableMs }) => ableMs > sinceMs) && !isGreeting()) return false;
    if (broker === "external" && !this.#isChosen(device)) return false;
    this.#devices.set(device, broker);
    return true;
  }

  /** `isLate`: the broker kept the message while this node was down. */
  fateOf(device: string, arrivedMs: number, isLate: boolean): Fate {
    const { clock, heartbeats, serves, owner, node } = this.#parts;
    if (isLate) {
      const wasUp = ({ startedMs }: NodeView): boolean => startedMs < this.#startedMs - TOGETHER_MS;
      if (heartbeats.reachable.some(wasUp)) return "forget";
      if (clock.monotonicMs() - this.#startedMs < SILENT_MS) return "keep";
    }
    if (serves(device) || this.takes(device, "external", () => true)) return "store";
    const name = owner(device);
    if (name === node()) return "keep";
    const view = heartbeats.of(name ?? this.#chosen(device, heartbeats.reachable) ?? "");
    if (view === undefined) return !this.#parts.hasCopies && name !== undefined ? "forget" : "keep";
    if (view.node === node()) return "keep";
    // Without any lease, the chosen node has the message in its own reserve.
    const aliveMs = view.status === "no-lease" ? view.heardMs - 2 * EXTERNAL_PATIENCE_MS : view.servingMs;
    if (aliveMs < arrivedMs + STORED_MS) return "keep";
    // An owner that restarted since may never have got the message.
    if (isLate || view.startedMs < arrivedMs + STORED_MS - SILENT_MS) return "forget";
    const witnesses = heartbeats.reachable.filter(
      ({ startedMs }) => startedMs < view.startedMs - TOGETHER_MS,
    );
    return this.#chosen(device, witnesses) === node() ? "store" : "forget";
  }

  /** Gives devices back to their owners. `hasSlept`: the process stood still since the last call. */
  tick(hasSlept: boolean): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (hasSlept) this.#wokeMs = nowMs;
    const isAble = ({ ableMs }: NodeView): boolean => nowMs - ableMs < SILENT_MS;
    const isSteady = (view: NodeView): boolean =>
      view.status === "serving" && isAble(view) && nowMs - view.ableSinceMs >= STEADY_MS;
    for (const [device, broker] of this.#devices) {
      const isOver =
        broker === "linked"
          ? this.#hasOwner(device, isSteady)
          : this.#hasOwner(device, isAble) || !this.#isChosen(device);
      if (isOver || this.#parts.serves(device)) this.#end(device);
    }
  }

  endAll(): void {
    for (const device of this.#devices.keys()) this.#end(device);
  }

  #end(device: string): void {
    this.#devices.delete(device);
    this.#parts.onEnded(device);
  }

  /** A node without a lease does not know who owns a device, so all possible owners must pass the test. */
  #hasOwner(device: string, isFit: (view: NodeView) => boolean): boolean {
    const { heartbeats, owner, hasCopies } = this.#parts;
    const passes = (node: string): boolean => {
      const view = heartbeats.of(node);
      return view === undefined ? !hasCopies : isFit(view);
    };
    const name = owner(device);
    if (name !== undefined) return passes(name);
    return heartbeats.reachable.some((view) => isFit(view) && view.members.every(passes));
  }

  #isChosen(device: string): boolean {
    return this.#chosen(device, this.#parts.heartbeats.reachable) === this.#parts.node();
  }

  /** Nodes with a lease come first, because they know which devices have an owner. */
  #chosen(device: string, nodes: readonly NodeView[]): string | undefined {
    let best: { readonly node: string; readonly rank: number } | undefined;
    for (const { node, status } of nodes) {
      if (status === "full") continue;
      const rank =
        crc32(new TextEncoder().encode(`${node} ${device}`)) + (status === "no-lease" ? 0 : 2 ** 32);
      if (best === undefined || rank > best.rank) best = { node, rank };
    }
    return best?.node;
  }
}
