/** The way of a request: path, route, caller, limit, body, service. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { TLSSocket } from "node:tls";
import type { FastifyRequest } from "fastify";
import { isTardigradeError } from "../../../protocols/error.ts";
import { networkOf } from "../../access/network-of.ts";
import { nameOf } from "../../access/principal.ts";
import { fingerprintOf } from "../../io/tls/identity.ts";
import type { Metrics } from "../../observe/metrics.ts";
import { AuditedRequest, type ProxyAudit } from "./audit.ts";
import { admit, type Caller, type Callers, hostOf } from "./callers.ts";
import { type Exchange, exchangeOf } from "./exchange.ts";
import { forward, HELD_BYTES_MAX, heldBody } from "./forward.ts";
import { FINAL_HEADER, KEEP_HOST_HEADER, requestHeaders, SERVICE_HEADER, UNSENT_HEADER } from "./headers.ts";
import { NODE_HEALTH_PATH } from "./instance.ts";
import { REFUSED } from "./metrics.ts";
import { spellingsOf } from "./outgoing.ts";
import { BASIC_CHALLENGE, type PasswordLogin } from "./passwords.ts";
import { readingsOf, segmentsOf, withoutSegments } from "./paths.ts";
import { isRefusalCode, type Refusal, refuse } from "./refusal.ts";
import type { Route } from "./route.ts";
import type { ProxyParts } from "./settings.ts";
import type { Table } from "./table.ts";
import type { ProxyTracer, RequestTrace } from "./tracing.ts";
import { isWebSocket } from "./websocket.ts";

export interface RequestParts extends ProxyParts {
  readonly table: Table;
  readonly callers: Callers;
  readonly metrics: Pick<Metrics, "metricsText" | "contentType">;
  readonly tracer?: ProxyTracer | undefined;
  readonly audit?: ProxyAudit | undefined;
}

type Serve = (
  parts: RequestParts,
  request: FastifyRequest,
  response: ServerResponse,
  trace: RequestTrace | undefined,
  audited?: AuditedRequest,
) => Promise<Refusal | undefined>;

/** Paths below it are the proxy's own. */
const OWN = ".tardi";
const AMBIGUOUS_PATH: Refusal = {
  code: "REQUEST_INVALID",
  message:
    "A path must begin with a slash, and must not have a . or .. segment or a backslash. An encoded slash " +
    "is allowed only after the path of a route that has allowEncodedSlash.",
};

export function handlerOf(parts: RequestParts, serve: Serve) {
  return (request: FastifyRequest, response: ServerResponse): void => {
    const trace = request.url.startsWith(`/${OWN}/`) ? undefined : parts.tracer?.begin(request);
    const audited = parts.audit && new AuditedRequest(parts.audit, request);
    const end = (refusal: Refusal | undefined): void => {
      if (refusal !== undefined) {
        parts.meter.count(REFUSED, { code: refusal.code });
        refuse(response, refusal, parts.callers.passwords && BASIC_CHALLENGE);
      }
      trace?.end(response, refusal);
      audited?.end(response, refusal);
    };
    serve(parts, request, response, trace, audited).then(end, (error: unknown) => {
      if (isTardigradeError(error) && isRefusalCode(error.code))
        return end({ code: error.code, message: error.message });
      parts.logger.error("a request failed in the proxy", { error });
      end({ code: "INTERNAL", message: "The proxy failed; its log says why." });
    });
  };
}

/** At the port for callers. */
export const serveCaller: Serve = async (parts, request, response, trace, audited) => {
  acceptAbsoluteForm(request.raw);
  const { url, headers, method } = request;
  const plain = segmentsOf(url);
  const [segments, otherReading] = plain === undefined ? (readingsOf(url) ?? []) : [plain];
  if (segments === undefined) return AMBIGUOUS_PATH;
  if (segments[0] === OWN) return serveOwn(parts, request, response, trace);
  const address = request.ip;
  const { passwords } = parts.callers;
  const login = passwords && (await passwords.logIn(headers.authorization, address));
  const { routes } = parts.table;
  let entry = enter(parts, request, { segments, otherReading }, login, audited);
  if ("code" in entry) return entry;
  const body = await bodyOf(request, entry.route.settings.bufferKb);
  if (body === undefined || isRefusal(body)) return body;
  // A reload may have closed the route's services while the body came.
  if (routes !== parts.table.routes)
    entry = enter(parts, request, { segments, otherReading }, login, audited);
  if ("code" in entry) return entry;
  const { route, user, hasSiteToken } = entry;
  const { prefix } = route;
  if (trace !== undefined) trace.route = route.settings.path;
  const from = { address, host: request.host, protocol: request.protocol, prefix, user, hasSiteToken };
  const path = prefix === "" ? url : withoutSegments(url, route.segments.length);
  const exchange = exchangeOf(response, {
    method,
    path,
    prefix,
    body,
    socket: socketOf(request),
    trace,
    headers: requestHeaders(headers, from),
    spellings: spellingsOf(request.raw.rawHeaders),
    keepsHost: route.settings.keepHost,
  });
  return route.serve(exchange, user);
};

