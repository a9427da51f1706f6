/**
 * What the HTTP servers of a gateway and of a fleet share: TLS, limits, validation, identity, the audit log
 * and error bodies. Every error is {error: {code, message, ...}}, and never a stack.
 *
 * A browser's cross-site form can send text/plain without asking. Only application/json is accepted, which
 * makes the browser ask first.
 */

import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from "fastify";
import { Type } from "typebox";
import { TardigradeError } from "../../protocols/error.ts";
import type { AccessControl } from "../access/access-control.ts";
import type { Audit } from "../access/audit.ts";
import type { KeyedLimiter } from "../access/keyed-limiter.ts";
import type { AuditArchive } from "../io/audit/entry.ts";
import type { Clock, Logger, Meter, Secrets } from "../io/seams.ts";
import { type ServerTls, tlsOptions } from "../io/tls/server-options.ts";
import { NoFields } from "../model/operations/schema-parts.ts";
import type { Visible } from "../model/visible.ts";
import { checkHost, forwardedError, isForwarded, isLoopback, OPEN_ROUTES } from "./access.ts";
import { addAudit } from "./audit-hook.ts";
import { addCompression } from "./compression.ts";
import { errorBody, retryAfterOf, statusOf, toClientError } from "./error-status.ts";
import { Identity } from "./identity.ts";
import { hostOf, pathWithin } from "./origin.ts";
import { takeRenewalsOf } from "./renewals.ts";
import { doc, failures } from "./route-docs.ts";
import type { SessionStore } from "./sessions.ts";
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
export interface GuardOptions {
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
  readonly meter: Meter;
  /** Returns the text of /metrics, which must have only the devices that the caller may see. */
  readonly metrics: (visible?: Visible) => Promise<string>;
  readonly clock: Clock;
  /** In a simulation, this says how many times faster than real time the wall clock runs. */
  readonly clockSpeed?: () => number;
  readonly logger: Logger;
  /** The server is a fleet server, whose users have other commands. */
  readonly isFleet?: boolean;
  /** Brings `access` up to date before a request is checked. */
  readonly beforeRequest?: (request: FastifyRequest) => Promise<void>;
  /** Holds the log-ins, if several servers must know them. */
  readonly sessionStore?: SessionStore;
  /** A prefix of paths that routing ignores. Its first group goes before the target of an audit entry. */
  readonly scopePath?: RegExp;
  /** The time within which a whole request must have arrived. The default is ten seconds. */
  readonly requestTimeoutMs?: number;
}

type AtHost = GuardOptions & { readonly host: string };

/** Returns an application that has all guards, and no route yet. */
export async function guardedApp(
  options: AtHost,
): Promise<{ readonly app: FastifyInstance; readonly identity: Identity }> {
  const app = fastify({
    logger: false,
    ...(options.tls === undefined ? { http: SLOW } : { https: { ...SLOW, ...tlsOptions(options.tls) } }),
    bodyLimit: BODY_BYTES_MAX,
    requestTimeout: options.requestTimeoutMs ?? REQUEST_TIMEOUT_MS,
    forceCloseConnections: "idle",
    exposeHeadRoutes: false,
    trustProxy: options.trustedProxies === undefined ? false : [...options.trustedProxies],
    rewriteUrl: ({ url = "/" }) => pathWithin(options.publicUrl, url).replace(options.scopePath ?? "", ""),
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
  addCompression(app);
  return { app, identity };
}

/** Resolves with the port. Rejects with PORT_IN_USE or CONFIG_INVALID. */
export async function listen(app: FastifyInstance, options: AtHost): Promise<number> {
  const { host } = options;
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
  return port;
}

export function addMonitoringRoutes(
  app: FastifyInstance,
  metricsFor: (request: FastifyRequest) => Promise<string>,
): void {
  const text = { description: "Metrics", content: { "text/plain": { schema: { type: "string" } } } };
  app.get(
    "/metrics",
    {
      config: { keepsLimit: true },
      schema: {
        operationId: "metrics",
        summary: "Returns metrics in Prometheus text format",
        response: { 200: text, "4xx": failures["4xx"] },
      },
    },
    async (request, reply) => {
      reply.type("text/plain; version=0.0.4; charset=utf-8");
      return metricsFor(request);
    },
  );
  app.get(
    "/openapi.json",
    {
      config: { keepsLimit: true },
      schema: {
        ...doc("openapi", "Returns this OpenAPI description", Type.Object({})),
        querystring: NoFields,
      },
    },
    () => app.describe(),
  );
}

function addErrors(app: FastifyInstance, logger: Logger): void {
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

function addHeaders(
  app: FastifyInstance,
  identity: Identity,
  { clock, clockSpeed, isFleet }: GuardOptions,
): void {
  app.addHook("onRequest", async (request, reply) => {
    reply.header("cache-control", "no-store").header("x-content-type-options", "nosniff");
    // The page reckons ages from it, so it must come from the clock that gave the times.
    reply.header("date", new Date(clock.wallMs()).toUTCString());
    if (clockSpeed !== undefined) reply.header("tardigrade-clock-speed", clockSpeed());
    if (identity.isRequired) return;
    // Where somebody has to log in, a stranger's page has no log-in to use.
    if (isForwarded(request.raw) && !OPEN_ROUTES.has(routeOf(request)))
      throw forwardedError(
        `Add a user with ${isFleet ? "`tardi fleet user add`" : "`tardi user add`"}, and set http.publicUrl.`,
      );
    checkHost(request.headers.host);
  });
}

/**
 * Counts requests by route, not by path: a path is the client's to choose, and would make series without end.
 */
function addAccounts(app: FastifyInstance, { meter, clock }: GuardOptions): void {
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
