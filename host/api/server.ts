/**
 * The HTTP server: fastify with our own validation, access rules and error bodies around the routes. Every
 * answer that is not a stream is JSON or the metrics text; every error is {error: {code, message, ...}} and
 * never a stack.
 *
 * A browser's cross-site form can send text/plain to this machine without asking; only application/json is
 * taken, which makes it ask, and nobody here says yes.
 */
import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from "fastify";
import { Type } from "typebox";
import { TardigradeError } from "../../protocols/error.ts";
import type { SiteBoxes } from "../cluster/members/site-boxes.ts";
import type { AccessControl } from "../gateway/access/access-control.ts";
import type { Audit } from "../gateway/access/audit.ts";
import type { KeyedLimiter } from "../gateway/access/keyed-limiter.ts";
import { Dispatcher } from "../gateway/operations/dispatcher.ts";
import { NoFields } from "../gateway/operations/schema-parts.ts";
import type { GatewayService } from "../gateway/service.ts";
import type { AuditArchive } from "../io/audit/entry.ts";
import type { Clock, Logger, Meter, Secrets } from "../io/seams.ts";
import { type ServerTls, tlsOptions } from "../io/tls/server-options.ts";
import { checkHost, isLoopback, requireSafeListen } from "./access.ts";
import { type AdminRouteOptions, addAdminRoutes } from "./admin/routes.ts";
import { addAudit } from "./audit-hook.ts";
import { addAuditRoutes } from "./audit-routes.ts";
import { addConfigRoutes } from "./config-routes.ts";
import type { ConfigService } from "./config-service.ts";
import { errorBody, retryAfterOf, statusOf, toClientError } from "./error-status.ts";
import { type EventStreams, eventStreams } from "./event-stream.ts";
import { Identity } from "./identity.ts";
import { addDescription } from "./openapi.ts";
import { addOperationRoutes } from "./operation-routes.ts";
import { baseOf, hostOf, pathWithin } from "./origin.ts";
import { addPage, readPage } from "./page.ts";
import { takeRenewalsOf } from "./renewals.ts";
import { describedAs, doc, failures } from "./route-docs.ts";
import { addRoutes } from "./routes.ts";
import { addSessionRoutes } from "./session-routes.ts";
import { COMPILERS } from "./validation.ts";

export const BODY_BYTES_MAX = 16 * 1024;
export const CONNECTIONS_MAX = 512;
/** A client must have sent its whole request by then. */
const REQUEST_TIMEOUT_MS = 10_000;
/**
 * Node looks for such clients every half minute unless told otherwise, and gives headers alone a whole one.
 */
const SLOW = { headersTimeout: REQUEST_TIMEOUT_MS, connectionsCheckingInterval: 2000 } as const;
/** What a page elsewhere needs to use the API with a token; cookies are never taken from there. */
const CORS = {
  methods: ["GET", "POST", "PATCH", "DELETE"],
  allowedHeaders: [
    "authorization",
    "content-type",
    "if-match",
    "idempotency-key",
    "last-event-id",
    "traceparent",
  ],
  exposedHeaders: ["etag", "retry-after"],
  maxAge: 600,
};
/** Requests under way get so long when the server closes. */
const CLOSE_GRACE_MS = 2000;

