/**
 * The network between the nodes of a simulated cluster: each message by itself, delayed, lost, doubled or
 * overtaken by a later one, and ways that are cut in one direction only. It is a PeerTransport that is worse
 * than the real one, which keeps the order of a connection.
 */
import type { Introduction, PeerGate, PeerTransport } from "../../cluster/transport/peer-transport.ts";
import type { Clock } from "../../io/seams.ts";
import type { SeededRandom } from "./random.ts";

/** What may happen to a message between two hosts. Shares are from 0 to 1. */
export interface LinkConditions {
  readonly loss: number;
  readonly duplication: number;
  readonly delayMsMin: number;
  readonly delayMsMax: number;
}

export const GOOD_LINK: LinkConditions = { loss: 0, duplication: 0, delayMsMin: 0.2, delayMsMax: 0.5 };

/** Sees every message as it leaves and as it is taken. */
export interface NetworkObserver {
  sent(from: number, to: number, message: Uint8Array): void;
  delivered(from: number, to: number, message: Uint8Array): void;
}

/** False: the sender is refused. */
type Receiver = (from: number, message: Uint8Array, sender: Introduction | undefined) => boolean;

export class PeerNetwork {
  readonly #clock: Clock;
  readonly #random: SeededRandom;
  readonly #listeners = new Map<number, Receiver>();
  /** "from to" */
  readonly #cut = new Set<string>();
  conditions: LinkConditions = GOOD_LINK;
  observer: NetworkObserver | undefined;
  /** Messages that arrived. */
  delivered = 0;

  constructor(options: { readonly clock: Clock; readonly random: SeededRandom }) {
    this.#clock = options.clock;
    this.#random = options.random;
  }

  /** Nothing goes from one to the other; the way back is another. */
  cut(from: number, to: number): void {
    this.#cut.add(`${from} ${to}`);
  }
  heal(): void {
    this.#cut.clear();
  }
  isCut(from: number, to: number): boolean {
    return this.#cut.size > 0 && this.#cut.has(`${from} ${to}`);
  }

  /** Lets `deliver` be called for each copy that arrives. What is cut when it would arrive does not. */
  carry(from: number, to: number, deliver: () => void): void {
    const { loss, duplication, delayMsMin, delayMsMax } = this.conditions;
    const random = this.#random;
    const copies = duplication > 0 && random.chance(duplication) ? 2 : 1;
    for (let copy = 0; copy < copies; copy += 1) {
      if (this.isCut(from, to) || (loss > 0 && random.chance(loss))) continue;
      this.#clock.alarm(delayMsMin + random.unit() * (delayMsMax - delayMsMin), () => {
        if (this.isCut(from, to)) return;
        this.delivered += 1;
        deliver();
      });
    }
  }

  /**
   * Transport of one process, closed when it dies. `run` delays arrivals while it is paused. Without
   * `introduce` it does not say who it is.
   */
  transport(id: number, run: (call: () => void) => void, introduce?: () => Introduction): PeerTransport {
    const listeners = new Set<(from: number, message: Uint8Array) => void>();
    const replacedListeners = new Set<(peer: number) => void>();
    const gate = new Gate();
    const receive: Receiver = (from, message, sender) => {
      if (!gate.lets(from, sender)) return false;
      run(() => {
        this.observer?.delivered(from, id, message);
        for (const listener of listeners) listener(from, message);
      });
      return true;
    };
    this.#listeners.set(id, receive);
    return {
      send: (to, message) => {
        // The sender's bytes are good during this call only.
        const copy = message.slice();
        this.observer?.sent(id, to, copy);
        this.carry(id, to, () => {
          if (this.#listeners.get(to)?.(id, copy, introduce?.()) !== false) return;
          this.carry(to, id, () => run(() => replacedListeners.forEach((listener) => void listener(to))));
        });
        return true;
      },
      onMessage: (listener) => {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
      onPeer: () => () => undefined,
      isUp: (peer) => this.#listeners.has(peer),
      setGate: (judge) => gate.set(judge),
      onReplaced: (listener) => {
        replacedListeners.add(listener);
        return () => replacedListeners.delete(listener);
      },
      setPeers: () => undefined,
      close: async () => {
        listeners.clear();
        replacedListeners.clear();
        if (this.#listeners.get(id) === receive) this.#listeners.delete(id);
      },
    };
  }
}

/** Asks about each sender once, as a connection does. */
class Gate {
  #judge: PeerGate = () => true;
  readonly #identities = new Map<number, number>();

  set(judge: PeerGate): void {
    this.#judge = judge;
    for (const [peer, identity] of this.#identities)
      if (!judge(peer, { identity, isEmpty: false })) this.#identities.delete(peer);
  }

  lets(peer: number, sender: Introduction | undefined): boolean {
    if (sender === undefined || this.#identities.get(peer) === sender.identity) return true;
    if (!this.#judge(peer, sender)) return false;
    this.#identities.set(peer, sender.identity);
    return true;
  }
}
