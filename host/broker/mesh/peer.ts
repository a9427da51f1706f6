/** Another node's broker: what it subscribes to, and the connection on which it sends. */
import type { Stamp } from "../message.ts";
import { type Envelope, type Frame, LINK_VERSION } from "./frames.ts";
import type { Inbound } from "./inbound.ts";
import { Interest } from "./interest.ts";
import { QUEUE_MESSAGES_MAX, Sender, type SenderOptions } from "./sender.ts";
import type { Stamps } from "./stamps.ts";
import type { Wire } from "./wire.ts";

export interface PeerOptions extends SenderOptions {
  readonly inbound: Inbound;
  readonly stamps: Stamps;
  readonly onConnected: (clientId: string, stamp: Stamp) => void;
  /** Too much waits for this node's disk. */
  readonly isBusy: () => boolean;
}

export class Peer {
  readonly sender: Sender;
  /** Until it has said what it wants, it may want anything. */
  interest = new Interest(["#"]);
  /** Where clients reach it. */
  url: string | undefined;
  readonly #options: PeerOptions;
  /** For messages that come again because their acknowledgement was lost. */
  readonly #answers = new Map<number, Promise<void>>();
  #wire: Wire | undefined;
  #run = "";
  #sequence = 0;

  constructor(options: PeerOptions) {
    this.#options = options;
    this.sender = new Sender(options);
  }

  take(frame: Frame, wire: Wire): void {
    const { retained, stamps, onConnected } = this.#options;
    switch (frame[0]) {
      case "hello":
        return this.#greeted(wire, frame[3], frame[4]);
      case "heartbeat":
        this.url = frame[2];
        return stamps.seen(frame[1]);
      case "subscribe":
        return this.interest.add(frame[1]);
      case "unsubscribe":
        return this.interest.delete(frame[1]);
      case "connected":
        return onConnected(frame[1], frame[2]);
      case "publish":
        return this.#published(wire, frame[3], { sequence: frame[1], ageMs: frame[2] });
      case "have":
        return wire.send(["want", retained.wanted(frame[1])]);
      case "retained":
        return retained.take(frame[1], frame[2], frame[3]);
      default:
        return;
    }
  }

  close(): void {
    this.sender.close();
    this.#wire?.close();
  }

  #greeted(wire: Wire, run: string, filters: readonly string[]): void {
    this.#wire?.close();
    this.#wire = wire;
    this.interest = new Interest(filters);
    wire.send(["alive", LINK_VERSION]);
    if (run === this.#run) return;
    this.#run = run;
    this.#sequence = 0;
    this.#answers.clear();
  }

  #published(
    wire: Wire,
    envelope: Envelope,
    { sequence, ageMs }: { readonly sequence: number; readonly ageMs: number },
  ): void {
    const { inbound, isBusy } = this.#options;
    const failed = (error: unknown): void => wire.close(error);
    // The sender keeps what would have to be written here, and brings it on its next connection.
    const isWritten = sequence > 0 || envelope.stamp !== undefined;
    if (isWritten && isBusy() && !inbound.isDiskFull) return wire.close();
    if (sequence === 0) return void inbound.take(envelope, ageMs).catch(failed);
    if (sequence > this.#sequence) {
      this.#sequence = sequence;
      this.#answers.set(sequence, inbound.take(envelope, ageMs));
      if (this.#answers.size > QUEUE_MESSAGES_MAX)
        this.#answers.delete(this.#answers.keys().next().value ?? 0);
    }
    Promise.resolve(this.#answers.get(sequence)).then(() => wire.send(["ack", sequence]), failed);
  }
}
