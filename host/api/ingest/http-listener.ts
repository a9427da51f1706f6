/**
 * A port of the embedded broker that takes readings by HTTP. It shares no route and no cookie with the API,
 * so it can run without TLS while people must use TLS.
 */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Socket } from "node:net";
import { TardigradeError } from "../../../protocols/error.ts";
import type { ErrorCode } from "../../../protocols/table.ts";
import type { KeyedLimiter } from "../../access/keyed-limiter.ts";
import { networkOf } from "../../access/network-of.ts";
import type { Principal } from "../../access/principal.ts";
import { type FailedConnection, type ListenerOptions, listenWith } from "../../broker/listener.ts";
import type { Posts } from "../../broker/posts.ts";
import type { BrokerLogin, Clock, Logger, Meter } from "../../io/seams.ts";
import { commonNameOf, type ServerTls, takeRenewals, tlsOptions } from "../../io/tls/server-options.ts";
import { statusOf, toClientError } from "../error-status.ts";
import { readBody } from "./body.ts";
import { routeOf, takeLogin } from "./requests.ts";

/** A client that has not sent its whole request within this time is disconnected. */
const SLOW = { requestTimeout: 30_000, headersTimeout: 10_000, connectionsCheckingInterval: 2000 };
/** A request whose readings are not on the disk by then gets the status 504. */
export const STORE_MS = 30_000;
/** The memory of all requests under way, unless one body may take more. Beyond it, the status is 503. */
const HELD_BYTES_MAX = 64 * 2 ** 20;
/** What a message takes beside its payload until it is stored. */
const POST_BYTES = 2048;
const RETRY_SECONDS = 5;
/** A simple sender shows no response, so these refusals are listed. `authenticate` lists the log-ins. */
const LISTED: Readonly<Record<number, FailedConnection["reason"]>> = {
  400: "http-malformed",
  403: "http-forbidden",
  404: "http-path",
  413: "http-oversize",
  422: "http-unread",
};

export interface HttpListenerOptions extends ListenerOptions {
  readonly posts: Pick<Posts, "publish">;
  readonly authenticate: (login: BrokerLogin) => Promise<Principal | ErrorCode>;
  readonly onFailed: (failed: FailedConnection) => void;
  readonly requests: Pick<KeyedLimiter, "take">;
  readonly limits: { readonly clientsMax: number; readonly packetBytesMax: number };
  readonly clock: Pick<Clock, "alarm">;
  readonly meter: Pick<Meter, "count">;
  readonly logger: Pick<Logger, "info" | "error">;
}

/** Rejects with PORT_IN_USE or BROKER_UNREACHABLE. */
export async function openHttpListener(options: HttpListenerOptions): Promise<{ close(): Promise<void> }> {
  const { host, port, tls, limits, onFailed } = options;
  const server = tls === undefined ? createServer(SLOW) : secureServer(tls);
  const memory = { leftBytes: Math.max(HELD_BYTES_MAX, 4 * limits.packetBytesMax) };
  server.maxConnections = limits.clientsMax;
  server.on("drop", (peer) =>
    onFailed({ reason: "too-many-clients", address: peer?.remoteAddress ?? "unknown", port }),
  );
  server.on("request", (request, response) => void answer(request, response, { ...options, memory }));
  const listener = await listenWith(server, options, (failed) => failed && onFailed(failed));
  server.on("clientError", ({ code }: NodeJS.ErrnoException, socket: Socket) => {
    if (code?.startsWith("HPE_")) {
      onFailed({ reason: "http-expected", address: socket.remoteAddress ?? "unknown", port });
      socket.write("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n");
    }
    socket.destroy();
  });
  options.logger.info("listening for readings by HTTP", { host, port });
  return {
    close: () => {
      const closed = listener.close();
      server.closeAllConnections();
      return closed;
    },
  };
}