/** Finds the route, and lets the caller in. Throws what `admit` does. */
function enter(
  { table, callers }: RequestParts,
  request: FastifyRequest,
  { segments, otherReading }: { segments: readonly string[]; otherReading: readonly string[] | undefined },
  login: PasswordLogin | undefined,
  audited: AuditedRequest | undefined,
): Refusal | (Caller & { readonly route: Route }) {
  const { headers } = request;
  const host = hostOf(request);
  const routeOf = (path: readonly string[]) => table.routes.find((one) => one.matches(host, path, headers));
  const route = routeOf(segments);
  // Whichever way the service reads an encoded slash, the role of the same route must apply.
  if (otherReading !== undefined && (!route?.settings.allowEncodedSlash || route !== routeOf(otherReading)))
    return AMBIGUOUS_PATH;
  if (route === undefined) return { code: "NOT_FOUND", message: "No route matches this host and path." };
  if (isWebSocket(request.raw) && streamOf(request) !== null)
    return { code: "REQUEST_INVALID", message: "A WebSocket handshake must not have a body." };
  if (audited !== undefined) audited.entry.target = route.settings.service;
  const { user, hasSiteToken } = admit(
    callers,
    request,
    route.settings,
    login,
    audited && ((known) => (audited.entry.who = nameOf(known))),
  );
  if (route.limiter?.take(user === undefined ? networkOf(request.ip) : `user ${user}`) === false)
    return { code: "RATE_LIMITED", message: "Too many requests; try again in a second." };
  return { route, user, hasSiteToken };
}

/** At the port for the site's other nodes, which have let the caller in. */
export const serveNode: Serve = async (parts, request, response, trace) => {
  const { url, headers, method } = request;
  const shown = (request.raw.socket as TLSSocket).getPeerX509Certificate()?.raw;
  const isMember = (): boolean => shown !== undefined && parts.node?.isMember(fingerprintOf(shown)) === true;
  let isKnown = isMember();
  const { joinMs } = parts.node ?? {};
  if (!isKnown && joinMs !== undefined) {
    await new Promise<void>((resolve) => parts.clock.alarm(joinMs, resolve));
    isKnown = isMember();
  }
  if (!isKnown) return { code: "FORBIDDEN", message: "Only the nodes of the site may use this port." };
  const body = await bodyOf(request);
  if (body === undefined || isRefusal(body)) return body;
  const service = parts.table.services.get(String(headers[SERVICE_HEADER]));
  if (url === NODE_HEALTH_PATH) {
    const isServed = service?.settings.announce && service.instances.some(({ health }) => !health.pause);
    return void response.writeHead(isServed ? 200 : 503).end();
  }
  const exchange = exchangeOf(response, {
    method,
    path: url,
    prefix: "",
    body,
    socket: socketOf(request),
    trace,
    headers: requestHeaders(headers),
    spellings: spellingsOf(request.raw.rawHeaders),
    keepsHost: headers[KEEP_HOST_HEADER] !== undefined,
  });
  let refusal: Refusal | undefined = {
    code: "BREAKER_OPEN",
    message: "This node does not offer the requested service to the other nodes of the site.",
  };
  if (service?.settings.announce) {
    service.hold();
    // The node that asks makes the retries: two that both did would multiply them.
    refusal = await forward(parts, service, exchange, { attempts: 1 }).finally(() => service.release());
  }
  if (refusal !== undefined && !response.headersSent) {
    if (!exchange.isSent) response.setHeader(UNSENT_HEADER, "1");
    if (exchange.isFinal) response.setHeader(FINAL_HEADER, "1");
  }
  return refusal;
};

const serveOwn: Serve = async ({ callers, table, metrics }, request, response) => {
  const [path = ""] = request.url.split("?", 1);
  const send = (type: string, text: string): undefined =>
    void response.writeHead(200, { "content-type": type }).end(text);
  if (path === `/${OWN}/healthz`) return send("text/plain", "ok\n");
  const login = await callers.passwords?.logIn(request.headers.authorization, request.ip);
  admit(callers, request, { path, role: "viewer" }, login);
  if (path === `/${OWN}/metrics`) return send(metrics.contentType, await metrics.metricsText());
  if (path === `/${OWN}/status`) return send("application/json", JSON.stringify(table.status()));
  return { code: "NOT_FOUND", message: `The only paths below /${OWN} are status, metrics and healthz.` };
};

function socketOf({ raw }: FastifyRequest): Exchange["socket"] {
  return isWebSocket(raw) ? raw.socket : undefined;
}

/** RFC 9112, 3.2.2: in `GET http://host/path`, the URL's host replaces the Host header. */
function acceptAbsoluteForm(request: IncomingMessage): void {
  const [, host, rest = ""] = /^https?:\/\/([\w.:[\]-]+)(?:\/|(?=\?|$))(.*)$/is.exec(request.url ?? "") ?? [];
  if (host === undefined) return;
  request.url = `/${rest}`;
  request.headers.host = host;
}

/** A short body is held, so that it can be sent again. So is a chunked one, if the route has `bufferKb`. */
function bodyOf(request: FastifyRequest, bufferKb?: number): ReturnType<typeof heldBody> | Exchange["body"] {
  const { "content-length": length, "transfer-encoding": coding } = request.headers;
  if (bufferKb !== undefined && coding !== undefined) return heldBody(request.raw, bufferKb * 1024);
  const isShort = Number(length) > 0 && Number(length) <= HELD_BYTES_MAX;
  return isShort ? heldBody(request.raw, HELD_BYTES_MAX) : streamOf(request);
}

function isRefusal(body: Exchange["body"] | Refusal): body is Refusal {
  return body !== null && "code" in body;
}

function streamOf({ headers, raw }: FastifyRequest): Exchange["body"] {
  return Number(headers["content-length"]) > 0 || headers["transfer-encoding"] !== undefined ? raw : null;
}
