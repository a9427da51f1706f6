/** An uplink that delivers at least once, as the one to a fleet server does, and keeps what has arrived. */
import type { Clock, ExactlyOnceLink, OutgoingPacket, PacketStore } from "../../../host/io/seams.ts";
import type { StoredReading } from "./ledger.ts";

interface Message {
  readonly id: string;
  readonly device: string;
  readonly readings?: readonly Omit<StoredReading, "device">[];
}

export class Uplink {
  readonly messages: Message[] = [];
  readonly #clock: Clock;
  #isUp = true;
  #onChange: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** What a receiver has that drops repeated ids, and takes no corrections. */
  get readings(): StoredReading[] {
    const firsts = new Map(this.messages.toReversed().map((message) => [message.id, message]));
    return [...firsts.values()].flatMap(({ device, readings = [] }) =>
      readings.map((one) => ({ ...one, device })),
    );
  }

  setUp(isUp: boolean): void {
    if (isUp === this.#isUp) return;
    this.#isUp = isUp;
    this.#onChange?.();
  }

  link(store: PacketStore, isAlive: () => boolean): ExactlyOnceLink {
    let [isClosed, messageId] = [false, 0];
    const isOpen = (): boolean => this.#isUp && isAlive() && !isClosed;
    const send = (packet: OutgoingPacket): void => {
      if (!isOpen()) return;
      this.messages.push(...JSON.parse(new TextDecoder().decode(packet.payload)).messages);
      this.#clock.alarm(200, () => isOpen() && store.remove(packet.messageId));
    };
    return {
      publish: (topic, payload, offset) => {
        do messageId += 1;
        while (store.get(messageId) !== undefined);
        const packet = { state: "publish", messageId, topic, payload } as const;
        store.put(packet, offset, (error) => error ?? send(packet));
      },
      onState: (listener) => {
        this.#onChange = () =>
          store.outstanding((packets) => {
            for (const packet of packets) send(packet);
            listener(isOpen());
          });
        this.#clock.alarm(1, this.#onChange);
        return () => undefined;
      },
      close: async () => {
        isClosed = true;
      },
    };
  }
}
