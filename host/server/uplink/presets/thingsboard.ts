/**
 * ThingsBoard's gateway API (https://thingsboard.io/docs/reference/gateway-mqtt-api). ThingsBoard identifies
 * a value by its device, key and time, so a repeated message changes nothing there.
 */

import {
  halves,
  type IncomingRequest,
  type Publish,
  type UplinkFormat,
} from "../../../gateway/services/forwarding/format.ts";
import type { UplinkMessage } from "../../../gateway/services/forwarding/forwarder-message.ts";
import { parseObject } from "../../../model/outside-values.ts";
import type { AlertView } from "../../../model/service/alerts.ts";

const TELEMETRY = "v1/gateway/telemetry";
const OWN_TELEMETRY = "v1/devices/me/telemetry";
const RPC = "v1/devices/me/rpc/";
/** ThingsBoard stores a number with more decimals as a string, which its averages leave out. */
const DECIMALS_MAX = 16;

/** Without a time, ThingsBoard uses the time of arrival. */
type Point = readonly [device: string, ts: number | undefined, key: string, value: unknown];
type Values = Readonly<Record<string, unknown>>;

interface Body {
  readonly type: string;
  readonly device: string;
  readonly timeMs?: number;
  readonly readings?: readonly {
    readonly metric: string;
    readonly timeMs: number;
    readonly value: unknown;
  }[];
  readonly histogram?: { readonly metric: string; readonly timeMs: number; readonly bytes: string };
  readonly values?: Readonly<Record<string, { readonly timeMs: number; readonly value: unknown }>>;
  readonly reported?: Values;
  readonly presence?: string;
  readonly alert?: AlertView;
}

export function thingsboardFormat(site: string): UplinkFormat {
  // A device's name must be unique among all sites of a tenant.
  const read = ({ json, device }: UplinkMessage): Body => ({
    ...JSON.parse(json),
    device: `${site}/${device}`,
  });
  return {
    stored: (messages) => telemetryOf(messages.map(read).flatMap(pointsOf)),
    split: (payload) => {
      const points = pointsIn(payload);
      return points.length < 2 ? undefined : halves(points).map((half) => telemetryOf(half).payload);
    },
    live: (messages) =>
      messages[0]?.type === "status"
        ? statusOf(messages.map(read))
        : [publishOf(OWN_TELEMETRY, messages.map(read).map(ownEntryOf))],
    // The gateway API does not acknowledge a message without a device.
    probe: () => publishOf("v1/gateway/attributes", { [`${site}/bridge`]: { probe: true } }),
    requests: { filter: `${RPC}request/+`, hasOneResponse: true, read: readRpc },
  };
}

/** Returns the data points that a publish of devices' telemetry has, and 1 for any other. */
export function countPoints(topic: string, payload: Uint8Array): number {
  return topic === TELEMETRY ? pointsIn(payload).length : 1;
}

function pointsOf(body: Body): readonly Point[] {
  const { type, device, timeMs, ...rest } = body;
  const { readings = [], histogram, reported = {} } = body;
  const points: Point[] = Object.entries(reported).map(([key, value]) => [device, timeMs, key, value]);
  if (type === "telemetry")
    points.push(...readings.map((one): Point => [device, one.timeMs, one.metric, one.value]));
  if (histogram) points.push([device, histogram.timeMs, `${histogram.metric}.histogram`, histogram.bytes]);
  // ThingsBoard refuses a whole message that has a null, which is how JSON writes NaN.
  const usable = points.filter(([, , , value]) => value !== null);
  return usable.length > 0 ? usable : [[device, timeMs, `tardigrade.${type}`, rest]];
}

function telemetryOf(points: readonly Point[]): Publish {
  const devices = [...Map.groupBy(points, ([device]) => device)].map(([device, own]) => [
    device,
    [...Map.groupBy(own, ([, ts]) => ts && Math.round(ts))].map(([ts, same]) => {
      const values = Object.fromEntries(same.map(([, , key, value]) => [key, value]));
      return ts === undefined ? values : { ts, values };
    }),
  ]);
  return publishOf(TELEMETRY, Object.fromEntries(devices));
}

function pointsIn(payload: Uint8Array): readonly Point[] {
  const devices = Object.entries(parseObject(payload, "A message"));
  // The journal may still have a packet from before the preset was chosen.
  if (!devices.every(([, entries]) => Array.isArray(entries))) return [];
  return devices.flatMap(([device, entries]) =>
    (entries as readonly { ts?: number; values?: Values }[]).flatMap((entry) =>
      Object.entries(entry.values ?? entry).map(([key, value]): Point => [device, entry.ts, key, value]),
    ),
  );
}

/** Any message about a device connects it, so the disconnections come last. */
function statusOf(all: readonly Body[]): readonly Publish[] {
  const known = all.filter(({ presence }) => presence !== "removed");
  const points = known
    .flatMap(({ device, values = {} }) =>
      Object.entries(values).map(([key, one]): Point => [device, one.timeMs, key, one.value]),
    )
    .filter(([, , , value]) => value !== null);
  const attributes = known.map(({ type, device, timeMs, values, reported, ...rest }) => [
    device,
    { ...reported, ...rest },
  ]);
  const gone = all.filter(({ presence }) => presence !== "online");
  return [
    ...(known.length > 0 ? [publishOf("v1/gateway/attributes", Object.fromEntries(attributes))] : []),
    ...(points.length > 0 ? [telemetryOf(points)] : []),
    ...gone.map(({ device }) => publishOf("v1/gateway/disconnect", { device })),
  ];
}

/** Alerts and the site's health are time series of the gateway's own device. */
function ownEntryOf({ type, device, timeMs, alert, ...health }: Body): object {
  if (alert === undefined) return { ts: timeMs, values: health };
  return { ts: Math.round(alert.clearedMs ?? alert.raisedMs), values: { [`alert.${alert.id}`]: alert } };
}

function readRpc(topic: string, payload: Uint8Array): IncomingRequest | undefined {
  if (!topic.startsWith(`${RPC}request/`)) return undefined;
  const responseTopic = (): string => topic.replace("/request/", "/response/");
  try {
    const { method, params } = parseObject(payload, "A request");
    return { verb: String(method), payload: publishOf("", params ?? {}).payload, responseTopic };
  } catch {
    return { verb: "", payload, responseTopic };
  }
}

function publishOf(topic: string, body: unknown): Publish {
  return { topic, payload: new TextEncoder().encode(JSON.stringify(body, rounded)) };
}

function rounded(_key: string, value: unknown): unknown {
  return typeof value === "number" && Math.abs(value) < 1 ? Number(value.toFixed(DECIMALS_MAX)) : value;
}
