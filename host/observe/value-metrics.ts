/** The readings and states that `prometheus.readings` lists, and the names of their devices. */
import type { DeviceSummary } from "../model/service/devices.ts";
import type { SeriesTaker } from "./metrics.ts";

export interface ReadingsOptions {
  /** DEVICE/NAME, with * for any characters. */
  readonly readings: readonly string[];
  readonly readingsMax: number;
  readonly site?: string;
}

/** `devices` are those that this gateway serves and that are online. */
export function sampleValues(
  metrics: SeriesTaker,
  devices: readonly DeviceSummary[],
  { readings, readingsMax, site = "" }: ReadingsOptions,
): void {
  if (readings.length === 0) return;
  const isListed = (device: string, name: string): boolean =>
    readings.some((pattern) => fits(`${device}/${name}`, pattern));
  const values = devices.flatMap(({ id: device, metrics: own }) =>
    own.flatMap(({ name: metric, unit, value, kind }) =>
      value !== undefined && isListed(device, metric)
        ? { labels: { device, metric, unit }, value, kind }
        : [],
    ),
  );
  metrics.replaceGauge("reading", values, readingsMax);
  const counters = values.slice(0, readingsMax).filter(({ kind, value }) => kind === "counter" && value >= 0);
  metrics.replaceCounter("meter", counters);
  const states = devices.flatMap((device) => seriesOfStates(device, isListed));
  metrics.replaceGauge("state", states, readingsMax);
  // Names are a series of their own, so that renaming a device does not break the series of its values.
  const shown = new Set(
    [...values.slice(0, readingsMax), ...states.slice(0, readingsMax)].map(({ labels }) => labels.device),
  );
  const named = devices
    .filter(({ id }) => shown.has(id))
    .map(({ id: device, label: name = device, place = "" }) => ({
      labels: { device, name, place, site },
      value: 1,
    }));
  metrics.replaceGauge("device_info", named, named.length);
}

/** A word has a series for each choice. Free text has none, because each value would begin a new series. */
function seriesOfStates(
  { id: device, states, reported = {} }: DeviceSummary,
  isListed: (device: string, name: string) => boolean,
) {
  return Object.entries(reported).flatMap(([state, value]) => {
    if (!isListed(device, state)) return [];
    if (typeof value !== "string") return [{ labels: { device, state, choice: "" }, value: Number(value) }];
    const { kind, accepts } = states?.find(({ name }) => name === state) ?? {};
    const choices = kind === "text" ? [] : [...new Set([...(accepts?.choices ?? []), value])];
    return choices.map((choice) => ({ labels: { device, state, choice }, value: Number(choice === value) }));
  });
}

function fits(name: string, pattern: string): boolean {
  const [head = "", ...parts] = pattern.split("*");
  const tail = parts.pop();
  if (tail === undefined) return name === head;
  let at = head.length;
  for (const part of parts) {
    const found = name.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return name.startsWith(head) && name.slice(at).endsWith(tail);
}
