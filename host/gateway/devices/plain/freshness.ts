/** Decides what a bridge's message is worth, which may be a report of its device or only the bridge's cache. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Delivery } from "../../../io/seams.ts";
import type { DoubtReason } from "../../../model/value-doubts.ts";
import { BACKFILL_DAYS, type ProxyHost, type ProxyPort } from "../links/proxy-port.ts";
import type { Decoded, DecodedReading } from "./decoder.ts";
import type { DeviceValues } from "./device-values.ts";
import { CLOCK_SLACK_MS } from "./message-time.ts";

/** A stored time is rounded, so it may be this much before the time that the payload gave. */
export const ROUNDING_MS = 2;
/** Zigbee2MQTT saves its cache every five minutes, so it goes back no further than this. */
const SAVED_MS = 360_000;
const POINTS_MAX = 1000;
/** A reading that was still in force at some time is looked for in these spans before that time. */
const LOOK_BACK_MS = [SAVED_MS, 3_600_000, 86_400_000];

/**
 * A "fresh" message shows that the device is alive. An "old" one has values that are new to the gateway, but that the
 * bridge has heard earlier. A "repeated" one has nothing new.
 */
export type Freshness = "fresh" | "old" | "repeated";

/** Returns why the values of a message are in doubt, or undefined if it is live. */
export function doubtAbout(
  { cached, events = [] }: Decoded,
  freshness: Freshness,
  { retain, isLate }: Pick<Delivery, "retain" | "isLate">,
): DoubtReason | undefined {
  if (cached?.round === "reloaded") return "reloaded";
  if (isLate) return "late";
  const isRepeated = cached?.round === "repeated" && events.length === 0;
  return retain || isRepeated || freshness !== "fresh" ? "repeated" : undefined;
}

interface Device {
  readonly id: string;
  readonly port: Pick<ProxyPort, "lastReading">;
  readonly values: DeviceValues;
  readonly states: Readonly<Record<string, Value>>;
}

export class BridgedValues {
  readonly #host: Pick<ProxyHost, "known" | "history">;
  readonly #device: Device;
  /** When the bridge last heard the device, by the bridge's own word. */
  #heardMs: number | undefined;

  constructor(host: Pick<ProxyHost, "known" | "history">, device: Device) {
    this.#host = host;
    this.#device = device;
  }

  freshnessOf({ cached = {}, time, readings, states, events = [] }: Decoded, arrivedMs: number): Freshness {
    const { values, states: known } = this.#device;
    const beforeMs = this.#heardMs;
    this.#heardMs = time?.ms ?? beforeMs;
    const isCache = cached.round === "repeated" || (cached.round === "reloaded" && !cached.isHeard);
    // The bridge caches no event.
    if (events.length > 0 || (time === undefined && !isCache)) return "fresh";
    if (time !== undefined) {
      if (beforeMs !== undefined && time.ms !== beforeMs && !isCache) return "fresh";
      if (time.ms <= arrivedMs - BACKFILL_DAYS * 86_400_000) return "repeated";
      if (time.ms > (beforeMs ?? this.#newestMs() + ROUNDING_MS))
        return time.ms < arrivedMs - CLOCK_SLACK_MS ? "old" : "fresh";
      // The time may be in whole seconds, and a sensor sends its values in several messages.
    }
    const isSame =
      readings.every((reading) => this.#isLast(reading)) &&
      states.every((state) => known[values.state(state)?.name ?? ""] === state.value);
    if (isSame) return "repeated";
    const isFirst = this.#newestMs() === 0 && Object.keys(known).length === 0;
    return isCache && !isFirst ? "old" : "fresh";
  }

  /** Returns the readings of a cache that the gateway has missed. The others are stored, with their right times. */
  missedOf(readings: readonly DecodedReading[]): readonly DecodedReading[] {
    const { id, values } = this.#device;
    const newest = this.#host.known(id)?.values ?? {};
    return readings.filter((reading) => {
      const placed = values.place(reading);
      const toMs = placed && newest[placed.metric.name]?.timeMs;
      if (this.#isLast(reading)) return false;
      if (placed === undefined || toMs === undefined) return true;
      const query = { device: id, metric: placed.metric.name, toMs: toMs + 1, limit: POINTS_MAX };
      const recent = this.#host.history({ ...query, fromMs: Math.max(toMs - SAVED_MS, 0) });
      return !recent.some(({ value }) => value === placed.value);
    });
  }

  /**
   * Returns whether a cache that the bridge has reloaded could have this reading from before the gateway's last one. If
   * a sensor has read 10 and 11 for a quarter of an hour, no saved cache has 20, so that value must be newer.
   */
  mayBeOutdated(reading: DecodedReading): boolean {
    const { id, values, port } = this.#device;
    const placed = values.place(reading);
    const metric = placed?.metric.name ?? "";
    const newest = this.#host.known(id)?.values?.[metric];
    // A full disk keeps readings out of the history.
    if (newest === undefined || (port.lastReading?.(metric) ?? newest.value) !== newest.value) return true;
    for (const spanMs of LOOK_BACK_MS) {
      const savedMs = newest.timeMs - SAVED_MS;
      const span = { fromMs: Math.max(savedMs - spanMs, 0), toMs: newest.timeMs + 1 };
      const points = this.#host.history({ device: id, metric, ...span, limit: POINTS_MAX });
      if (points.length >= POINTS_MAX) return true;
      const oldest = points.findLastIndex(({ timeMs }) => timeMs <= savedMs);
      if (oldest >= 0) return points.slice(oldest).some(({ value }) => value === placed?.value);
    }
    return true;
  }

  /** The stored values lag behind, so they count only until the adapter has had a reading itself. */
  #isLast(reading: DecodedReading): boolean {
    const { id, values, port } = this.#device;
    const placed = values.place(reading);
    if (placed === undefined) return false;
    const { name } = placed.metric;
    return (port.lastReading?.(name) ?? this.#host.known(id)?.values?.[name]?.value) === placed.value;
  }

  #newestMs(): number {
    const stored = Object.values(this.#host.known(this.#device.id)?.values ?? {});
    return Math.max(0, ...stored.map(({ timeMs }) => timeMs));
  }
}
