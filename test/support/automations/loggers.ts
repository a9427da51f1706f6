/** A simulated site whose devices send readings with their own times. The device `a` has the id `s-a`. */
import type { Overrides } from "../../../host/config/overrides.ts";
import type { GatewayHost } from "../../../host/gateway/feature-api/feature.ts";
import type { Resolution } from "../../../host/store/history/streams.ts";
import { AutomatedSite } from "./site.ts";

export type Sent = [timeMs: number, value: number];

const FIELDS = [
  { path: "log.*.v", metric: "v", unit: "W" },
  { path: "log.*.at", time: true },
];
export const LOGGER_RULE = { family: "s", topic: "s/{device}", fields: FIELDS };

export async function openLoggers(settings: Overrides = {}, nodes = 1) {
  const site = new AutomatedSite({ "plain.rules": [LOGGER_RULE], ...settings }, nodes);
  const client = site.addMqttDevice("loggers");
  await site.open();
  const send = async (name: string, readings: readonly Sent[], pauseSeconds = 12): Promise<void> => {
    for (let from = 0; from < readings.length; from += 400) {
      const log = readings.slice(from, from + 400).map(([at, v]) => ({ at, v }));
      client.publish(`s/${name}`, JSON.stringify({ log }));
      await site.pass(0.2);
    }
    await site.pass(pauseSeconds);
  };
  /** Returns the time and the sum of each point. */
  const stored = (device: string, metric = "v", resolution: Resolution = "raw", node = site.node): Sent[] => {
    const { history, state } = node.host as GatewayHost;
    const query = { device, metric, resolution, fromMs: 0, toMs: 1e14, limit: 1e6 };
    return history.query(state, query).points.map(({ timeMs, sum }) => [timeMs, sum]);
  };
  return { site, send, stored, nowMs: Date.UTC(2026, 0, 5) };
}

export function evenly(
  fromMs: number,
  everyMs: number,
  length: number,
  valueAt = (at: number) => at,
): Sent[] {
  return Array.from({ length }, (_, at) => [fromMs + at * everyMs, valueAt(at)]);
}
