/**
 * The gateway's proxied devices: what its sources (Firmata, plain MQTT) get of it, and one ProxyDevice for
 * each device.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { checkDeviceId } from "../../../protocols/topic.ts";
import type { Broker, Clock, Logger, Meter, Random } from "../../io/seams.ts";
import type { Ingest } from "../ingest/ingest.ts";
import type { ErrorReports, Ownership, PresenceSink } from "../ports.ts";
import type { Supervisor } from "../recovery-service.ts";
import type { DeviceLinks } from "./device-links.ts";
import { ProxyDevice } from "./proxy-device.ts";
import type { ProxyHandlers, ProxyHost, ProxySource } from "./proxy-port.ts";

/** At the gateway's end the log gets so long for what its devices said last. */
const END_MS = 2000;
const LOOK_MS = 5;

export interface KnownDevice {
  readonly label?: string;
  readonly helloBoot: number;
  /** By metric. */
  readonly values: Readonly<Record<string, unknown>>;
}

export interface ProxiesOptions {
  readonly site: string;
  readonly broker: Broker;
  readonly clock: Clock;
  readonly random: Random;
  readonly monitor: ErrorReports;
  readonly supervisor: Supervisor;
  readonly meter: Meter;
  readonly logger: Logger;
  readonly links: DeviceLinks;
  readonly ingest: Ingest;
  readonly presence: PresenceSink;
  readonly ownership: Ownership;
  readonly devicesMax: number;
  /** What is known of the device. */
  readonly row: (device: string) => KnownDevice | undefined;
  readonly onError: (error: unknown) => void;
}

export class Proxies {
  readonly #options: ProxiesOptions;
  #sources: readonly ProxySource[] = [];
  readonly #devices = new Map<string, { readonly device: ProxyDevice; readonly handlers: ProxyHandlers }>();

  constructor(options: ProxiesOptions) {
    this.#options = options;
  }

  async open(sources: readonly ProxySource[]): Promise<void> {
    const host = this.#host();
    this.#sources = sources;
    for (const source of sources) await source.open(host);
  }

  async close(): Promise<void> {
    for (const source of this.#sources) {
      try {
        await source.close();
      } catch (error) {
        this.#options.onError(error);
      }
    }
    await this.#stored();
  }

  /** What the devices have said is on the disk, or the disk has had its time. */
  async #stored(): Promise<void> {
    const { clock } = this.#options;
    const endMs = clock.monotonicMs() + END_MS;
    const isBehind = (): boolean => [...this.#devices.values()].some(({ device }) => device.isBehind);
    for (const { device } of this.#devices.values()) device.flush();
    while (isBehind() && clock.monotonicMs() < endMs)
      await new Promise<void>((resolve) => clock.alarm(LOOK_MS, resolve));
  }

  /** What it heard of the device goes to the log now. */
  flush(id: string): void {
    this.#devices.get(id)?.device.flush();
  }

  /** Another gateway speaks for it from now on. */
  release(id: string): void {
    const proxied = this.#devices.get(id);
    if (proxied === undefined) return;
    this.#devices.delete(id);
    this.#options.links.remove(id);
    proxied.handlers.onReleased?.();
  }

  #host(): ProxyHost {
    const { site, broker, clock, random, monitor, meter, logger, links, ingest, presence, ownership } =
      this.#options;
    return {
      ...{ site, broker, clock, random, monitor, meter, logger },
      supervisor: this.#options.supervisor,
      serves: (id) => ownership.serves(id),
      known: (id) => {
        const row = this.#options.row(id);
        return row === undefined ? undefined : { label: row.label ?? "", metrics: Object.keys(row.values) };
      },
      device: (id, handlers, { silenceMs, isFree = false, isLocal = false } = {}) => {
        checkDeviceId(id);
        if (this.#devices.size >= this.#options.devicesMax) {
          throw new TardigradeError(
            "DEVICE_LIMIT",
            `The gateway holds ${this.#devices.size} devices already.`,
          );
        }
        const device = new ProxyDevice({
          ...{ device: id, handlers, clock, random, meter },
          lastBoot: this.#options.row(id)?.helloBoot ?? 0,
          receive: (payload) => {
            try {
              ingest.receive(id, payload);
            } catch (error) {
              this.#options.onError(error);
            }
          },
          heard: () => {
            if (ingest.sessions.get(id)?.open) presence.heard(id);
          },
          offline: () => presence.wasGone(id),
          hasLastWill: () => presence.setSilence(id, Number.POSITIVE_INFINITY),
        });
        links.add(device);
        if (isLocal) ownership.keepLocal(id);
        this.#devices.set(id, { device, handlers });
        if (silenceMs !== undefined) presence.setSilence(id, silenceMs);
        if (isFree) presence.setFree(id);
        return device;
      },
    };
  }
}