export interface ApiOptions extends AdminRouteOptions {
  /** 127.0.0.1 by default. */
  readonly host?: string;
  /** 0 takes a free one. */
  readonly port: number;
  /** The configuration's, for one admin. */
  readonly token?: string;
  /** Calls the listener when the token changes while the server runs. */
  readonly onTokenRenewed?: (listener: (token: string) => void) => void;
  readonly access: AccessControl;
  readonly audit: Audit;
  /** Finds entries that are on disk. */
  readonly auditArchive: AuditArchive;
  readonly secrets: Secrets;
  /** Requests, by who asks and from where. */
  readonly requests: KeyedLimiter;
  readonly tls?: ServerTls;
  /** URL by which users reach the API behind a proxy, with its path. */
  readonly publicUrl?: string;
  /** Addresses and networks whose X-Forwarded-… is believed; nobody's by default. */
  readonly trustedProxies?: readonly string[];
  /** Origins whose pages may ask with a token; none by default. */
  readonly corsOrigins?: readonly string[];
  readonly service: GatewayService;
  /** The gateway's own dispatcher. Without it, every operation is carried out on `service`. */
  readonly operations?: Dispatcher;
  /** Asks the boxes of the site how they are; absent where the gateway is none. */
  readonly siteBoxes?: () => Promise<SiteBoxes>;
  /** Absent where a program configures the gateway. */
  readonly config?: ConfigService;
  readonly meter: Meter;
  /** Text of /metrics. */
  readonly metrics: () => Promise<string>;
  readonly clock: Clock;
  readonly logger: Logger;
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
  requireSafeListen(host, (options.token ?? options.siteBoxes) !== undefined || options.access.asks("http"));
  const streams = eventStreams(options);
  const app = await buildApp({ ...options, host }, streams);
  try {
    await app.listen({ host: host.replace(/^\[|\]$/g, ""), port: options.port });
  } catch (error) {
    await app.close();
    throw listenError(error, { host, port: options.port });
  }
  if (options.tls !== undefined) takeRenewalsOf(app, options.tls);
  const address = app.server.address();
  const port = typeof address === "object" && address !== null ? address.port : options.port;
  options.logger.info("HTTP API is listening", { host, port });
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
  const app = fastify({
    logger: false,
    ...(options.tls === undefined ? { http: SLOW } : { https: { ...SLOW, ...tlsOptions(options.tls) } }),
    bodyLimit: BODY_BYTES_MAX,
    requestTimeout: REQUEST_TIMEOUT_MS,
    forceCloseConnections: "idle",
    exposeHeadRoutes: false,
    trustProxy: options.trustedProxies === undefined ? false : [...options.trustedProxies],
    rewriteUrl: ({ url = "/" }) => pathWithin(options.publicUrl, url),
    schemaController: { compilersFactory: COMPILERS as never },
    return503OnClosing: false,
    routerOptions: { maxParamLength: 64 },
    // A request line that cannot be decoded does not reach the error handler below.
    frameworkErrors: (error, _request, reply: FastifyReply) => {
      const failure = toClientError(error);
      return reply.code(statusOf(failure.code)).send(errorBody(failure));
    },
  });
  app.server.maxConnections = CONNECTIONS_MAX;
  app.removeContentTypeParser("text/plain");
  app.setSchemaErrorFormatter(([first]) => first as unknown as Error);
  addErrors(app, options.logger);
  const isBeyond = !isLoopback(options.host) || !isLoopback(hostOf(options.publicUrl) ?? options.host);
  const identity = new Identity({ ...options, isBeyond });
  addHeaders(app, identity, options);
  addAccounts(app, options);
  const { corsOrigins = [] } = options;
  if (corsOrigins.length > 0)
    await app.register((await import("@fastify/cors")).default, { ...CORS, origin: [...corsOrigins] });
  identity.addTo(app);
  addAudit(app, { ...options, identity });
  addDescription(app, { ...options, identity });
  await app.register(async (scope) => {
    const operations = options.operations ?? new Dispatcher(options);
    addOperationRoutes(scope, {
      ...options,
      identity,
      operationsFor: () => operations,
    });
    addRoutes(scope, { ...options, streams, identity });
    addPage(scope, readPage(), baseOf(options.publicUrl));
    addSessionRoutes(scope, { ...options, identity });
    addAuditRoutes(scope, options);
    addConfigRoutes(scope, { ...options, identity });
    addAdminRoutes(scope, options, identity);
    addServerRoutes(scope, options);
  });
  await app.ready();
  return app;
}

