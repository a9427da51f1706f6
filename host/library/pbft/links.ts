/** A client's connections to all nodes at once. One that ends is dialled again at the next look. */
import { u16At } from "../../cluster/bytes.ts";
import type { KvChannel } from "../../cluster/client/channel.ts";
import type { RequestsOptions } from "../../cluster/client/requests.ts";
import { encodeHello, RESPONSE_HEAD_BYTES } from "../../cluster/service/protocol.ts";

export interface LinksOptions extends Pick<RequestsOptions, "endpoints" | "open" | "clock"> {
  /** A connection that has not answered for so long is given up. */
  readonly silenceMs: number;
  readonly onUp: (node: number) => void;
  readonly onResponse: (node: number, response: Uint8Array) => void;
}

interface Link {
  channel: KvChannel | undefined;
  /** As its key proves; 0 until it has answered the hello. */
  node: number;
  /** Since when an answer is due. */
  askedMs: number | undefined;
}

export class Links {
  readonly #options: LinksOptions;
  readonly #links = new Map<string, Link>();
  /** Why the last try failed, by address. */
  readonly failures = new Map<string, string>();

  constructor(options: LinksOptions) {
    this.#options = options;
  }

  /** Different nodes that are connected. */
  get nodes(): number[] {
    return [...new Set([...this.#links.values()].map(({ node }) => node))].filter((node) => node !== 0);
  }

  look(): void {
    const { endpoints, clock, silenceMs } = this.#options;
    for (const address of endpoints) {
      const link = this.#links.get(address);
      if (link === undefined) this.#dial(address);
      else if (link.askedMs !== undefined && clock.monotonicMs() - link.askedMs > silenceMs)
        this.#drop(address, link);
    }
  }

  /** To one node, or to all that are connected. */
  send(request: Uint8Array, to?: number): void {
    for (const link of this.#links.values()) {
      if (link.node === 0 || (to !== undefined && to !== link.node)) continue;
      link.askedMs ??= this.#options.clock.monotonicMs();
      link.channel?.send(request);
    }
  }

  close(): void {
    for (const [address, link] of this.#links) this.#drop(address, link);
  }

  #dial(address: string): void {
    const link: Link = { channel: undefined, node: 0, askedMs: this.#options.clock.monotonicMs() };
    this.#links.set(address, link);
    this.#options.open(address).then(
      (channel) => {
        link.channel = channel;
        if (this.#links.get(address) !== link) return channel.close();
        channel.onResponse((response) => this.#answered(address, link, response));
        channel.onClose(() => this.#drop(address, link));
        channel.send(encodeHello());
      },
      (error: Error) => {
        this.failures.set(address, error.message);
        this.#drop(address, link);
      },
    );
  }

  #answered(address: string, link: Link, response: Uint8Array): void {
    if (this.#links.get(address) !== link || response.length < RESPONSE_HEAD_BYTES) return;
    link.askedMs = undefined;
    if (link.node !== 0) this.#options.onResponse(link.node, response);
    else if (u16At(response, 6) !== 0 || !link.channel?.provenId) this.#drop(address, link);
    else {
      link.node = link.channel.provenId;
      this.failures.delete(address);
      this.#options.onUp(link.node);
    }
  }

  #drop(address: string, link: Link): void {
    if (this.#links.get(address) !== link) return;
    this.#links.delete(address);
    link.channel?.close();
  }
}
