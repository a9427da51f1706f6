/**
 * HTTP/2 for callers (RFC 9113), chosen during the TLS handshake. Each stream behaves like a request
 * of HTTP/1.1, so the rest of the proxy has one way for both. Services are always spoken to in HTTP/1.1.
 */
import {
  type IncomingMessage,
  METHODS,
  type OutgoingHttpHeaders,
  type Server,
  type ServerResponse,
} from "node:http";
import { createServer, type Http2ServerRequest, Http2ServerResponse, type Http2Session } from "node:http2";
import type { TLSSocket } from "node:tls";
import type { Clock } from "../../io/seams.ts";
import { refuse } from "./refusal.ts";

export const ALPN = { ALPNProtocols: ["h2", "http/1.1", "http/1.0"] };
/** Requests that one connection may have open. Callers queue further ones. */
const STREAMS_MAX = 128;
/** Nothing else may reach a request line of HTTP/1.1 (RFC 9113, 8.2.1). */
const TARGET = /^[!-~\x80-\xff]+$/;
const CUT = new Error("the proxy cut the response");

export interface Http2Door {
  /** Tells callers to start no more requests, and closes each connection after its last one. */
  drain(): void;
  cut(): void;
}

/** Takes the connections that chose HTTP/2 away from `server`, and gives them its timeouts. */
export function acceptHttp2(
  server: Server,
  clock: Clock,
  onRequest: (request: IncomingMessage, response: ServerResponse) => void,
): Http2Door {
  const sockets = new Set<TLSSocket>();
  const sessions = new Set<Http2Session>();
  let isDraining = false;
  const http2 = createServer({
    settings: { maxConcurrentStreams: STREAMS_MAX },
    Http2ServerResponse: Response as typeof Http2ServerResponse,
  });
  http2.on("session", (session: Http2Session) => {
    let open = 0;
    sessions.add(session);
    session.once("close", () => sessions.delete(session));
    session.on("stream", (stream) => {
      open += 1;
      stream.once("close", () => (open -= 1));
    });
    session.on("timeout", () => open === 0 && session.destroy()).setTimeout(server.keepAliveTimeout);
    if (isDraining) session.close();
  });
  http2.on("request", (request, given) => {
    // These classes have the members of HTTP/1.1's that the proxy uses.
    const response = given as object as ServerResponse;
    if (!METHODS.includes(request.method) || !TARGET.test(request.url))
      return refuse(response, { code: "REQUEST_INVALID", message: "The method or the path is not valid." });
    adapt(request, clock, server.requestTimeout);
    onRequest(request as object as IncomingMessage, response);
  });
  const ofHttp1 = server.listeners("secureConnection");
  server.removeAllListeners("secureConnection").on("secureConnection", (socket: TLSSocket) => {
    if (socket.alpnProtocol === "h2") {
      sockets.add(socket.once("close", () => sockets.delete(socket)));
      http2.emit("connection", socket);
    } else for (const listener of ofHttp1) listener.call(server, socket);
  });
  return {
    drain: () => {
      isDraining = true;
      for (const session of sessions) session.close();
    },
    cut: () => {
      for (const socket of sockets) socket.destroy();
    },
  };
}

function adapt(request: Http2ServerRequest, clock: Clock, requestMs: number): void {
  const { headers, stream } = request;
  headers.host = request.authority;
  if (stream.endAfterHeaders) return;
  if (headers["content-length"] === undefined) headers["transfer-encoding"] = "chunked";
  // Node ends the body of a stream that was reset with NO_ERROR as if it were complete.
  request.once("aborted", () => request.destroy());
  const stop = clock.alarm(requestMs, () => stream.state.remoteClose || stream.destroy(CUT), {
    background: true,
  });
  stream.once("close", stop);
}

class Response extends Http2ServerResponse {
  constructor(...given: ConstructorParameters<typeof Http2ServerResponse>) {
    super(...given);
    Object.defineProperty(this, "destroyed", { get: () => this.stream.destroyed });
  }

  /** HTTP/2 has no reason phrase, and no status above 599. */
  override writeHead(status: number, ...rest: unknown[]): this {
    if (this.destroyed) return this;
    return super.writeHead(status > 599 ? 502 : status, forHttp2(Object(rest.at(-1))));
  }

  /** Without an error, the stream would be reset with NO_ERROR, which some callers take for success. */
  override destroy(error: Error = CUT): this {
    return super.destroy(error);
  }
}

/** Node throws if certain headers are repeated, so repeated ones are joined (RFC 9110, 5.3). */
export function forHttp2(headers: OutgoingHttpHeaders): OutgoingHttpHeaders {
  return Object.fromEntries(
    Object.entries(headers)
      .filter(([name]) => name !== "http2-settings")
      .map(([name, value]) => [
        name,
        Array.isArray(value) && name !== "set-cookie" ? [...new Set(value)].join(", ") : value,
      ]),
  );
}
