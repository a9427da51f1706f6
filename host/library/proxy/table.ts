/**
 * The routes and services in force. What a change leaves as it was keeps its connections, health and
 * counts; what it replaces ends with its last request.
 */
import { isDeepStrictEqual } from "node:util";
import type { Address } from "./instance.ts";
import { Route, type Verdicts } from "./route.ts";
import { Service } from "./service.ts";
import type { ProxyParts, RouteSettings, Traffic } from "./settings.ts";

export class Table {
  readonly #parts: ProxyParts;
  readonly #verdicts: Verdicts;
  #services: ReadonlyMap<string, Service> = new Map();
  #routes: readonly Route[] = [];
  #announced: ReadonlyMap<string, readonly Address[]> = new Map();

  constructor(parts: ProxyParts, verdicts: Verdicts) {
    this.#parts = parts;
    this.#verdicts = verdicts;
  }

  get services(): ReadonlyMap<string, Service> {
    return this.#services;
  }

  /** The most particular first. */
  get routes(): readonly Route[] {
    return this.#routes;
  }

  apply(traffic: Traffic): void {
    const before = this.#services;
    const services = new Map(
      traffic.services.map((settings) => {
        const old = before.get(settings.name);
        const isSame = old !== undefined && isDeepStrictEqual(old.settings, settings);
        return [settings.name, isSame ? old : new Service(this.#parts, settings)];
      }),
    );
    const kept = (settings: RouteSettings): Route | undefined =>
      servicesOf(settings).every((name) => before.get(name) === services.get(name))
        ? this.#routes.find((route) => isDeepStrictEqual(route.settings, settings))
        : undefined;
    const routes = traffic.routes
      .map((one) => kept(one) ?? new Route(this.#parts, one, { services, verdicts: this.#verdicts }))
      .sort((a, b) => rank(b) - rank(a));
    for (const route of this.#routes) if (!routes.includes(route)) route.limiter?.close();
    for (const [name, service] of before) if (services.get(name) !== service) service.release();
    this.#services = services;
    this.#routes = routes;
    this.#verdicts.keep(routes.flatMap(({ verdictKeys }) => verdictKeys));
    this.found(this.#announced);
  }

  close(): void {
    for (const route of this.#routes) route.limiter?.close();
    for (const service of this.#services.values()) service.release();
    this.#services = new Map();
    this.#routes = [];
  }

  /** All that the site's nodes announce now, by service. */
  found(announced: ReadonlyMap<string, readonly Address[]>): void {
    this.#announced = announced;
    for (const [name, service] of this.#services) service.found(announced.get(name) ?? []);
  }

  /** Names of those that this node announces. */
  offered(): readonly string[] {
    return [...this.#services].filter(([, { settings }]) => settings.announce).map(([name]) => name);
  }

  status(): object {
    return {
      services: [...this.#services].map(([name, { bulkhead, streams, instances }]) => ({
        name,
        ...bulkhead.state,
        streams,
        instances: instances.map(({ url, fingerprint, health }) => ({
          url,
          fingerprint,
          breaker: health.pause === undefined ? "closed" : "open",
          reason: health.pause,
        })),
      })),
      routes: this.#routes.map(({ settings: { host, path, service, canary }, takenBack, isPromoted }) => ({
        host,
        path,
        service,
        ...(canary && {
          canary: { service: canary.service, percent: canary.percent, takenBack, isPromoted },
        }),
      })),
    };
  }
}

function servicesOf({ service, split, mirror, canary }: RouteSettings): readonly string[] {
  const named = [service, mirror, canary?.service, ...split.map((share) => share.service)];
  return named.filter((name) => name !== undefined);
}

/** A host, then the longer path, then a header. */
function rank({ settings, segments }: Route): number {
  return (settings.host === undefined ? 0 : 1e6) + 2 * segments.length + (settings.header ? 1 : 0);
}
