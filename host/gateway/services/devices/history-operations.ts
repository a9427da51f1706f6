/** The operations that read what devices have sent: readings, states, histograms and logs. */

import { Type } from "typebox";
import { requestError } from "../../../../protocols/error.ts";
import { checkDeviceId } from "../../../../protocols/topic.ts";
import { MODEL_NAME_BYTES_MAX } from "../../../model/device-model.ts";
import { knownDevice } from "../../../model/known-device.ts";
import { operation } from "../../../model/operations/operation.ts";
import {
  DeviceId,
  fields,
  listedAs,
  NoFields,
  OfDevice,
  OptionalAmount,
  OptionalWord,
  oneOf,
  Word,
} from "../../../model/operations/schema-parts.ts";
import { TIME_PATTERN, timeMsOf } from "../../../model/operations/time.ts";
import {
  DeviceHistograms,
  FirmwareHistogram,
  Logs,
  StateTimeline,
  Telemetry,
} from "../../../model/schemas/devices.ts";
import type { HistoryPage } from "../../../model/service/devices.ts";
import { ENTRY_TYPES, LEVELS, type Level } from "../../../model/service/log-search.ts";

const HOUR_MS = 3_600_000;
const POINTS_MAX = 10_000;
const POINTS_DEFAULT = 1000;
const LOG_PAGE = 100;
const LOG_PAGE_MAX = 1000;
const RESOLUTIONS = ["raw", "minute", "hour"] as const;

const time = (description: string) => Type.Optional(Type.String({ pattern: TIME_PATTERN, description }));
const choice = <const T extends readonly string[]>(values: T, description: string) =>
  Type.Optional(Type.Unsafe<T[number]>({ ...oneOf(values), description }));

