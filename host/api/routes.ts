/** Routes under /api: each asks the GatewayService one question, with checked inputs. */

import type { FastifyInstance } from "fastify";
import type { TSchema } from "typebox";
import { TardigradeError } from "../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../protocols/table.ts";
import type { SiteBoxes } from "../cluster/members/site-boxes.ts";
import { timeMsOf } from "../gateway/operations/time.ts";
import { DevicePatch } from "../gateway/requests/bodies.ts";
import type { DeviceSummary, GatewayService } from "../gateway/service.ts";
import { tagOf } from "../gateway/tags.ts";
import type { Clock } from "../io/seams.ts";
import type { EventStreams } from "./event-stream.ts";
import { Health } from "./health-schemas.ts";
import type { Identity } from "./identity.ts";
import * as requests from "./request-schemas.ts";
import * as schemas from "./schemas.ts";
import { seldom } from "./shared-answer.ts";

const HOUR_MS = 3_600_000;
/** However many pages are open, the boxes of the site are asked no more often. */
const BOXES_EVERY_MS = 2_000;

export interface RouteOptions {
  readonly service: GatewayService;
  readonly siteBoxes?: () => Promise<SiteBoxes>;
  readonly clock: Clock;
  readonly streams: EventStreams;
  readonly identity: Identity;
}

export function addRoutes(app: FastifyInstance, options: RouteOptions): void {
  addDeviceRoutes(app, options);
  addHistogramRoutes(app, options);
  addShadowAndCommandRoutes(app, options);
  addStateRoutes(app, options);
  addEventRoute(app, options);
}

function addDeviceRoutes(app: FastifyInstance, { service, clock }: RouteOptions): void {
  app.get<{ Querystring: requests.DevicesQuery }>(
    "/api/devices",
    {
      schema: {
        ...doc("listDevices", "Lists devices, sorted by id", schemas.Devices),
        querystring: requests.DevicesQuery,
      },
    },
    ({ query }) => pageOf(service.devices(), query),
  );
  app.get<{ Params: requests.DeviceParams }>(
    "/api/devices/:id",
    {
      schema: {
        ...doc("getDevice", "Returns one device", schemas.Device),
        params: requests.DeviceParams,
        querystring: requests.NoQuery,
      },
    },
    ({ params }) => known(service, params.id),
  );
  app.patch<{ Params: requests.DeviceParams; Body: DevicePatch }>(
    "/api/devices/:id",
    {
      schema: {
        ...doc(
          "renameDevice",
          "Changes a device's label, tags or place, and responds once the change is on disk",
          schemas.Device,
        ),
        params: requests.DeviceParams,
        querystring: requests.NoQuery,
        body: DevicePatch,
      },
    },
    ({ params, body }) => service.note(params.id, body),
  );
  app.delete<{ Params: requests.DeviceParams }>(
    "/api/devices/:id",
    {
      schema: {
        ...doc(
          "removeDevice",
          "Removes a device from all lists until it sends another message",
          schemas.Nothing,
        ),
        params: requests.DeviceParams,
        querystring: requests.NoQuery,
      },
    },
    async ({ params }) => {
      await service.remove(params.id);
      return {};
    },
  );
  app.get<{ Params: requests.DeviceParams; Querystring: requests.TelemetryQuery }>(
    "/api/devices/:id/telemetry",
    {
      schema: {
        ...doc("getTelemetry", "Returns readings or aggregates of a metric, oldest first", schemas.Telemetry),
        params: requests.DeviceParams,
        querystring: requests.TelemetryQuery,
      },
    },
    ({ params, query }) => {
      const { metric, resolution, limit } = query;
      const toMs = query.to === undefined ? clock.wallMs() : timeMsOf("to", query.to);
      const fromMs = query.from === undefined ? toMs - HOUR_MS : timeMsOf("from", query.from);
      if (fromMs > toMs) throw new TardigradeError("REQUEST_INVALID", "querystring/from: is later than `to`");
      known(service, params.id);
      const page = service.historyPage({ device: params.id, metric, fromMs, toMs, resolution, limit });
      return { device: params.id, metric, resolution, fromMs, toMs, ...page };
    },
  );
}

function addHistogramRoutes(app: FastifyInstance, { service }: RouteOptions): void {
  app.get<{ Params: requests.DeviceParams }>(
    "/api/devices/:id/histograms",
    {
      schema: {
        ...doc(
          "getHistograms",
          "Returns the histograms that a device reported, as quantiles",
          schemas.DeviceHistograms,
        ),
        params: requests.DeviceParams,
        querystring: requests.NoQuery,
      },
    },
    ({ params }) => {
      known(service, params.id);
      return { device: params.id, histograms: service.deviceHistograms(params.id) };
    },
  );
  app.get(
    "/api/histograms",
    {
      schema: {
        ...doc(
          "listHistograms",
          "Returns histograms merged over all devices, by firmware and metric",
          schemas.Histograms,
        ),
        querystring: requests.NoQuery,
      },
    },
    () => ({ histograms: service.histograms() }),
  );
}

