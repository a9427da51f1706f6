/** The fleet server's HTTP API: its own routes under /api/fleet, and a gateway's below /sites/NAME. */
import { type FastifyInstance, type FastifyRequest, fastify } from "fastify";
import { Type } from "typebox";
import { TardigradeError } from "../../protocols/error.ts";
import { RELEASE_BYTES_MAX } from "../../protocols/manifest.ts";
import { addOperationRoutes, type Runner } from "../api/operation-routes.ts";
import { addPage, readFleetPage } from "../api/page.ts";
import { addErrors, BODY_BYTES_MAX, CONNECTIONS_MAX } from "../api/server.ts";
import { COMPILERS } from "../api/validation.ts";
import { closed, DeviceId } from "../gateway/operations/schema-parts.ts";
import { type InputOf, OPERATIONS, type Verb } from "../gateway/operations/table.ts";
import type { Clock, Logger } from "../io/seams.ts";
import { type FleetAccess, SITE_PATH, siteOf } from "./access.ts";
import type { Database } from "./database.ts";
import { addRelease, createJob, type JobRequest, listJobs, NewJob, stopJob } from "./jobs.ts";
import { findDevices, listAlerts, listSites, readHistory } from "./queries.ts";
import type { Retention } from "./retention.ts";
import type { SiteLink } from "./site-link.ts";
import { IS_SILENT } from "./site-watch.ts";

const ANSWER_MS = { viewer: 8000, operator: 20_000 };
const DAY_MS = 86_400_000;

export interface FleetApiParts {
  readonly database: Database;
  readonly link: SiteLink;
  /** The store at readings.url. */
  readonly store: { readonly isFailing: boolean } | undefined;
  readonly access: FleetAccess;
  readonly retention: Retention;
  readonly clock: Clock;
  readonly logger: Logger;
}

export function fleetApi(parts: FleetApiParts): FastifyInstance {
  const { database, link, access, clock, logger } = parts;
  const app = fastify({
    bodyLimit: BODY_BYTES_MAX,
    requestTimeout: 60_000,
    forceCloseConnections: true,
    exposeHeadRoutes: false,
    rewriteUrl: ({ url = "/" }) => url.replace(SITE_PATH, ""),
    schemaController: { compilersFactory: COMPILERS as never },
  });
  app.server.maxConnections = CONNECTIONS_MAX;
  app.removeContentTypeParser("text/plain");
  app.addContentTypeParser("application/wasm", { parseAs: "buffer" }, (_request, body, done) =>
    done(null, body),
  );
  addErrors(app, logger);
  app.addHook(
    "onRequest",
    async (_request, reply) =>
      void reply.header("cache-control", "no-store").header("x-content-type-options", "nosniff"),
  );
  app.addHook("onResponse", async (request, { statusCode: status }) => {
    const { method, originalUrl: url, ip: from } = request;
    if (method !== "GET")
      logger.info("a change was requested", { by: access.nameOf(request), from, method, url, status });
  });
  access.addTo(app);
  addPage(app, readFleetPage());
  // A group's response is a stream. For many devices there are jobs.
  const single = OPERATIONS.filter(({ isForGroup }) => !isForGroup);
  addOperationRoutes(
    app,
    { clock, identity: access, operationsFor: (request) => atSite(request, parts) },
    single,
  );
  addFleetRoutes(app, parts);
  app.get("/readyz", { config: { role: "none" } }, async (_request, reply) => {
    const state = {
      broker: link.isUp,
      database: await database.query("select 1").then(
        () => true,
        () => false,
      ),
      ...(parts.store && { readings: !parts.store.isFailing }),
    };
    return reply.code(Object.values(state).every(Boolean) ? 200 : 503).send(state);
  });
  return app;
}

/** History and alerts come from the database. Every other operation goes down the site's uplink. */
function atSite(request: FastifyRequest, { database: { query }, link }: FleetApiParts): Runner {
  const site = siteOf(request);
  if (site === undefined)
    throw new TardigradeError("NOT_FOUND", "This route belongs to a site; put /sites/NAME before it.");
  return {
    run: async ({ mqtt: { verb }, role, input: { properties } }, given, { by }) => {
      // A route may have fields of its own, such as those for paging.
      const input = Object.fromEntries(Object.entries(given).filter(([name]) => name in properties));
      if (verb === "history") return readHistory(query, site, input as InputOf<"history">);
      if (verb === "alerts") return listAlerts(query, [site], true);
      const [row] = await query(
        `select ${IS_SILENT} as silent, health->>'requests' as requests from fleet.sites where site = $1`,
        [site],
      );
      if (row === undefined) throw new TardigradeError("NOT_FOUND", `There is no site "${site}".`);
      if (row.silent)
        throw new TardigradeError(
          "LINK_DOWN",
          `The site ${site} is silent, so only its stored data is available.`,
        );
      if (row.requests === "off")
        throw new TardigradeError(
          "FORBIDDEN",
          `The site ${site} takes no requests. Its admin can set forward.requests.`,
        );
      const timeoutMs = ANSWER_MS[role] + Number(input.timeoutMs ?? 0);
      return link.ask(site, by, (client) =>
        client.request(verb as Verb, input as InputOf<Verb>, { timeoutMs }),
      );
    },
  };
}

function addFleetRoutes(app: FastifyInstance, { database, access, retention, clock }: FleetApiParts): void {
  const { query } = database;
  const search = Type.Object(
    { text: Type.Optional(Type.String({ maxLength: 200 })), id: Type.Optional(DeviceId) },
    closed,
  );
  app.get("/api/fleet/sites", async (request) => ({
    sites: await listSites(query, access.sitesOf(request)),
  }));
  app.get("/api/fleet/alerts", async (request) => ({
    alerts: await listAlerts(query, access.sitesOf(request), false),
  }));
  app.get("/api/fleet/jobs", async (request) => ({ jobs: await listJobs(query, access.sitesOf(request)) }));
  app.get<{ Querystring: { text?: string; id?: string } }>(
    "/api/fleet/devices",
    { schema: { querystring: search } },
    async (request) => ({
      devices: await findDevices(query, access.sitesOf(request), request.query),
    }),
  );
  app.post("/api/fleet/releases", { bodyLimit: RELEASE_BYTES_MAX }, ({ body }) => {
    if (body instanceof Buffer) return addRelease(query, body);
    throw new TardigradeError("REQUEST_INVALID", "Send the release file as application/wasm.");
  });
  app.post<{ Body: JobRequest }>("/api/fleet/jobs", { schema: { body: NewJob } }, (request) => {
    const { resend } = request.body;
    if (resend !== undefined && resend.fromMs < clock.wallMs() - retention.rawDays * DAY_MS)
      throw new TardigradeError(
        "REQUEST_INVALID",
        `Only the last ${retention.rawDays} days can be sent again, because older messages are no longer recognised.`,
      );
    return createJob(database, request.body, {
      by: access.nameOf(request),
      allowed: access.sitesOf(request),
    });
  });
  app.delete<{ Params: { id: string } }>("/api/fleet/jobs/:id(^\\d{1,9}$)", (request) =>
    stopJob(query, access.sitesOf(request), Number(request.params.id)).then(() => ({})),
  );
}
