/** Serves the real HTTP API and dashboard of a simulated site on loopback, from whichever node runs. */
import { handledElsewhere } from "../../../../protocols/dropped-errors.ts";
import { type Api, startApi } from "../../../api/server.ts";
import { systemClock } from "../../../io/clock.ts";
import { apiOptions } from "../../../server/node/api-options.ts";
import type { OpenNode } from "../../../server/node/open-node.ts";
import type { SimulatedSite } from "./site.ts";

export class Dashboard {
  readonly site: SimulatedSite;
  #port: number;
  #speed = 1;
  #node: OpenNode | undefined;
  #api: Promise<Api> | undefined;
  #isClosed = false;

  constructor(site: SimulatedSite, port: number) {
    this.site = site;
    this.#port = port;
    site.world.closers.push(() => {
      this.#isClosed = true;
      return this.#stop();
    });
  }

  /** Waits for a running node, and returns the URL. Rejects with PORT_IN_USE. */
  async open(): Promise<string> {
    await this.site.world.until(() => this.site.nodes.some(({ isRunning }) => isRunning), "1d");
    await this.follow(1);
    return `http://127.0.0.1:${this.#port}`;
  }

  /** Moves to another node if its own has stopped. Like a real site, it does not answer while none runs. */
  async follow(speed: number): Promise<void> {
    this.#speed += (speed - this.#speed) / 4;
    const nodes = this.site.nodes.filter(({ isRunning }) => isRunning).map(({ running }) => running);
    if (nodes.includes(this.#node)) return;
    await this.#stop();
    const [node] = nodes;
    this.#node = node;
    if (node === undefined || this.#isClosed) return;
    this.#api = startApi({
      ...apiOptions(node),
      port: this.#port,
      // Connections live in real time, but the page must show the node's.
      clock: { ...systemClock(), wallMs: () => node.clock.wallMs() },
      clockSpeed: () => Math.round(this.#speed),
    });
    this.#port = (await this.#api).port;
  }

  async #stop(): Promise<void> {
    await (await this.#api?.catch(handledElsewhere))?.close();
  }
}