export function addErrors(app: FastifyInstance, logger: Logger): void {
  app.setErrorHandler((thrown, request, reply) => {
    const error = toClientError(thrown);
    if (error.code === "INTERNAL") {
      logger.error("a request failed with an internal error", {
        route: routeOf(request),
        from: request.ip,
        error: error.cause,
      });
    }
    const retryAfter = retryAfterOf(error.code);
    if (retryAfter !== undefined) reply.header("retry-after", String(retryAfter));
    if (error.code === "UNAUTHORIZED") reply.header("www-authenticate", 'Bearer realm="tardigrade"');
    return reply.code(statusOf(error.code)).type("application/json; charset=utf-8").send(errorBody(error));
  });
  app.setNotFoundHandler(({ method, url }) => {
    const path = url.split("?", 1)[0] as string;
    throw new TardigradeError("NOT_FOUND", `No route ${method} ${path.slice(0, 200)}; see /openapi.json.`);
  });
}

function addHeaders(app: FastifyInstance, identity: Identity, { logger, clock }: ApiOptions): void {
  let isLogged = false;
  app.addHook("onRequest", async (request, reply) => {
    reply.header("cache-control", "no-store").header("x-content-type-options", "nosniff");
    // The page reckons ages from it, so it must come from the clock that gave the times.
    reply.header("date", new Date(clock.wallMs()).toUTCString());
    if (identity.isRequired) return;
    // Where somebody has to log in, a stranger's page has no log-in to use.
    checkHost(request.headers.host);
    if (isLogged || request.headers["x-forwarded-for"] === undefined) return;
    isLogged = true;
    logger.warn(
      "requests arrive through a proxy while authentication is off, so anyone who reaches the proxy is " +
        "an admin. Add a user with `tardi user add`, and set http.publicUrl",
    );
  });
}

/**
 * Counts requests by route, not by path: a path is the client's to choose, and would make series without end.
 */
function addAccounts(app: FastifyInstance, { meter, clock }: ApiOptions): void {
  const began = new WeakMap<FastifyRequest, number>();
  app.addHook("onRequest", async (request) => {
    began.set(request, clock.monotonicMs());
  });
  app.addHook("onResponse", async (request, reply) => {
    const route = routeOf(request);
    meter.count("http_requests", { method: request.method, route, status: String(reply.statusCode) });
    meter.duration("http_request", clock.monotonicMs() - (began.get(request) ?? clock.monotonicMs()), {
      route,
    });
  });
}

function routeOf(request: FastifyRequest): string {
  return request.routeOptions.url ?? "none";
}

const State = Type.Object({ state: Type.String() });

function addServerRoutes(app: FastifyInstance, { service, metrics }: ApiOptions): void {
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
  const text = { description: "Metrics", content: { "text/plain": { schema: { type: "string" } } } };
  app.get(
    "/metrics",
    {
      schema: {
        operationId: "metrics",
        summary: "Returns metrics in Prometheus text format",
        response: { 200: text, "4xx": failures["4xx"] },
      },
    },
    async (_request, reply) => {
      reply.type("text/plain; version=0.0.4; charset=utf-8");
      return metrics();
    },
  );
  app.get(
    "/openapi.json",
    {
      schema: {
        ...doc("openapi", "Returns this OpenAPI description", Type.Object({})),
        querystring: NoFields,
      },
    },
    () => app.describe(),
  );
}

export function listenError(
  error: unknown,
  address: { readonly host: string; readonly port: number },
): unknown {
  const { host, port } = address;
  const options = { cause: error, context: { component: "api", host, port } };
  const { code } = error as NodeJS.ErrnoException;
  switch (code) {
    case "EADDRINUSE":
      return new TardigradeError(
        "PORT_IN_USE",
        `Port ${port} on ${host} is in use by another process; stop it or change http.port.`,
        options,
      );
    case "EACCES":
      return new TardigradeError(
        "CONFIG_INVALID",
        process.platform === "win32"
          ? `Windows or another program has reserved port ${port}; change http.port.`
          : `This user may not listen on port ${port}; set http.port above 1023.`,
        options,
      );
    case "EADDRNOTAVAIL":
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return new TardigradeError(
        "CONFIG_INVALID",
        `${host} is not an address of this machine; correct http.host.`,
        options,
      );
    default:
      return error;
  }
}
