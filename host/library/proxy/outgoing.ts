/** Writes the head of the request that an instance receives. */
import { isIP } from "node:net";
import type { Exchange } from "./exchange.ts";
import { KEEP_HOST_HEADER, SERVICE_HEADER } from "./headers.ts";
import type { Instance } from "./instance.ts";

/** Some servers refuse these without a Content-Length, even if there is no body. */
const EXPECTS_BODY = new Set(["POST", "PUT", "PATCH"]);

/**
 * Returns the caller's Host, if the service is to get that. Many services accept a page's WebSocket only if
 * its Origin and Host agree. Such a handshake keeps its Host, unless the instance's URL has a name that may
 * select a virtual host.
 */
export function keptHostOf({ headers, keepsHost, socket }: Exchange, instance: Instance): string | undefined {
  const host = headers["x-forwarded-host"];
  if (typeof host !== "string" || host === "") return undefined;
  if (keepsHost) return host;
  if (socket === undefined || URL.parse(String(headers.origin))?.host !== host) return undefined;
  const { hostname } = new URL(instance.url);
  return hostname === "localhost" || hostname.startsWith("[") || isIP(hostname) !== 0 ? host : undefined;
}

export function isChunked({ body, headers }: Exchange): boolean {
  return body !== null && !Buffer.isBuffer(body) && headers["content-length"] === undefined;
}

export function requestHead(
  exchange: Exchange,
  instance: Instance,
  { service, traceparent }: { readonly service: string; readonly traceparent: string | undefined },
): string {
  const { method, path, headers, body, spellings } = exchange;
  const isNode = instance.fingerprint !== undefined;
  const host = isNode ? instance.host : (keptHostOf(exchange, instance) ?? instance.host);
  let head = `${method} ${path} HTTP/1.1\r\nHost: ${host}\r\n`;
  head +=
    exchange.socket === undefined
      ? "Connection: keep-alive\r\n"
      : "Connection: Upgrade\r\nUpgrade: websocket\r\n";
  const length = Buffer.isBuffer(body) ? body.length : headers["content-length"];
  if (isChunked(exchange)) head += "Transfer-Encoding: chunked\r\n";
  else if (length !== undefined || EXPECTS_BODY.has(method)) head += `Content-Length: ${length ?? 0}\r\n`;
  for (const [name, values] of Object.entries(
    traceparent === undefined ? headers : { ...headers, traceparent },
  )) {
    if (name === "content-length") continue;
    const spelling = spellings?.get(name) ?? name;
    if (typeof values === "string") head += `${spelling}: ${values}\r\n`;
    else for (const value of values) head += `${spelling}: ${value}\r\n`;
  }
  if (isNode) head += `${SERVICE_HEADER}: ${service}\r\n`;
  if (isNode && exchange.keepsHost) head += `${KEEP_HOST_HEADER}: 1\r\n`;
  return `${head}\r\n`;
}

/**
 * Maps header names in lower case to how the caller wrote them, because some old devices compare the case.
 */
export function spellingsOf(rawHeaders: readonly string[]): ReadonlyMap<string, string> {
  const spellings = new Map<string, string>();
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] ?? "";
    spellings.set(name.toLowerCase(), name);
  }
  return spellings;
}
