/** Models the connection to the broker in `forward`, which delivers at least once. */
import { bridgeTopic } from "../../../../protocols/topic.ts";
import { payloadDigest } from "../../../io/mqtt/payload-digest.ts";
import type { Clock, ExactlyOnceLink, LiveTraffic, OutgoingPacket, PacketStore } from "../../../io/seams.ts";

const LATENCY_MS = 200;

interface LinkParts {
  readonly store: PacketStore;
  readonly live: LiveTraffic | undefined;
  /** The clock of the node's process. */
  readonly clock: Clock;
  readonly isOnline: () => boolean;
}

export class Uplink {
  /** Takes what arrives, and calls confirm() for it. Without a fleet server, everything is confirmed. */
  fleetServer: ((payload: Uint8Array) => void) | undefined;
  readonly #site: string;
  readonly #onMessage: (topic: string, payload: Uint8Array) => void;
  /** The process's clock is the key. */
  readonly #links = new Map<Clock, { review(): void; receive(topic: string, payload: Uint8Array): void }>();
  #isUp = true;

  constructor(site: string, onMessage: (topic: string, payload: Uint8Array) => void) {
    this.#site = site;
    this.#onMessage = onMessage;
  }

  setUp(isUp: boolean): void {
    this.#isUp = isUp;
    this.review();
  }

  /** Must be called when a node has lost or regained its network. */
  review(): void {
    for (const link of this.#links.values()) link.review();
  }

  forget(deadProcess: Clock): void {
    this.#links.get(deadProcess)?.review();
    this.#links.delete(deadProcess);
  }

  /** Sends a message down to the node that forwards. */
  send(topic: string, body: object): void {
    for (const link of this.#links.values()) link.receive(topic, Buffer.from(JSON.stringify(body)));
  }

  confirm(confirmation: object): void {
    this.send(bridgeTopic(this.#site, "confirm"), confirmation);
  }

  link({ store, live, clock, isOnline }: LinkParts): ExactlyOnceLink {
    let isOpen = false;
    let isClosed = false;
    let messageId = 0;
    let onState: ((isUp: boolean) => void) | undefined;
    const canConnect = (): boolean => this.#isUp && isOnline() && !isClosed;
    const arrive = ({ topic, payload }: Pick<OutgoingPacket, "topic" | "payload">): void => {
      this.#onMessage(topic, payload);
      if (this.fleetServer !== undefined) this.fleetServer(payload);
      else if (live?.hold !== undefined) this.confirm({ digests: [payloadDigest(payload)] });
    };
    const send = (packet: OutgoingPacket): void => {
      if (!isOpen) return;
      arrive(packet);
      const complete = (): unknown => isOpen && store.remove(packet.messageId);
      if (live?.hold === undefined) clock.alarm(LATENCY_MS, complete);
      else live.hold(packet.payload, (outcome) => (outcome === "accepted" ? complete() : send(packet)));
    };
    const connect = (packets: readonly OutgoingPacket[]): void => {
      if (isOpen || !canConnect()) return;
      live?.connected();
      isOpen = true;
      for (const packet of packets) send(packet);
      onState?.(true);
    };
    const review = (): void => {
      if (canConnect()) return void clock.alarm(1, () => isClosed || store.outstanding(connect));
      isOpen = false;
      onState?.(false);
    };
    this.#links.set(clock, {
      review,
      receive: (topic, payload) =>
        clock.alarm(LATENCY_MS / 10, () => isOpen && live?.received(topic, payload)),
    });
    return {
      publish: (topic, payload, offset) => {
        do messageId = (messageId % 0xffff) + 1;
        while (store.get(messageId) !== undefined);
        const packet = { state: "publish", messageId, topic, payload } as const;
        store.put(packet, offset, (error) => error ?? send(packet));
      },
      wake: () => {
        for (let message = isOpen && live?.next(); message; message = live?.next()) {
          arrive(message);
          message.done("accepted");
        }
      },
      onState: (listener) => {
        onState = listener;
        review();
        return () => undefined;
      },
      close: async () => {
        isClosed = true;
        isOpen = false;
        onState = undefined;
      },
    };
  }
}
