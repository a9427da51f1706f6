/** Tells listeners of each rollout that has changed, and keeps the list on `bridge/rollouts`. */
import { bridgeTopic } from "../../../../protocols/topic.ts";
import { isOpen, type RolloutView } from "../../../model/service/rollouts.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Rollout } from "./records.ts";

type Host = Pick<GatewayHost, "site" | "broker" | "events" | "ownership">;

export class RolloutNews {
  readonly #host: Host;
  readonly #views: () => Promise<readonly RolloutView[]>;
  /** The JSON of each rollout as it was last seen. It is undefined before the first look. */
  #seen: ReadonlyMap<number, string> | undefined;
  #steps = "";
  #isRetained = false;
  #isBusy = false;

  constructor(host: Host, views: () => Promise<readonly RolloutView[]>) {
    this.#host = host;
    this.#views = views;
  }

  /** The broker may have lost the list, or another node has published it until now. */
  retainAgain(): void {
    this.#isRetained = false;
  }

  /** Only the coordinator reads the devices' reports at each look. Other nodes do so for their listeners. */
  async look(list: readonly Rollout[]): Promise<void> {
    const { ownership, events } = this.#host;
    if (list.length === 0) this.#seen = new Map();
    if (list.length === 0 || this.#isBusy) return;
    const steps = list.map(({ id, step, isKept }) => `${id} ${step} ${isKept}`).join();
    const isDue = ownership.isSpokesman
      ? !this.#isRetained || list.some(isOpen)
      : events.hasClients && list.some(isOpen);
    if (!isDue && steps === this.#steps) return;
    this.#isBusy = true;
    try {
      this.#tell(await this.#views());
      this.#steps = steps;
    } finally {
      this.#isBusy = false;
    }
  }

  #tell(views: readonly RolloutView[]): void {
    const { site, broker, events, ownership } = this.#host;
    const before = this.#seen;
    const now = new Map(views.map((view) => [view.id, JSON.stringify(view)]));
    this.#seen = now;
    // What has ended before this node started is no news.
    const changed = views.filter((view) =>
      before ? before.get(view.id) !== now.get(view.id) : isOpen(view),
    );
    for (const rollout of changed.toReversed()) events.emit({ type: "rollout", offset: -1, rollout });
    if (!ownership.isSpokesman || (this.#isRetained && changed.length === 0 && before?.size === now.size))
      return;
    this.#isRetained = true;
    broker.publish(bridgeTopic(site, "rollouts"), JSON.stringify(views), { retain: true, qos: 1 });
  }
}
