/** A route: which requests are its own, and which of its services gets each. */

import type { IncomingHttpHeaders } from "node:http";
import { withoutEnding } from "../../../protocols/trim.ts";
import { KeyedLimiter } from "../../access/keyed-limiter.ts";
import { createRateLimit } from "../../core/policy/rate-limit.ts";
import { timersOf } from "../../core/policy/timers.ts";
import { CanaryJudge } from "./canary.ts";
import { type Exchange, isHeld, isIdempotent, isRepeatable } from "./exchange.ts";
import { type ForwardOptions, forward } from "./forward.ts";
import { TAKEN_BACK } from "./metrics.ts";
import { segmentsOf } from "./paths.ts";
import type { Refusal } from "./refusal.ts";
import type { Service } from "./service.ts";
import type { HeaderMatch, ProxyParts, RouteSettings } from "./settings.ts";

/** Why canaries were rolled back or promoted, by their keys; it outlives the process. */
export interface Verdicts {
  get(key: string): string | undefined;
  set(key: string, reason: string): void;
  /** Forgets all others. */
  keep(keys: readonly string[]): void;
}

interface Trial {
  readonly key: string;
  readonly promotionKey: string;
  readonly judge: CanaryJudge;
  readonly stable: ForwardOptions;
  readonly own: ForwardOptions;
  /** The stable version's requests under way, and since when. */
  readonly open: Map<Exchange, number>;
}

export class Route {
  readonly settings: RouteSettings;
  readonly segments: readonly string[];
  /** What is stripped from paths. */
  readonly prefix: string;
  /** By caller. */
  readonly limiter: KeyedLimiter | undefined;
  readonly #parts: ProxyParts;
  readonly #services: ReadonlyMap<string, Service>;
  readonly #verdicts: Verdicts;
  readonly #host: string | undefined;
  readonly #canary: Trial | undefined;

