/** A service: its instances, each with connections and a breaker, and the limits that they share. */
import { type Bulkhead, createBulkhead } from "../../core/policy/bulkhead.ts";
import { createRateLimit, type RateLimit } from "../../core/policy/rate-limit.ts";
import { createRetryBudget, type RetryBudget } from "../../core/policy/retry-budget.ts";
import { type Address, Instance, NO_PERMIT } from "./instance.ts";
import type { ProxyParts, ServiceSettings } from "./settings.ts";

const CONCURRENCY = 64;
const STREAMS = 1024;

export interface Turn {
  readonly instance: Instance;
  readonly permit: number;
  /** The request's method and path, without the query. */
  readonly path: string;
}

export class Service {
  readonly settings: ServiceSettings;
  readonly bulkhead: Bulkhead;
  readonly budget: RetryBudget;
  readonly rate: RateLimit | undefined;
  /** How many streams may be open besides the requests in the bulkhead. */
  readonly streamsMax: number;
  streams = 0;
  readonly #parts: ProxyParts;
  #instances: readonly Instance[] = [];
  #next = 0;
  /** The routes in force, and each request under way: a reload ends none of them. */
  #holders = 1;

  constructor(parts: ProxyParts, settings: ServiceSettings) {
    const { concurrency, queue, queueMs, perSecond } = settings;
    this.#parts = parts;
    this.settings = settings;
    this.bulkhead = createBulkhead(parts, { limit: concurrency ?? CONCURRENCY, queue, queueMs });
    // Whoever sets `concurrency` may be protecting a device that cannot bear one more connection.
    this.streamsMax = settings.streams ?? (concurrency === undefined ? STREAMS : 0);
    this.budget = createRetryBudget(parts);
    this.rate = perSecond === undefined ? undefined : createRateLimit(parts, { limit: perSecond });
    this.found([]);
  }

  get instances(): readonly Instance[] {
    return this.#instances;
  }

  /** What other nodes announce; it counts for a service that has no addresses of its own. */
  found(announced: readonly Address[]): void {
    const { urls } = this.settings;
    const wanted: readonly Address[] =
      urls.length > 0 ? urls.map((url) => ({ url: new URL(url).origin })) : announced;
    const before = this.#instances;
    this.#instances = wanted.map(
      (address) =>
        before.find(({ url, fingerprint }) => url === address.url && fingerprint === address.fingerprint) ??
        new Instance(this.#parts, this.settings, address),
    );
    for (const instance of before) if (!this.#instances.includes(instance)) instance.retire();
  }

  /**
   * Returns the least busy instance that its breaker lets through, and prefers one that was not tried. If all
   * breakers are open and the request `isNeeded`, it may still go to an instance where its path has not
   * failed.
   */
  take(tried: readonly Instance[], path: string, isNeeded: boolean): Turn | undefined {
    const all = this.#instances;
    this.#next = (this.#next + 1) % Math.max(all.length, 1);
    const load = (one: Instance): number => one.inFlight + (tried.includes(one) ? 1e6 : 0);
    const order =
      all.length === 1
        ? all
        : [...all.slice(this.#next), ...all.slice(0, this.#next)].sort((a, b) => load(a) - load(b));
    for (const instance of order) {
      const permit = instance.breaker.tryAcquire();
      if (permit > 0) return { instance, permit, path };
    }
    const instance = isNeeded ? order.find((one) => one.mayServe(path)) : undefined;
    return instance && { instance, permit: NO_PERMIT, path };
  }

  hold(): void {
    this.#holders += 1;
  }

  /** The last one closes it. */
  release(): void {
    this.#holders -= 1;
    if (this.#holders > 0) return;
    for (const instance of this.#instances) instance.retire();
    this.bulkhead.close();
    this.rate?.close();
  }
}
