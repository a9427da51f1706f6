/** A caller's request through all its attempts, and whether it may have another. */
import type { IncomingMessage } from "node:http";
import { Http2ServerResponse } from "node:http2";
import type { Socket } from "node:net";
import type { Writable } from "node:stream";
import type { Headers } from "./headers.ts";
import { forHttp2 } from "./http2.ts";
import type { ResponseHead } from "./response-parser.ts";
import type { RequestTrace } from "./tracing.ts";

/** RFC 9110, 9.2.2. */
const IDEMPOTENT = new Set(["GET", "HEAD", "OPTIONS", "PUT", "DELETE"]);

/** HTTP/2 has no flow control for 1xx responses, so further ones are dropped. */
const INTERIM_MAX = 16;

/** Where an answer goes: what is needed of Node's ServerResponse. */
export interface Answer extends Writable {
  readonly headersSent: boolean;
  /** The caller's connection, once earlier responses on it are complete. */
  readonly socket?: Socket | null;
  readonly req?: IncomingMessage;
  writeHead(status: number, reason: string, headers: Headers): unknown;
  flushHeaders(): void;
}

export interface Exchange {
  readonly method: string;
  readonly path: string;
  /** What was stripped from the path. */
  readonly prefix: string;
  readonly headers: Headers;
  /** How the caller wrote the names of the headers. */
  readonly spellings?: ReadonlyMap<string, string> | undefined;
  /** Whether the service gets the caller's Host in place of its own. */
  readonly keepsHost?: boolean | undefined;
  /** A stream can be sent once. */
  readonly body: Buffer | IncomingMessage | null;
  /** A mirror's answer goes nowhere. */
  readonly response: Answer | undefined;
  /** The caller's, where it asks for a WebSocket. */
  readonly socket: Socket | undefined;
  readonly trace: RequestTrace | undefined;
  /** A service may have acted on it. */
  isSent: boolean;
  /** A service has responded in a way that rules out another attempt. */
  isFinal: boolean;
  isGone: boolean;
  /** Ends what is waited for when the caller goes away. */
  onGone: (() => void) | undefined;
}

export function exchangeOf(
  response: Answer,
  request: Omit<Exchange, "response" | "isSent" | "isFinal" | "isGone" | "onGone">,
): Exchange {
  const { method, path, prefix, headers, spellings, keepsHost, body, socket, trace } = request;
  const exchange: Exchange = {
    method,
    path,
    prefix,
    headers,
    spellings,
    keepsHost,
    body,
    response,
    socket,
    trace,
    isSent: false,
    isFinal: false,
    isGone: response.destroyed,
    onGone: undefined,
  };
  response.once("close", () => {
    exchange.isGone = true;
    exchange.onGone?.();
  });
  return exchange;
}

/**
 * Passes a 1xx response on (RFC 9110, 15.2), but not to an HTTP/1.0 caller, who does not know them. A 100 is
 * not passed on, because the proxy answers `Expect` itself.
 */
export function sendInterim({ response }: Exchange, { status, reason, headers }: ResponseHead): void {
  if (response instanceof Http2ServerResponse) {
    const { stream } = response;
    if (
      status !== 100 &&
      !stream.destroyed &&
      !stream.closed &&
      (stream.sentInfoHeaders?.length ?? 0) < INTERIM_MAX
    )
      stream.additionalHeaders({ ...forHttp2(headers), ":status": status });
    return;
  }
  const socket = response?.socket;
  if (status === 100 || !socket?.writable || socket.writableNeedDrain || response?.req?.httpVersion !== "1.1")
    return;
  const lines = Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((value) => `${name}: ${value}\r\n`),
  );
  socket.write(`HTTP/1.1 ${status} ${reason}\r\n${lines.join("")}\r\n`, "latin1");
}

/** Whether its body can be sent again. */
export function isHeld({ body }: Exchange): boolean {
  return body === null || Buffer.isBuffer(body);
}

/** Whether it may go to a service once more. */
export function isRepeatable(exchange: Exchange): boolean {
  if (exchange.isGone || exchange.isFinal || exchange.response?.headersSent) return false;
  return !exchange.isSent || isIdempotent(exchange);
}

/** Whether it may reach a service twice. */
export function isIdempotent(exchange: Exchange): boolean {
  return IDEMPOTENT.has(exchange.method) && isHeld(exchange);
}
