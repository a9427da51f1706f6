/** Gives what other nodes send to this node's gateway and clients, and never to a third node: no loops. */
import type { Clock } from "../../io/seams.ts";
import type { Stamp } from "../message.ts";
import type { Router } from "../router.ts";
import type { Envelope } from "./frames.ts";
import type { RetainedSync } from "./retained-sync.ts";
import { isNewer, type Stamps } from "./stamps.ts";

/** The gateway does not take the time of arrival for that of an older message. */
const LATE_MS = 1000;

export interface InboundOptions {
  readonly router: Router;
  readonly clock: Clock;
  readonly stamps: Stamps;
  readonly retained: RetainedSync;
  /** When each client connected last, at any node. */
  readonly connections: ReadonlyMap<string, Stamp>;
}

export class Inbound {
  readonly #options: InboundOptions;
  /** In the order of their tickets. */
  readonly #waiting: { readonly ticket: number; readonly resolve: () => void }[] = [];

  constructor(options: InboundOptions) {
    this.#options = options;
  }

  /** Resolves when all that it caused is on the disk. */
  async take(envelope: Envelope, ageMs: number): Promise<void> {
    const { router, clock, stamps, retained } = this.#options;
    const { packet, publisher, stamp, groups = [] } = envelope;
    const expiryS = packet.expiryS === undefined ? undefined : packet.expiryS - ageMs / 1000;
    const current = stamp && retained.stampOf(packet.topic);
    if (stamp !== undefined) stamps.seen(stamp[0]);
    const isReplaced = current !== undefined && isNewer(current, stamp);
    if (isReplaced || (expiryS ?? 0) < 0 || this.#isStaleWill(envelope)) return;
    let ticket = 0;
    if (envelope.isForClients && (stamp === undefined || isNewer(stamp, current)))
      ticket = router.route({ ...packet, expiryS }, undefined, publisher === undefined, {
        stamp,
        hasGroup: (key) => groups.includes(key),
        publishedMs: stamp === undefined ? clock.monotonicMs() - ageMs : undefined,
      });
    if (ticket !== 0 && packet.qos > 0 && envelope.isPatient !== true) router.store.hurry();
    const taken = envelope.isForGateway ? this.#toGateway(envelope, ageMs) : undefined;
    if (packet.qos > 0 && !router.store.isDurable(ticket) && !this.isDiskFull)
      await new Promise<void>((resolve) => this.#waiting.push({ ticket, resolve }));
    await taken;
  }

  /** A full disk here must not hold up the publishers at other nodes. */
  get isDiskFull(): boolean {
    return this.#options.router.store.isFull;
  }

  /** Offers a message to the gateway. Resolves when it has stored what it takes of it, or has failed to. */
  async #toGateway(envelope: Envelope, ageMs: number): Promise<void> {
    const { packet, publisher, isStoredAtEntry = false } = envelope;
    const { topic, payload, qos } = packet;
    const held: Promise<void>[] = [];
    this.#options.router.notify({
      topic,
      payload,
      retain: false,
      ...publisher,
      isLate: ageMs > LATE_MS,
      ...(isStoredAtEntry || publisher === undefined ? { storeAt: "elsewhere" } : {}),
      ...(qos > 0 ? { hold: (stored: Promise<void>): void => void held.push(stored) } : {}),
      isFromOtherNode: true,
    });
    if (held.length > 0) await Promise.allSettled(held);
  }

  /** Something came to the disk, or the disk may have filled up. */
  durable(): void {
    const { store } = this.#options.router;
    while (this.#waiting[0] !== undefined && (store.isFull || store.isDurable(this.#waiting[0].ticket)))
      this.#waiting.shift()?.resolve();
  }

  /** Its client has connected again since. */
  #isStaleWill({ connected, publisher }: Envelope): boolean {
    const latest = connected && publisher && this.#options.connections.get(publisher.clientId);
    return latest !== undefined && isNewer(latest, connected);
  }
}
