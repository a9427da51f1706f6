/** A service: its instances, each with its connections and its health, and the limits that they share. */
import { type Bulkhead, createBulkhead } from "../../core/policy/bulkhead.ts";
import { createRateLimit, type RateLimit } from "../../core/policy/rate-limit.ts";
import { createRetryBudget, type RetryBudget } from "../../core/policy/retry-budget.ts";
import { RANK } from "./health.ts";
import { type Address, Instance } from "./instance.ts";
import type { ProxyParts, ServiceSettings } from "./settings.ts";

const CONCURRENCY = 64;
const STREAMS = 1024;
/** These weigh more than any number of requests in progress. */
const COST = { doubted: 1e6, tried: 2e6, paused: 4e6 };

export interface Turn {
  readonly instance: Instance;
  /** The period of the instance's health in which the request began. */
  readonly period: number;
  /** The request's method and path, without the query. */
  readonly path: string;
}

export interface Wish {
  /** The request's method and path, without the query. */
  readonly path: string;
  readonly tried: readonly Instance[];
  /** Whether another instance could repeat the request after a failure. */
  readonly isRepeatable: boolean;
  /** Whether another service can step in. */
  readonly isOptional: boolean;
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
        new Instance(this.#parts, this.settings, address, () => this.#instances),
    );
    for (const instance of before) if (!this.#instances.includes(instance)) instance.retire();
    if (before.length === wanted.length && before.every((one) => this.#instances.includes(one))) return;
    for (const { prober } of this.#instances) prober.wake("now");
  }

  /**
   * Returns the least busy of the healthiest instances, and prefers one that was not tried. Instances that
   * are equal take turns.
   */
  take({ path, tried, isRepeatable, isOptional }: Wish): Turn | undefined {
    const all = this.#instances;
    const nowMs = this.#parts.clock.monotonicMs();
    if (tried.length === 0) this.#next = (this.#next + 1) % Math.max(all.length, 1);
    let best: Instance | undefined;
    let bestCost = Number.POSITIVE_INFINITY;
    for (let step = 0; step < all.length; step += 1) {
      const instance = all[(this.#next + step) % all.length] as Instance;
      const { health, inFlight } = instance;
      // An instance that fails at once is always the least busy, so one in doubt has to wait for its turn.
      const rank = health.rank(nowMs, isRepeatable && step === 0 && tried.length === 0);
      const isPaused = rank >= RANK.paused;
      if (isPaused && (isOptional ? health.pause !== "refused" : !health.mayServe(path))) continue;
      const cost =
        inFlight +
        health.stallLoad(nowMs) +
        rank * (isPaused ? COST.paused : COST.doubted) +
        (tried.includes(instance) ? COST.tried : 0);
      if (cost >= bestCost) continue;
      best = instance;
      bestCost = cost;
    }
    return best && { instance: best, period: best.health.period, path };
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
