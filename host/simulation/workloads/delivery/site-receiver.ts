/**
 * The broker that a site forwards to, as far as QoS 2 goes: it delivers what comes under a packet id that is
 * not open, once; a later connection of the same client ends the one before.
 */
import type { Clock, ExactlyOnceLink, OutgoingPacket, PacketStore } from "../../../io/seams.ts";
import type { SeededRandom } from "../../machine/random.ts";

const NOTHING = new Uint8Array(0);

interface Message {
  readonly type: string;
  readonly device: string;
  readonly boot?: number;
  readonly seq?: number;
  readonly readings?: readonly { readonly value: number }[];
}

const keyOf = ({ device, boot, seq }: Message): string => `${device} ${boot} ${seq}`;

export class SiteReceiver {
  readonly #clock: Clock;
  readonly #random: SeededRandom;
  /** The messages under each open packet id. */
  readonly #open = new Map<number, readonly string[]>();
  #connection = 0;
  /** Values of readings as often as they came, by device. */
  readonly delivered = new Map<string, number[]>();
  /** How often each message came, by "device boot seq". */
  readonly messages = new Map<string, number>();
  /** The values in each message as it first came, by the same key. */
  readonly readings = new Map<string, readonly number[]>();
  /** Those of them that a forwarder began or ended while its journal had one copy. */
  readonly withOneCopy = new Set<string>();

  constructor(clock: Clock, random: SeededRandom) {
    this.#clock = clock;
    this.#random = random;
  }

  #later(call: () => void): void {
    this.#clock.alarm(0.2 + this.#random.unit() * 5, call);
  }

  /** `isAlive` is false once the gateway's process has died. */
  link(store: PacketStore, isAlive: () => boolean, isAlone = (): boolean => false): ExactlyOnceLink {
    this.#connection += 1;
    const connection = this.#connection;
    const isOpen = (): boolean => isAlive() && connection === this.#connection && !isClosed;
    let isClosed = false;
    let nextId = 1;
    const way = (there: () => void, back: () => void): void =>
      this.#later(() => {
        if (!isOpen()) return;
        there();
        this.#later(() => (isOpen() ? back() : undefined));
      });
    const mark = (id: number): void => {
      if (isAlone()) for (const key of this.#open.get(id) ?? []) this.withOneCopy.add(key);
    };
    const release = (id: number): void =>
      way(
        () => {
          mark(id);
          this.#open.delete(id);
        },
        () => store.remove(id),
      );
    const publish = (packet: OutgoingPacket): void =>
      way(
        () => {
          this.#take(packet);
          mark(packet.messageId);
        },
        () =>
          store.put(
            { state: "pubrel", messageId: packet.messageId, topic: "", payload: NOTHING },
            -1,
            (error) => (error === undefined && isOpen() ? release(packet.messageId) : undefined),
          ),
      );
    return {
      publish: (topic, payload, offset) => {
        while (store.get(nextId) !== undefined) nextId += 1;
        // As the real link releases an id before its first use (InheritedIds).
        if (store.mayLackFlows === true && isOpen()) this.#open.delete(nextId);
        const packet = { state: "publish", messageId: nextId, topic, payload } as const;
        nextId += 1;
        store.put(packet, offset, (error) => (error === undefined && isOpen() ? publish(packet) : undefined));
      },
      onState: (listener) => {
        store.outstanding((packets) => {
          for (const packet of packets)
            if (packet.state === "pubrel") release(packet.messageId);
            else publish(packet);
          listener(true);
        });
        return () => undefined;
      },
      close: async () => {
        isClosed = true;
      },
    };
  }

  #take({ messageId, payload }: OutgoingPacket): void {
    if (this.#open.has(messageId)) return;
    const body = JSON.parse(new TextDecoder().decode(payload)) as Message & { readonly messages?: Message[] };
    const messages = body.messages ?? [body];
    this.#open.set(messageId, messages.map(keyOf));
    for (const message of messages) if (message.type !== "drop") this.#deliver(message);
  }

  #deliver(message: Message): void {
    const [{ device, seq, readings = [] }, key] = [message, keyOf(message)];
    if (seq !== undefined) this.messages.set(key, (this.messages.get(key) ?? 0) + 1);
    if (!this.readings.has(key))
      this.readings.set(
        key,
        readings.map(({ value }) => value),
      );
    const values = this.delivered.get(device) ?? [];
    values.push(...readings.map(({ value }) => value));
    this.delivered.set(device, values);
  }
}
