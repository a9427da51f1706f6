import type { GatewayOptions } from "../../../../../host/gateway/assembly/options.ts";
import type { ExactlyOnceLink, Instead, PacketRefusal, PacketStore } from "../../../../../host/io/seams.ts";
import { GatewayWorld } from "../../../../support/gateway/gateway-world.ts";

/** The other broker takes what is written; flows are completed when the test says so. */
export class FakeLink implements ExactlyOnceLink {
  readonly #store: PacketStore;
  #listener: (up: boolean) => void = () => {};
  #nextId = 1;
  readonly sent: { topic: string; body: Record<string, unknown>; offset: number; id: number }[] = [];
  automatic = true;

  constructor(store: PacketStore) {
    this.#store = store;
  }
  publish(topic: string, payload: Uint8Array, offset: number): void {
    const id = this.#nextId;
    this.#nextId += 1;
    this.#store.put({ state: "publish", messageId: id, topic, payload }, offset, (error) => {
      if (error !== undefined) return;
      this.sent.push({ topic, body: JSON.parse(new TextDecoder().decode(payload)), offset, id });
      if (this.automatic) this.complete(id);
    });
  }
  complete(id: number): void {
    this.#store.put({ state: "pubrel", messageId: id, topic: "", payload: new Uint8Array(0) }, -1, () =>
      this.#store.remove(id),
    );
  }
  refuse(id: number, refusal: PacketRefusal): Instead {
    return this.#store.refuse(id, refusal);
  }
  setUp(up: boolean): void {
    this.#listener(up);
  }
  onState(listener: (up: boolean) => void): () => void {
    this.#listener = listener;
    return () => {};
  }
  async close(): Promise<void> {}
}

export async function started(inFlightMax = 64, topicPrefix = "", options: Partial<GatewayOptions> = {}) {
  const world = new GatewayWorld();
  const links: FakeLink[] = [];
  const forwarder = {
    target: "mqtt://elsewhere",
    topicPrefix,
    inFlightMax,
    link: (store: PacketStore) => {
      const link = new FakeLink(store);
      links.push(link);
      return link;
    },
  };
  await world.open({ forwarder, ...options });
  const device = await world.device("pot");
  device.connect();
  await world.clock.advance(20);
  return { world, device, links, forwarder, link: () => links.at(-1) as FakeLink };
}