function secureServer(tls: ServerTls): ReturnType<typeof createTlsServer> {
  const server = createTlsServer({ ...SLOW, ...tlsOptions(tls) });
  takeRenewals(server, tls);
  return server;
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  options: HttpListenerOptions & { readonly memory: { leftBytes: number } },
): Promise<void> {
  const { memory, port, meter, logger } = options;
  const { remoteAddress: address = "unknown" } = request.socket;
  let heldBytes = 0;
  const reserve = (bytes: number): void => {
    if (bytes > memory.leftBytes)
      throw new TardigradeError("QUEUE_FULL", "Too many readings are waiting. Try again in a few seconds.");
    memory.leftBytes -= bytes;
    heldBytes += bytes;
  };
  const send = ({ status, body }: Answer): void => {
    meter.count("http_requests", { method: request.method ?? "", route: "listener", status: String(status) });
    response.statusCode = status;
    response.setHeader("cache-control", "no-store");
    if (body !== undefined) response.setHeader("content-type", "application/json; charset=utf-8");
    if (status >= 429) response.setHeader("retry-after", RETRY_SECONDS);
    // After a challenge for Basic, a browser would add the password to the requests of any page.
    if (status === 401) response.setHeader("www-authenticate", 'Bearer realm="tardigrade"');
    response.end(body && `${JSON.stringify(body)}\n`);
  };
  try {
    send(await serve(request, options, { address, reserve }));
  } catch (thrown) {
    if (thrown === request.errored) return;
    const { code, message } = toClientError(thrown);
    if (code === "INTERNAL") logger.error("a request failed with an internal error", { port, error: thrown });
    const status = code === "READINGS_DISCARDED" ? 422 : statusOf(code);
    const reason = LISTED[status];
    if (reason !== undefined) options.onFailed({ reason, address, port });
    // Clients of InfluxDB 1 show `error`, and those of InfluxDB 2 show `message`.
    send({ status, body: { code, message, error: message } });
  } finally {
    memory.leftBytes += heldBytes;
    request.resume();
  }
}

interface Answer {
  readonly status: number;
  readonly body?: object;
}

async function serve(
  request: IncomingMessage,
  { port, requests, authenticate, posts, limits, clock }: HttpListenerOptions,
  { address, reserve }: { readonly address: string; readonly reserve: (bytes: number) => void },
): Promise<Answer> {
  const { method = "", url = "", headers, socket } = request;
  if (!requests.take(`listener ${networkOf(address)}`))
    throw new TardigradeError("RATE_LIMITED", "Send fewer requests, or raise http.requestsPerSecond.");
  const [path = ""] = url.split("?", 1);
  // InfluxDB's clients test their connection with these.
  if (path === "/ping") return { status: 204 };
  if (path === "/health") return { status: 200, body: { name: "tardigrade", status: "pass" } };
  const { status, postsOf } = routeOf(method, path);
  const { query, ...login } = takeLogin(headers.authorization, url.slice(path.length));
  const who = await authenticate({ ...login, clientId: "", address, port, commonName: commonNameOf(socket) });
  if (typeof who === "string")
    throw new TardigradeError(
      "UNAUTHORIZED",
      "The log-in is wrong, or this port does not allow it. Send a device's id and password by Basic " +
        "authentication, as the token ID:PASSWORD, or as ?u=ID&p=PASSWORD.",
    );
  const body = await readBody(request, limits.packetBytesMax, reserve);
  const all = postsOf({ query, body, type: headers["content-type"] ?? "" });
  reserve(all.reduce((bytes, { payload }) => bytes + payload.length + POST_BYTES, 0));
  const late = Promise.withResolvers<never>();
  const message = "The readings are not on the disk yet. Check the gateway's alerts, and send them again.";
  const stop = clock.alarm(STORE_MS, () => late.reject(new TardigradeError("TIMED_OUT", message)), {
    background: true,
  });
  await Promise.race([posts.publish(all, who, address), late.promise]).finally(stop);
  return { status };
}
