/** Routes that are no operations: the event stream, the upload of a file, the nodes, and the AsyncAPI description. */

import type { FastifyInstance, FastifyRequest } from "fastify";
import { type Static, Type } from "typebox";
import { requestError } from "../../protocols/error.ts";
import { RELEASE_BYTES_MAX } from "../../protocols/manifest.ts";
import type { SiteNodes } from "../cluster/members/site-nodes.ts";
import { OPERATIONS } from "../gateway/assembly/operation-table.ts";
import type { Clock } from "../io/seams.ts";
import { closed, NoFields } from "../model/operations/schema-parts.ts";
import { GatewayEvent } from "../model/schemas/events.ts";
import { Release } from "../model/schemas/rollouts.ts";
import type { GatewayService } from "../model/service/service.ts";
import type { Visible } from "../model/visible.ts";
import { takesGzip } from "./compression.ts";
import type { EventStreams } from "./event-stream.ts";
import type { Identity } from "./identity.ts";
import { limitedEvents } from "./limited-events.ts";
import { doc, failures } from "./route-docs.ts";
import * as schemas from "./schemas.ts";
import { seldom } from "./shared-answer.ts";

/** However many pages are open, the nodes of the site are asked no more often. */
const NODES_EVERY_MS = 2_000;
const WASM = "application/wasm";

const OFFSET_PATTERN = "^[0-9]{1,15}$";
const EventsQuery = Type.Object(
  {
    from: Type.Optional(
      Type.String({
        pattern: OFFSET_PATTERN,
        description: "Log offset to start at (default: only new events)",
      }),
    ),
  },
  closed,
);
const EventsHeaders = Type.Object({
  "last-event-id": Type.Optional(
    Type.String({
      pattern: `^(|${OFFSET_PATTERN.slice(1, -1)})$`,
      description: "Resume after this event; overrides `from`",
    }),
  ),
});

export interface RouteOptions {
  readonly service: GatewayService;
  readonly siteNodes?: () => Promise<SiteNodes>;
  readonly clock: Clock;
  readonly streams: EventStreams;
  readonly identity: Identity;
  readonly visibleTo: (request: FastifyRequest) => Visible;
}

export function addRoutes(app: FastifyInstance, options: RouteOptions): void {
  addNodesRoute(app, options);
  addUploadRoute(app, options);
  addEventRoute(app, options);
  addAsyncApiRoute(app, options);
}

function addNodesRoute(app: FastifyInstance, { service, siteNodes, clock }: RouteOptions): void {
  const alone = async (): Promise<SiteNodes> => ({ site: service.info().site, leader: null, boxes: [] });
  const nodes = siteNodes === undefined ? alone : seldom(siteNodes, { clock, everyMs: NODES_EVERY_MS });
  const summary = "Lists the nodes of the site; the list is empty for a single gateway";
  app.get(
    "/api/site/boxes",
    { schema: { ...doc("listBoxes", summary, schemas.SiteNodes), querystring: NoFields } },
    nodes,
  );
}

function addUploadRoute(app: FastifyInstance, { service }: RouteOptions): void {
  // It has a scope of its own, because no other route takes a file.
  app.register(async (scope) => {
    scope.addContentTypeParser(WASM, { parseAs: "buffer" }, (_request, body, done) => done(null, body));
    const schema = {
      ...doc("addRelease", `Verifies and stores a file from \`tardi release\`, sent as ${WASM}`, Release),
      querystring: NoFields,
      consumes: [WASM],
      body: Type.Unknown({ description: "The release file" }),
    };
    scope.post("/api/releases", { schema, bodyLimit: RELEASE_BYTES_MAX }, ({ body }) => {
      if (body instanceof Uint8Array) return service.addRelease(body);
      throw requestError(`Send the release file as the request body, with Content-Type: ${WASM}.`);
    });
  });
}

function addAsyncApiRoute(app: FastifyInstance, { service }: RouteOptions): void {
  const summary = "Returns the AsyncAPI description of the topics and requests over MQTT";
  app.get(
    "/asyncapi.json",
    {
      config: { keepsLimit: true },
      schema: { ...doc("asyncapi", summary, Type.Object({})), querystring: NoFields },
    },
    async () => (await import("./asyncapi.ts")).asyncApi(service.info(), OPERATIONS),
  );
}

function addEventRoute(
  app: FastifyInstance,
  { service, clock, streams, identity, visibleTo }: RouteOptions,
): void {
  app.get<{ Querystring: Static<typeof EventsQuery>; Headers: Static<typeof EventsHeaders> }>(
    "/api/events",
    {
      config: { keepsLimit: true },
      schema: {
        operationId: "followEvents",
        summary: "Streams live events as server-sent events; an event's id is its log offset",
        querystring: EventsQuery,
        headers: EventsHeaders,
        response: {
          200: {
            description: "The `data` of each event is JSON of this type, whose `type` is the event's name",
            content: { "text/event-stream": { schema: GatewayEvent } },
          },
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
      const visible = visibleTo(request);
      streams.open(reply.raw, {
        ...(from === undefined ? {} : { from }),
        ...(visible.tags && { filter: limitedEvents(service, visible, clock) }),
        // Only a stream that begins in the past is known to be large.
        isCompressed: from !== undefined && takesGzip(request.headers),
        isAllowed: () => identity.isStill(request),
      });
      reply.hijack();
    },
  );
}
