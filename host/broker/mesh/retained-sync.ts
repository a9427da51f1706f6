/**
 * Keeps retained messages the same on all nodes: for each topic the newest stamp wins, a removal included.
 * A node lists the stamps that it has, and the other asks for those that are newer than its own.
 */
import type { Clock } from "../../io/seams.ts";
import type { Stamp } from "../message.ts";
import type { Published, Router } from "../router.ts";
import type { Frame } from "./frames.ts";
import { isNewer, type Stamps } from "./stamps.ts";

const PAGE_CHARS = 16_384;

export interface RetainedSyncOptions {
  readonly node: string;
  readonly router: Router;
  readonly stamps: Stamps;
  readonly clock: Clock;
  /** Topics on which each node says something of its own. */
  readonly isLocal: (topic: string) => boolean;
}

export class RetainedSync {
  readonly #options: RetainedSyncOptions;

  constructor(options: RetainedSyncOptions) {
    this.#options = options;
    // A node without a battery may begin in the past.
    for (const topic of options.router.retained.topics()) options.stamps.seen(this.stampOf(topic)?.[0] ?? 0);
  }

  get count(): number {
    const { retained } = this.#options.router;
    return retained.count + retained.tombstones.size;
  }

  /** What a gateway kept while it was alone is older than all else. */
  stampOf(topic: string): Stamp | undefined {
    const { router, node } = this.#options;
    const kept = router.retained.get(topic);
    return kept === undefined ? router.retained.tombstones.get(topic) : (kept.stamp ?? [0, node]);
  }

  *offers(): Generator<Frame, undefined> {
    const { router, isLocal } = this.#options;
    const page: [string, Stamp][] = [];
    let chars = 0;
    for (const topic of router.retained.topics()) {
      const stamp = this.stampOf(topic);
      if (stamp === undefined || isLocal(topic)) continue;
      page.push([topic, stamp]);
      chars += topic.length;
      if (chars < PAGE_CHARS) continue;
      chars = 0;
      yield ["have", page.splice(0)];
    }
    if (page.length > 0) yield ["have", page];
  }

  wanted(offered: readonly (readonly [string, Stamp])[]): string[] {
    return offered.filter(([topic, stamp]) => isNewer(stamp, this.stampOf(topic))).map(([topic]) => topic);
  }

  frameOf(topic: string): Frame | undefined {
    const { router, clock } = this.#options;
    const stamp = this.stampOf(topic);
    if (stamp === undefined) return undefined;
    const { message, isStored = true } = router.retained.get(topic) ?? {};
    const { payload = Buffer.alloc(0), qos = 0, properties, expiresMs } = message ?? {};
    const expiryS = expiresMs === undefined ? undefined : (expiresMs - clock.monotonicMs()) / 1000;
    return ["retained", { topic, payload, qos, retain: true, expiryS, properties }, stamp, isStored];
  }

  /** Subscribers hear of it; the gateway as of something retained, which it does not act on again. */
  take(packet: Published, stamp: Stamp, isStored: boolean): void {
    const { router, stamps } = this.#options;
    const { topic, payload, expiryS = 1 } = packet;
    stamps.seen(stamp[0]);
    if (!isNewer(stamp, this.stampOf(topic))) return;
    const isNews = payload.length > 0 || router.retained.get(topic) !== undefined;
    if (expiryS <= 0 || !isNews) return router.retained.remove(topic, stamp);
    router.route(packet, undefined, !isStored, { stamp, hasGroup: () => false });
    router.notify({ topic, payload, retain: true });
  }
}
