/** A port that hands each request on unread, and ends without failing one. */
import type { Server as HttpServer, ServerResponse } from "node:http";
import { Http2ServerRequest } from "node:http2";
import type { ServerOptions } from "node:https";
import { type AddressInfo, Server, type Socket } from "node:net";
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";
import { listenError } from "../../io/network.ts";
import type { Clock } from "../../io/seams.ts";
import { ALPN, acceptHttp2 } from "./http2.ts";
import { closeTunnel, handshakeResponse, UpgradedForWebSockets } from "./websocket.ts";

/** Beyond it new ones are closed at once. */
export const CONNECTIONS_MAX = 10_000;
/** For a request with its body. */
const REQUEST_MS = 300_000;
/** At the end, a connection without a request gets so long to send one more, and be told to go. */
const LINGER_MS = 1_000;
/** At the end, what is still under way is cut after so long. */
export const DRAIN_MS = 30_000;
const PARSING = { IncomingMessage: UpgradedForWebSockets };

export interface ListenerOptions {
  readonly host: string;
  readonly port: number;
  readonly reusePort: boolean;
  readonly trustedProxies: readonly string[];
  readonly https?: ServerOptions;
  /** Needs `https`. */
  readonly http2?: boolean;
  readonly clock: Clock;
  readonly onRequest: (request: FastifyRequest, response: ServerResponse) => void;
}

export interface Listener {
  readonly port: number;
  readonly server: HttpServer;
  close(): Promise<void>;
}

export async function listen(options: ListenerOptions): Promise<Listener> {
  const { host, port, reusePort, trustedProxies, https, http2, clock, onRequest } = options;
  let isClosing = false;
  const latest = new Map<Socket, ServerResponse>();
  const take = (request: FastifyRequest, reply: FastifyReply): void => {
    reply.hijack();
    if (request.raw instanceof Http2ServerRequest) return onRequest(request, reply.raw);
    const { socket } = request.raw;
    if (!latest.has(socket)) socket.once("close", () => latest.delete(socket));
    latest.set(socket, reply.raw);
    if (isClosing) reply.raw.shouldKeepAlive = false;
    onRequest(request, reply.raw);
  };
  const app = Fastify({
    ...(https === undefined ? { http: PARSING } : { https: { ...https, ...PARSING, ...(http2 && ALPN) } }),
    trustProxy: trustedProxies.length > 0 && [...trustedProxies],
    requestTimeout: REQUEST_MS,
    // An escape that is no UTF-8 may be an old device's Latin-1.
    frameworkErrors: (_error, request, reply) => take(request, reply),
  }) as unknown as FastifyInstance;
  app.addHook("onRequest", (request, reply, _done) => take(request, reply));
  const { server } = app;
  server.maxConnections = CONNECTIONS_MAX;
  server.on("upgrade", (request, _socket, head) => {
    const response = handshakeResponse(request, head);
    if (response !== undefined) app.routing(request, response);
  });
  const door = http2 ? acceptHttp2(server, clock, app.routing) : undefined;
  await app.ready();
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) => reject(listenError({ host, port }, error)));
    server.listen({ host, port, reusePort, backlog: 4096 }, resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    server,
    close: async () => {
      isClosing = true;
      door?.drain();
      for (const response of latest.values()) if (!response.headersSent) response.shouldKeepAlive = false;
      // HTTP's own close() cuts idle connections at once, under requests that are on their way.
      const closed = new Promise((resolve) => Server.prototype.close.call(server, resolve));
      for (const socket of latest.keys()) closeTunnel(socket);
      const sweep = (): void => {
        server.closeIdleConnections();
        // A handshake may have been under way.
        for (const socket of latest.keys()) closeTunnel(socket);
        stopSweep = clock.alarm(LINGER_MS, sweep);
      };
      let stopSweep = clock.alarm(LINGER_MS, sweep);
      const stopCut = clock.alarm(DRAIN_MS, () => {
        server.closeAllConnections();
        door?.cut();
        // HTTP has forgotten those of WebSockets.
        for (const socket of latest.keys()) socket.destroy();
      });
      await closed;
      stopSweep();
      stopCut();
      server.close(() => undefined);
    },
  };
}