  constructor(
    parts: ProxyParts,
    settings: RouteSettings,
    { services, verdicts }: { readonly services: ReadonlyMap<string, Service>; readonly verdicts: Verdicts },
  ) {
    const { path, stripPath, perSecond, canary, host, header } = settings;
    this.settings = settings;
    this.segments = segmentsOf(path) ?? [];
    this.prefix = stripPath ? withoutEnding(path, "/") : "";
    this.limiter =
      perSecond === undefined
        ? undefined
        : new KeyedLimiter(() => createRateLimit(parts, { limit: perSecond }));
    this.#parts = parts;
    this.#services = services;
    this.#verdicts = verdicts;
    this.#host = host?.toLowerCase();
    if (canary === undefined) return;
    const key = JSON.stringify([host, path, header, canary, this.#service(canary.service).settings.urls]);
    const judge = new CanaryJudge(parts, canary);
    const promotionKey = `promoted ${key}`;
    const onResult = (isFailure: boolean, tookMs: number): void => {
      this.#takeBack(key, canary.service, judge.canary(isFailure, tookMs, this.#stableWaitsMs()));
      if (!judge.isProven || this.isPromoted || this.takenBack !== undefined) return;
      verdicts.set(promotionKey, `it did well for ${canary.promoteAfterMinutes} min`);
      parts.logger.info("a canary was promoted", { service: canary.service, path });
    };
    const onLeftAlone = (): void => this.#takeBack(key, canary.service, judge.canaryLeftAlone());
    this.#canary = {
      key,
      promotionKey,
      judge,
      stable: {
        onResult: (isFailure, tookMs) => judge.stable(isFailure, tookMs),
        onLeftAlone: () => judge.stable(true, 0),
      },
      own: { onResult, onLeftAlone, isOptional: true },
      open: new Map(),
    };
  }

  get verdictKeys(): readonly string[] {
    return this.#canary === undefined ? [] : [this.#canary.key, this.#canary.promotionKey];
  }

  /** If one node has promoted the canary and another has rolled it back, the rollback wins. */
  get isPromoted(): boolean {
    if (this.#canary === undefined || this.takenBack !== undefined) return false;
    return this.#verdicts.get(this.#canary.promotionKey) !== undefined;
  }

  /** Why its canary was, if it was. */
  get takenBack(): string | undefined {
    return this.#canary && this.#verdicts.get(this.#canary.key);
  }

  /** `host`: in lower case, without a port. */
  matches(host: string, segments: readonly string[], headers: IncomingHttpHeaders): boolean {
    const { header } = this.settings;
    return (
      (this.#host === undefined || this.#host === host) &&
      (header === undefined || has(headers, header)) &&
      this.segments.every((segment, at) => segment === segments[at])
    );
  }

  async serve(exchange: Exchange, user: string | undefined): Promise<Refusal | undefined> {
    const stable = this.#stable();
    const canary = this.#canaryFor(exchange, user);
    stable.hold();
    canary?.hold();
    try {
      this.#mirror(exchange);
      if (canary !== undefined) {
        const refusal = await forward(this.#parts, canary, exchange, this.#canary?.own);
        if (refusal === undefined || !isRepeatable(exchange)) return refusal;
      }
      this.#canary?.open.set(exchange, this.#parts.clock.monotonicMs());
      return await forward(this.#parts, stable, exchange, this.#canary?.stable);
    } finally {
      this.#canary?.open.delete(exchange);
      stable.release();
      canary?.release();
    }
  }

  #stable(): Service {
    const { service, split, canary } = this.settings;
    let left = split.length === 0 ? 0 : this.#percent();
    for (const share of split) {
      left -= share.percent;
      if (left < 0) return this.#service(share.service);
    }
    return this.#service(canary !== undefined && this.isPromoted ? canary.service : service);
  }

  *#stableWaitsMs(): Iterable<number> {
    const nowMs = this.#parts.clock.monotonicMs();
    for (const [{ response }, sinceMs] of this.#canary?.open ?? [])
      if (!response?.headersSent) yield nowMs - sinceMs;
  }

  #canaryFor(exchange: Exchange, user: string | undefined): Service | undefined {
    const { canary } = this.settings;
    if (canary === undefined || this.takenBack !== undefined || this.isPromoted) return undefined;
    const isChosen =
      (user !== undefined && canary.users.includes(user)) ||
      (canary.header !== undefined && has(exchange.headers, canary.header)) ||
      this.#canary?.judge.chooses(isIdempotent(exchange));
    return isChosen ? this.#service(canary.service) : undefined;
  }

  #mirror(exchange: Exchange): void {
    const { mirror } = this.settings;
    if (mirror === undefined || !isHeld(exchange) || exchange.socket !== undefined) return;
    const service = this.#service(mirror);
    const copy: Exchange = { ...exchange, response: undefined, trace: undefined, isGone: false };
    // No caller ends an answer that has no end.
    const timers = timersOf(this.#parts.core, this.#parts.clock);
    const timer = timers.start(service.settings.timeoutMs, () => {
      copy.isGone = true;
      copy.onGone?.();
    });
    service.hold();
    forward(this.#parts, service, copy, { isOptional: true })
      .catch((error: unknown) => this.#parts.logger.error("a request was not mirrored", { error }))
      .finally(() => {
        if (!copy.isGone) timers.stop(timer);
        service.release();
      });
  }

  #takeBack(key: string, service: string, reason: string | undefined): void {
    if (reason === undefined || this.takenBack !== undefined) return;
    this.#verdicts.set(key, reason);
    this.#parts.meter.count(TAKEN_BACK, { service });
    this.#parts.logger.warn("a canary was rolled back", { service, path: this.settings.path, reason });
  }

  #percent(): number {
    return (this.#parts.random.u32() / 2 ** 32) * 100;
  }

  #service(name: string): Service {
    const service = this.#services.get(name);
    if (service === undefined) throw new Error(`A route names the service ${name}, which is not defined.`);
    return service;
  }
}

function has(headers: IncomingHttpHeaders, { name, value }: HeaderMatch): boolean {
  return headers[name.toLowerCase()] === value;
}
