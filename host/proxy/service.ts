/** A service: its instances, each with connections and a breaker, and the limits that they share. */
import type { TLSSocket } from "node:tls";
import { buildConnector, Pool } from "undici";
import { type Bulkhead, createBulkhead } from "../core/policy/bulkhead.ts";
import { type CircuitBreaker, createCircuitBreaker } from "../core/policy/circuit-breaker.ts";
import { createRateLimit, type RateLimit } from "../core/policy/rate-limit.ts";
import { createRetryBudget, type RetryBudget } from "../core/policy/retry-budget.ts";
import { fingerprintOf } from "../io/tls/identity.ts";
import type { Box, ProxyParts, ServiceSettings } from "./settings.ts";

export interface Address {
  readonly url: string;
  /** Of the box whose proxy stands before it. */
  readonly fingerprint?: string;
}

export interface Instance extends Address {
  readonly pool: Pool;
  readonly breaker: CircuitBreaker;
  inFlight: number;
}

export interface Turn {
  readonly instance: Instance;
  readonly permit: number;
}

export class Service {
  readonly settings: ServiceSettings;
  readonly bulkhead: Bulkhead;
  readonly budget: RetryBudget;
  readonly rate: RateLimit | undefined;
  readonly #parts: ProxyParts;
  #instances: readonly Instance[] = [];
  #next = 0;
  /** The routes in force, and each request under way: a reload ends none of them. */
  #holders = 1;

  constructor(parts: ProxyParts, settings: ServiceSettings) {
    const { concurrency, queue, queueMs, perSecond } = settings;
    this.#parts = parts;
    this.settings = settings;
    this.bulkhead = createBulkhead(parts, { limit: concurrency, queue, queueMs });
    this.budget = createRetryBudget(parts);
    this.rate = perSecond === undefined ? undefined : createRateLimit(parts, { limit: perSecond });
    this.found([]);
  }

  get instances(): readonly Instance[] {
    return this.#instances;
  }

  /** What other boxes announce; it counts for a service that has no addresses of its own. */
  found(announced: readonly Address[]): void {
    const { urls } = this.settings;
    const wanted: readonly Address[] =
      urls.length > 0 ? urls.map((url) => ({ url: new URL(url).origin })) : announced;
    const before = this.#instances;
    this.#instances = wanted.map(
      (address) =>
        before.find(({ url, fingerprint }) => url === address.url && fingerprint === address.fingerprint) ??
        this.#open(address),
    );
    for (const instance of before) if (!this.#instances.includes(instance)) retire(instance);
  }

  /** The least busy instance that its breaker lets through, one that was not tried if there is any. */
  take(tried: readonly Instance[]): Turn | undefined {
    const all = this.#instances;
    this.#next = (this.#next + 1) % Math.max(all.length, 1);
    const load = (one: Instance): number => one.inFlight + (tried.includes(one) ? 1e6 : 0);
    const order =
      all.length === 1
        ? all
        : [...all.slice(this.#next), ...all.slice(0, this.#next)].sort((a, b) => load(a) - load(b));
    for (const instance of order) {
      const permit = instance.breaker.tryAcquire();
      if (permit > 0) return { instance, permit };
    }
    return undefined;
  }

  hold(): void {
    this.#holders += 1;
  }

  /** The last one closes it. */
  release(): void {
    this.#holders -= 1;
    if (this.#holders > 0) return;
    for (const instance of this.#instances) retire(instance);
    this.bulkhead.close();
    this.rate?.close();
  }

  #open(address: Address): Instance {
    const { name, concurrency, timeoutMs, idleMs, failures, openMs } = this.settings;
    const { box, logger } = this.#parts;
    const { url, fingerprint } = address;
    const pool = new Pool(url, {
      connections: concurrency,
      headersTimeout: 0,
      bodyTimeout: idleMs,
      connect:
        box === undefined || fingerprint === undefined
          ? { timeout: timeoutMs }
          : boxConnector(box, fingerprint, timeoutMs),
    });
    const breaker = createCircuitBreaker(this.#parts, { consecutiveFailures: failures, openMs });
    breaker.on("stateChange", ({ from, to }) => {
      if (from === "closed")
        logger.warn("an instance keeps failing, so requests to it are paused", { service: name, url });
      if (to === "closed") logger.info("an instance answers again", { service: name, url });
    });
    return { ...address, pool, breaker, inFlight: 0 };
  }
}

/** The pool ends once its requests have. */
function retire({ pool, breaker }: Instance): void {
  const close = (): void => breaker.close();
  pool.close().then(close, close);
}

/** No authority vouches for a box: nothing is sent before its key is seen to be the announced member's. */
function boxConnector(box: Box, fingerprint: string, timeout: number): buildConnector.connector {
  const { cert, key } = box.identity;
  // A resumed session shows no certificate.
  const connect = buildConnector({ cert, key, timeout, rejectUnauthorized: false, maxCachedSessions: 0 });
  return (options, done) =>
    connect(options, (error, socket) => {
      if (error) return done(error, null);
      const shown = (socket as TLSSocket).getPeerX509Certificate()?.raw;
      if (shown && fingerprintOf(shown) === fingerprint && box.isMember(fingerprint))
        return done(null, socket);
      socket.destroy();
      done(
        Object.assign(new Error("a different node answers at that address"), { code: "NODE_FOREIGN" }),
        null,
      );
    });
}