export const HISTORY_OPERATIONS = [
  operation({
    summary: "Returns readings or aggregates of a metric, oldest first",
    role: "viewer",
    limited: "device",
    input: fields({
      device: Word,
      metric: Word,
      fromMs: OptionalAmount,
      toMs: OptionalAmount,
      resolution: Type.Optional(oneOf(RESOLUTIONS)),
      limit: OptionalAmount,
    }),
    output: Type.Pick(Telemetry, ["points", "olderMs"]),
    mqtt: { verb: "history", data: "points" },
    http: {
      method: "GET",
      path: "/api/devices/:id/telemetry",
      id: "getTelemetry",
      without: ["fromMs", "toMs"],
      fields: {
        metric: Type.String({
          minLength: 1,
          maxLength: MODEL_NAME_BYTES_MAX,
          description: "Metric name",
        }),
        from: time("Start time, as ISO 8601 or ms since 1970 (default: an hour before `to`)"),
        to: time("End time, as ISO 8601 or ms since 1970 (default: now)"),
        resolution: Type.Unsafe<(typeof RESOLUTIONS)[number]>({
          ...oneOf(RESOLUTIONS),
          default: "raw",
          description: "Whether to return single readings, or aggregates per minute or hour",
        }),
        limit: Type.Integer({
          minimum: 1,
          maximum: POINTS_MAX,
          default: POINTS_DEFAULT,
          description: "Maximum number of points; the newest are returned",
        }),
      },
      toInput: ({ from, to, ...rest }, { clock }) => {
        const toMs = to === undefined ? clock.wallMs() : timeMsOf("to", to);
        return {
          ...rest,
          ...range(from === undefined ? Math.max(0, toMs - HOUR_MS) : timeMsOf("from", from), toMs),
        };
      },
      check: ({ device }, service) => knownDevice(service, device),
      response: Telemetry,
      toResponse: (page: HistoryPage, { device, metric, resolution, fromMs, toMs }) => ({
        device,
        metric,
        resolution,
        fromMs,
        toMs,
        ...page,
      }),
    },
    handle: ({ device, metric, fromMs, toMs, resolution = "raw", limit }, { service, signal }) =>
      service.readHistory(
        {
          device,
          metric,
          fromMs: fromMs ?? 0,
          toMs: toMs ?? Number.MAX_SAFE_INTEGER,
          resolution,
          limit: Math.min(limit ?? POINTS_DEFAULT, POINTS_MAX),
        },
        { signal },
      ),
  }),
  operation({
    summary: "Returns the changes of a state, oldest first",
    role: "viewer",
    limited: "device",
    input: fields({
      device: Word,
      state: Type.String({ ...Word, description: "Name of the state" }),
      fromMs: OptionalAmount,
      toMs: OptionalAmount,
      limit: OptionalAmount,
    }),
    output: StateTimeline,
    mqtt: { verb: "state/history" },
    http: {
      method: "GET",
      path: "/api/devices/:id/states",
      id: "getStateHistory",
      without: ["fromMs", "toMs"],
      fields: {
        from: time("Start time, as ISO 8601 or ms since 1970 (default: the first change)"),
        to: time("End time, as ISO 8601 or ms since 1970 (default: none)"),
        limit: Type.Integer({
          minimum: 1,
          maximum: POINTS_MAX,
          default: POINTS_DEFAULT,
          description: "Maximum number of changes; the newest are returned",
        }),
      },
      toInput: ({ from, to, ...rest }) => ({ ...rest, ...openRange(from, to) }),
    },
    handle: ({ device, state, fromMs, toMs, limit }, { service }) =>
      service.readStateHistory({
        device,
        state,
        fromMs: fromMs ?? 0,
        toMs: toMs ?? Number.MAX_SAFE_INTEGER,
        limit: limit ?? POINTS_DEFAULT,
      }),
  }),
  operation({
    summary: "Returns the histograms that a device reported, as quantiles",
    role: "viewer",
    limited: "device",
    input: OfDevice,
    output: DeviceHistograms,
    mqtt: { verb: "device/histograms" },
    http: { method: "GET", path: "/api/devices/:id/histograms", id: "getHistograms" },
    handle: ({ device }, { service }) => ({
      device,
      histograms: service.deviceHistograms(knownDevice(service, device).id),
    }),
  }),
  operation({
    summary: "Returns histograms merged over all devices, by firmware and metric",
    role: "viewer",
    input: NoFields,
    output: Type.Array(FirmwareHistogram),
    mqtt: { verb: "histograms" },
    http: {
      method: "GET",
      path: "/api/histograms",
      id: "listHistograms",
      ...listedAs("histograms", FirmwareHistogram, "Histograms"),
    },
    handle: (_input, { service }) => service.histograms(),
  }),
  operation({
    summary: "Lists events, log lines and errors of the site's devices and gateways, newest first",
    role: "viewer",
    limited: "filtered",
    input: fields({
      device: OptionalWord,
      text: Type.Optional(
        Type.String({ maxLength: 200, description: "Only entries that contain all these words" }),
      ),
      level: Type.Optional(Type.Unsafe<Level | null>({ enum: [...LEVELS, null] })),
      type: choice(ENTRY_TYPES, "Only entries of this type"),
      fromMs: OptionalAmount,
      toMs: OptionalAmount,
      limit: OptionalAmount,
      before: Type.Optional(Type.String({ ...Word, description: "The `next` value of the previous page" })),
    }),
    output: Logs,
    mqtt: {
      verb: "logs",
      limit: (input) => ({ ...input, limit: Math.min(input.limit ?? LOG_PAGE, LOG_PAGE) }),
    },
    http: {
      method: "GET",
      path: "/api/logs",
      id: "searchLogs",
      without: ["fromMs", "toMs"],
      fields: {
        level: choice(LEVELS, "Only entries of this log level or higher"),
        device: Type.Optional(DeviceId),
        from: time("ISO 8601, or ms since 1970"),
        to: time("ISO 8601, or ms since 1970"),
        before: Type.Optional(
          Type.String({ pattern: "^[0-9a-z]{22}$", description: "The `next` value of the previous page" }),
        ),
        limit: Type.Integer({
          minimum: 1,
          maximum: LOG_PAGE_MAX,
          default: LOG_PAGE,
          description: "Maximum number of entries per page",
        }),
      },
      toInput: ({ from, to, ...rest }) => ({ ...rest, ...openRange(from, to) }),
    },
    handle: ({ device, level, limit, fromMs, toMs, ...rest }, { service, visible }) =>
      service.logs(
        {
          ...rest,
          limit: Math.max(1, limit ?? LOG_PAGE),
          fromMs: fromMs ?? 0,
          ...(typeof level === "string" && { level }),
          ...(typeof toMs === "number" && { toMs }),
          ...(device !== undefined && { device: checkDeviceId(device) }),
        },
        visible,
      ),
  }),
] as const;

function openRange(from: string | undefined, to: string | undefined): ReturnType<typeof range> {
  return range(
    from === undefined ? 0 : timeMsOf("from", from),
    to === undefined ? Number.MAX_SAFE_INTEGER : timeMsOf("to", to),
  );
}

function range(fromMs: number, toMs: number): { readonly fromMs: number; readonly toMs: number } {
  if (fromMs > toMs) throw requestError("querystring/from: is later than `to`");
  return { fromMs, toMs };
}
