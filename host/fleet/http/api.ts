/** The fleet server's HTTP API: its own routes under /api/fleet, and a gateway's below /sites/NAME. */

import type { FastifyInstance } from "fastify";
import type { Static } from "typebox";
import { requestError } from "../../../protocols/error.ts";
import { RELEASE_BYTES_MAX } from "../../../protocols/manifest.ts";
import { seldom } from "../../api/shared-answer.ts";
import { listAlerts } from "../alerts/answers.ts";
import type { Retention } from "../background/retention.ts";
import { Choice, choose, showBehind } from "../desired/choice.ts";
import { previewDesired, previewJob } from "../desired/preview.ts";
import { listDesired, NewDesired, saveDesired } from "../desired/wanted.ts";
import { DeviceSearch, findDevices } from "../queries/devices.ts";
import { listSites } from "../queries/queries.ts";
import { isWritable } from "../settings/open-database.ts";
import { forRequests } from "../storage/database.ts";
import { addRelease, createJob, type JobRequest, listJobs, NewJob, stopJob } from "../waves/jobs.ts";
import { requireAllSites } from "./http-server.ts";
import { addOperations, type OperationParts } from "./operations.ts";

const DAY_MS = 86_400_000;

export interface FleetApiParts extends OperationParts {
  /** The store at readings.url. */
  readonly store: { readonly isFailing: boolean } | undefined;
  readonly retention: Retention;
}

export function addApi(app: FastifyInstance, parts: FleetApiParts): void {
  const { database, link, clock } = parts;
  app.addContentTypeParser("application/wasm", { parseAs: "buffer" }, (_request, body, done) =>
    done(null, body),
  );
  addOperations(app, parts);
  addFleetRoutes(app, parts);
  addDifferenceRoutes(app, parts);
  // Anybody may ask, so the requests share their answers.
  const canStore = seldom(() => isWritable(database.pool("control").query), { clock, everyMs: 200 });
  app.get("/healthz", { config: { role: "none" } }, () => ({ state: "live" }));
  app.get("/readyz", { config: { role: "none" } }, async (_request, reply) => {
    const state = {
      broker: link.isUp,
      database: await canStore(),
      ...(parts.store && { readings: !parts.store.isFailing }),
    };
    return reply.code(Object.values(state).every(Boolean) ? 200 : 503).send(state);
  });
}

/** These show what the server would change, and take a person's choice if it is behind. */
function addDifferenceRoutes(app: FastifyInstance, { database, callers }: FleetApiParts): void {
  const pages = forRequests(database.pool("pages"));
  const { query } = pages;
  app.post<{ Body: JobRequest }>("/api/fleet/jobs/preview", { schema: { body: NewJob } }, async (request) =>
    previewJob(query, request.body, callers.sitesOf(request)),
  );
  app.post<{ Body: Static<typeof NewDesired> }>(
    "/api/fleet/desired/preview",
    { schema: { body: NewDesired } },
    async (request) => {
      requireAllSites(callers.sitesOf(request));
      return previewDesired(query, request.body);
    },
  );
  app.get("/api/fleet/behind", async (request) => {
    const allowed = callers.sitesOf(request);
    const behind = await showBehind(query);
    return {
      behind: behind && {
        ...behind,
        sites: behind.sites.filter(({ site }) => allowed?.includes(site) ?? true),
      },
    };
  });
  app.post<{ Body: Static<typeof Choice> }>("/api/fleet/behind", { schema: { body: Choice } }, (request) => {
    requireAllSites(callers.sitesOf(request));
    return choose(pages, request.body).then(() => ({}));
  });
}

function addFleetRoutes(app: FastifyInstance, { database, callers, retention, clock }: FleetApiParts): void {
  const pages = forRequests(database.pool("pages"));
  const { query } = pages;
  app.get("/api/fleet/sites", async (request) => ({
    sites: await listSites(query, callers.sitesOf(request)),
  }));
  app.get("/api/fleet/alerts", async (request) => ({
    alerts: await listAlerts(query, callers.sitesOf(request)),
  }));
  app.get("/api/fleet/jobs", async (request) => ({ jobs: await listJobs(query, callers.sitesOf(request)) }));
  app.get<{ Querystring: Static<typeof DeviceSearch> }>(
    "/api/fleet/devices",
    { schema: { querystring: DeviceSearch } },
    async (request) => ({
      devices: await findDevices(query, callers.sitesOf(request), request.query),
    }),
  );
  app.post("/api/fleet/releases", { bodyLimit: RELEASE_BYTES_MAX }, ({ body }) => {
    if (body instanceof Buffer) return addRelease(query, body);
    throw requestError("Send the release file as application/wasm.");
  });
  app.post<{ Body: JobRequest }>("/api/fleet/jobs", { schema: { body: NewJob } }, async (request) => {
    const { resend } = request.body;
    if (resend !== undefined && resend.fromMs < clock.wallMs() - retention.rawDays * DAY_MS)
      throw requestError(
        `Only the last ${retention.rawDays} days can be sent again, because older messages are no longer recognised.`,
      );
    return createJob(pages, request.body, {
      by: callers.nameOf(request),
      allowed: callers.sitesOf(request),
    });
  });
  app.get("/api/fleet/desired", async (request) => ({
    desired: await listDesired(query, callers.sitesOf(request)),
  }));
  app.post<{ Body: Static<typeof NewDesired> }>(
    "/api/fleet/desired",
    { schema: { body: NewDesired } },
    async (request) => {
      requireAllSites(callers.sitesOf(request));
      return saveDesired(pages, request.body, callers.nameOf(request));
    },
  );
  app.delete<{ Params: { id: string } }>("/api/fleet/jobs/:id(^\\d{1,9}$)", (request) =>
    stopJob(query, callers.sitesOf(request), Number(request.params.id)).then(() => ({})),
  );
}
