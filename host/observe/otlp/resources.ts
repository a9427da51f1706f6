/** Who a span, log record or metric is of, by OpenTelemetry's semantic conventions. */
import type { HrTime } from "@opentelemetry/api";
import { type Resource, resourceFromAttributes } from "@opentelemetry/resources";

export const SCOPE = { name: "tardigrade" } as const;
/** Beyond it they are made anew. */
const DEVICES_MAX = 10_000;

export interface Identity {
  readonly site: string;
  /** The node's name, or its host's. */
  readonly gateway: string;
  readonly version: string;
}

export interface Firmware {
  readonly app: string;
  readonly version: string;
}

export class Resources {
  readonly gateway: Resource;
  readonly #site: string;
  readonly #firmwareOf: (device: string) => Firmware | undefined;
  /** Kept, since a request groups what has the same object. */
  readonly #devices = new Map<string, Resource>();

  constructor({ site, gateway, version }: Identity, firmwareOf: (device: string) => Firmware | undefined) {
    this.#site = site;
    this.#firmwareOf = firmwareOf;
    this.gateway = serviceResource(site, gateway, { app: "tardigrade-gateway", version });
  }

  /** A device's app is a service, and the device an instance of it. */
  device(id: string): Resource {
    const { app = "", version = "" } = this.#firmwareOf(id) ?? {};
    const key = `${id} ${app} ${version}`;
    if (this.#devices.size >= DEVICES_MAX) this.#devices.clear();
    const resource =
      this.#devices.get(key) ?? serviceResource(this.#site, id, { app: app || "device", version });
    this.#devices.set(key, resource);
    return resource;
  }
}

export function serviceResource(site: string, instance: string, { app, version }: Firmware): Resource {
  return resourceFromAttributes({
    "service.namespace": site,
    "service.name": app,
    "service.version": version,
    "service.instance.id": instance,
  });
}

/** To the microsecond, which is all that a float of today's milliseconds holds. */
export function hrTime(ms: number): HrTime {
  const us = Math.round(Math.max(0, ms) * 1000);
  return [Math.floor(us / 1e6), (us % 1e6) * 1000];
}