function addShadowAndCommandRoutes(app: FastifyInstance, { service }: RouteOptions): void {
  app.get<{ Params: requests.DeviceParams }>(
    "/api/devices/:id/shadow",
    {
      schema: {
        ...doc(
          "getShadow",
          "Returns a device's desired and reported settings; the ETag is their version",
          schemas.Shadow,
        ),
        params: requests.DeviceParams,
        querystring: requests.NoQuery,
      },
    },
    ({ params }, reply) => {
      known(service, params.id);
      const shadow = service.shadow(params.id);
      reply.header("etag", `"${shadow.version}"`);
      return shadow;
    },
  );
  app.patch<{ Params: requests.DeviceParams; Body: requests.ShadowPatch; Headers: requests.ShadowHeaders }>(
    "/api/devices/:id/shadow",
    {
      schema: {
        ...doc(
          "patchShadow",
          "Changes a device's desired settings, and responds once the change is on disk",
          schemas.Shadow,
        ),
        params: requests.DeviceParams,
        querystring: requests.NoQuery,
        headers: requests.ShadowHeaders,
        body: requests.ShadowPatch,
      },
    },
    async ({ params, body, headers }, reply) => {
      const match = headers["if-match"];
      const condition =
        match === undefined || match === "*" ? {} : { ifVersion: Number(match.replaceAll('"', "")) };
      const shadow = await service.setDesired(params.id, body.desired, condition);
      reply.header("etag", `"${shadow.version}"`);
      return shadow;
    },
  );
  app.post<{ Params: requests.DeviceParams; Body: requests.CommandBody; Headers: requests.CommandHeaders }>(
    "/api/devices/:id/commands",
    {
      schema: {
        ...doc("sendCommand", "Sends a command to a device and waits for its response", schemas.Command),
        params: requests.DeviceParams,
        querystring: requests.NoQuery,
        headers: requests.CommandHeaders,
        body: requests.CommandBody,
      },
    },
    ({ params, body, headers: { "idempotency-key": idempotencyKey } }) =>
      service.command(params.id, idempotencyKey === undefined ? body : { ...body, idempotencyKey }),
  );
}

function addStateRoutes(app: FastifyInstance, { service, siteBoxes, clock }: RouteOptions): void {
  const alone = async (): Promise<SiteBoxes> => ({ site: service.info().site, leader: null, boxes: [] });
  const boxes = siteBoxes === undefined ? alone : seldom(siteBoxes, { clock, everyMs: BOXES_EVERY_MS });
  const get = (path: string, operationId: string, summary: string, shape: TSchema, answer: () => unknown) =>
    app.get(path, { schema: { ...doc(operationId, summary, shape), querystring: requests.NoQuery } }, answer);
  get("/api/errors", "getErrors", "Lists error counts by code and component", schemas.Errors, () => ({
    errors: service.errors().map((error) => ({ ...error, help: helpOf(error.code) })),
  }));
  get(
    "/api/info",
    "getInfo",
    "Returns information about the gateway, its log and its totals",
    schemas.Info,
    () => service.info(),
  );
  get(
    "/api/site/boxes",
    "listBoxes",
    "Lists the nodes of the site; the list is empty for a single gateway",
    schemas.SiteBoxes,
    boxes,
  );
  get("/api/health", "getHealth", "Returns the result of each health check", Health, () => service.health());
}

function addEventRoute(app: FastifyInstance, { streams, identity }: RouteOptions): void {
  app.get<{ Querystring: requests.EventsQuery; Headers: requests.EventsHeaders }>(
    "/api/events",
    {
      schema: {
        operationId: "followEvents",
        summary: "Streams live events as server-sent events; an event's id is its log offset",
        querystring: requests.EventsQuery,
        headers: requests.EventsHeaders,
        response: {
          200: { description: "Stream", content: { "text/event-stream": { schema: { type: "string" } } } },
          ...failures,
        },
      },
    },
    (request, reply) => {
      const { query, headers } = request;
      const last = headers["last-event-id"];
      const resumed = last === undefined || last === "" ? undefined : Number(last) + 1;
      const from = resumed ?? (query.from === undefined ? undefined : Number(query.from));
      // The stream is written past fastify: what a page of an allowed origin needs to see goes along.
      for (const [name, value] of Object.entries(reply.getHeaders()))
        if (name.startsWith("access-control-") || name === "vary") reply.raw.setHeader(name, value ?? "");
      streams.open(reply.raw, {
        ...(from === undefined ? {} : { from }),
        isAllowed: () => identity.isStill(request),
      });
      reply.hijack();
    },
  );
}

/** One sentence on what the code means and what to do. */
function helpOf(code: string): string {
  return code in ERRORS ? ERRORS[code as ErrorCode].help : "";
}

export const failures = {
  "4xx": describedAs(
    "The request was refused: `code` says why, and `recovery` says what to do",
    schemas.Failure,
  ),
  "5xx": describedAs("The gateway or the device failed; `recovery` says what to do", schemas.Failure),
};

/** What OpenAPI says of a route that answers JSON. */
export function doc(operationId: string, summary: string, shape: TSchema) {
  return { operationId, summary, response: { 200: describedAs(summary, shape), ...failures } };
}

/** The answer is described, and not its shape, which others may share. */
export function describedAs(description: string, shape: TSchema) {
  return { "x-response-description": description, ...shape };
}

/** The device; throws DEVICE_UNKNOWN. */
function known(service: GatewayService, id: string): DeviceSummary {
  const device = service.device(id);
  if (device === undefined) {
    throw new TardigradeError("DEVICE_UNKNOWN", `No device ${id} has connected to this gateway.`, {
      context: { device: id },
    });
  }
  return device;
}

function pageOf(
  devices: readonly DeviceSummary[],
  { limit, after, tag }: requests.DevicesQuery,
): { devices: DeviceSummary[]; next?: string } {
  const wanted = tag === undefined ? undefined : tagOf(tag);
  const sorted = devices
    .filter(({ id }) => after === undefined || id > after)
    .filter(({ tags }) => wanted === undefined || tags?.includes(wanted))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const page = sorted.slice(0, limit);
  const last = page.at(-1);
  return last !== undefined && sorted.length > limit ? { devices: page, next: last.id } : { devices: page };
}
