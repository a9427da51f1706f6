/** The gateway's HTTP API: its routes on the guarded application. */

import type { FastifyInstance, FastifyRequest } from "fastify";
import { Type } from "typebox";
import type { SiteNodes } from "../cluster/members/site-nodes.ts";
import { Dispatcher } from "../gateway/feature-api/dispatcher.ts";
import type { Clock } from "../io/seams.ts";
import type { GatewayService } from "../model/service/service.ts";
import type { Visible } from "../model/visible.ts";
import { requireSafeListen } from "./access.ts";
import { type AdminRouteOptions, addAdminRoutes } from "./admin/routes.ts";
import { addAuditRoutes } from "./audit-routes.ts";
import { addConfigRoutes } from "./config-routes.ts";
import type { ConfigService } from "./config-service.ts";
import { type EventStreams, eventStreams } from "./event-stream.ts";
import { addMonitoringRoutes, type GuardOptions, guardedApp, listen } from "./guarded-app.ts";
import { addDescription } from "./openapi.ts";
import { addOperationRoutes } from "./operation-routes.ts";
import { baseOf } from "./origin.ts";
import { addPage, readPage } from "./page.ts";
import { addReportRoute, readReportLog } from "./report-route.ts";
import { describedAs, doc } from "./route-docs.ts";
import { addRoutes } from "./routes.ts";
import { addSessionRoutes } from "./session-routes.ts";

/** Requests under way get so long when the server closes. */
const CLOSE_GRACE_MS = 2000;

export interface ApiOptions extends GuardOptions, AdminRouteOptions {
  readonly service: GatewayService;
  /** The gateway's own dispatcher. Without it, every operation is carried out on `service`. */
  readonly operations?: Dispatcher;
  /** Asks the nodes of the site how they are; absent where the gateway is none. */
  readonly siteNodes?: () => Promise<SiteNodes>;
  /** Absent where a program configures the gateway. */
  readonly config?: ConfigService;
}

export interface Api {
  readonly port: number;
  /** Ends streams and lets requests under way finish, for a bounded time. */
  close(): Promise<void>;
}

/** Rejects with AUTH_REQUIRED, PORT_IN_USE, CONFIG_INVALID (an address that this machine does not have). */
export async function startApi(options: ApiOptions): Promise<Api> {
  const host = options.host ?? "127.0.0.1";
  // A new node gets its users from its site, and refuses everybody until then.
  requireSafeListen(host, (options.token ?? options.siteNodes) !== undefined || options.access.asks("http"));
  const streams = eventStreams(options);
  const app = await buildApp({ ...options, host }, streams);
  const port = await listen(app, { ...options, host });
  let closing: Promise<void> | undefined;
  return {
    port,
    close: () => {
      closing ??= closeApp(app, streams, options.clock);
      return closing;
    },
  };
}

async function closeApp(app: FastifyInstance, streams: EventStreams, clock: Clock): Promise<void> {
  streams.close();
  const stop = clock.alarm(CLOSE_GRACE_MS, () => app.server.closeAllConnections(), { background: true });
  await app.close();
  stop();
}

/** The application without a socket; `inject` of its result answers requests in tests and tools. */
export async function buildApp(
  options: ApiOptions & { readonly host: string },
  streams: EventStreams,
): Promise<FastifyInstance> {
  const { app, identity } = await guardedApp(options);
  addDescription(app, {
    ...options,
    identity,
    kind: "gateway",
    subject: "Devices, telemetry, shadows and commands of one site",
    version: () => options.service.info().version,
  });
  await app.register(async (scope) => {
    const operations = options.operations ?? new Dispatcher(options);
    const visibleTo = (request: FastifyRequest): Visible => operations.visibleTo(identity.tagsOf(request));
    addOperationRoutes(scope, {
      ...options,
      identity,
      operationsFor: () => operations,
    });
    addRoutes(scope, { ...options, streams, identity, visibleTo });
    addPage(scope, readPage(), baseOf(options.publicUrl));
    addSessionRoutes(scope, { ...options, identity });
    addReportRoute(
      scope,
      (query, { request, signal }) => options.service.report(query, { signal, visible: visibleTo(request) }),
      (query, request) => readReportLog(operations, query, identity.tagsOf(request)),
    );
    addAuditRoutes(scope, options);
    addConfigRoutes(scope, { ...options, identity });
    addAdminRoutes(scope, options, identity);
    addServerRoutes(scope, options);
    addMonitoringRoutes(scope, (request) => options.metrics(visibleTo(request)));
  });
  await app.ready();
  return app;
}

const State = Type.Object({ state: Type.String() });

function addServerRoutes(app: FastifyInstance, { service }: ApiOptions): void {
  const probe = (operationId: string, summary: string) => {
    const { response, ...described } = doc(operationId, summary, State);
    return {
      ...described,
      response: { ...response, 503: describedAs("The check does not pass at the moment", State) },
    };
  };
  app.get(
    "/startupz",
    { schema: probe("started", "Returns 200 once the gateway has finished starting") },
    (_request, reply) => {
      const { started = true } = service.health();
      reply.code(started ? 200 : 503);
      return { state: started ? "started" : "starting" };
    },
  );
  app.get(
    "/healthz",
    { schema: probe("live", "Returns 200 while the process is alive") },
    (_request, reply) => {
      const { live } = service.health();
      reply.code(live ? 200 : 503);
      return { state: live ? "live" : "failed" };
    },
  );
  app.get(
    "/readyz",
    { schema: probe("ready", "Returns 200 while the gateway accepts traffic") },
    (_request, reply) => {
      const { ready } = service.health();
      reply.code(ready ? 200 : 503);
      return { state: ready ? "ready" : "not ready" };
    },
  );
}
