/** Which headers cross the proxy, in each direction (RFC 9110, 7.6.1). */
import type { IncomingHttpHeaders } from "node:http";
import { COOKIE } from "../../api/sessions.ts";
import { type Mapping, rewriteCookie, rewriteRefresh, rewriteUrl } from "./rewrite.ts";

export type Headers = Record<string, string | string[]>;

/** Names the service that a request to another node is for. */
export const SERVICE_HEADER = "x-tardi-service";
/** Set by a node whose answer says that the service never got the request. */
export const UNSENT_HEADER = "x-tardi-unsent";
/** Set by a node whose response says that the request must not be repeated. */
export const FINAL_HEADER = "x-tardi-final";
/**
 * Tells another node that the route keeps the caller's Host. Every version drops it from a caller's headers.
 */
export const KEEP_HOST_HEADER = "x-forwarded-keep-host";

const HOP_BY_HOP = new Set([
  ...["connection", "keep-alive", "proxy-connection", "proxy-authenticate", "proxy-authorization"],
  ...["te", "trailer", "transfer-encoding", "upgrade"],
]);
/** `proxy` becomes HTTP_PROXY in a CGI program. */
const ENDS_HERE = new Set([...HOP_BY_HOP, "host", "expect", "proxy", SERVICE_HEADER, KEEP_HOST_HEADER]);
const NOT_FOR_CALLERS = new Set([...HOP_BY_HOP, UNSENT_HEADER, FINAL_HEADER]);
/** What only a proxy may say, and the pseudo-headers of HTTP/2. CGI reads an underscore as a dash. */
const CLAIMS = /^(?::|forwarded$|x[-_]forwarded[-_]|x[-_]real[-_]ip$)/;

export interface Forwarded {
  readonly address: string;
  readonly host: string;
  readonly protocol: string;
  readonly prefix: string;
  readonly user: string | undefined;
  /** Authorization holds a secret of the site. */
  readonly hasSiteToken: boolean;
}

/** Without `from`, another node of the site has done this already, and its claims stand. */
export function requestHeaders(given: IncomingHttpHeaders, from?: Forwarded): Headers {
  const headers = without(given, ENDS_HERE, from === undefined ? undefined : CLAIMS);
  if (from === undefined) return headers;
  if (from.hasSiteToken) delete headers.authorization;
  // Browsers send the page's log-in to every port of a host.
  if (headers.cookie?.includes(COOKIE)) {
    const others = String(headers.cookie)
      .split(/; */)
      .filter((cookie) => !isSession(cookie));
    if (others.length > 0) headers.cookie = others.join("; ");
    else delete headers.cookie;
  }
  headers["x-forwarded-for"] = from.address;
  headers["x-forwarded-host"] = from.host;
  headers["x-forwarded-proto"] = from.protocol;
  if (from.prefix !== "") headers["x-forwarded-prefix"] = from.prefix;
  if (from.user !== undefined) headers["x-forwarded-user"] = encodeURIComponent(from.user);
  return headers;
}

/** Returns the headers for the caller, with redirects and cookies that lead through the proxy. */
export function responseHeaders(given: Headers, mapping: Mapping): Headers {
  const headers = without(given, NOT_FOR_CALLERS);
  // Node reads a file's name as UTF-8, and refuses it, when it has seen the length before.
  const length = headers["content-length"];
  if (length !== undefined && headers["content-disposition"] !== undefined) {
    delete headers["content-length"];
    headers["content-length"] = length;
  }
  const { location, refresh, "set-cookie": cookies } = headers;
  if (typeof location === "string") headers.location = rewriteUrl(location, mapping);
  if (typeof refresh === "string") headers.refresh = rewriteRefresh(refresh, mapping);
  if (cookies !== undefined)
    headers["set-cookie"] = [cookies]
      .flat()
      .flatMap((one) => (isSession(one) ? [] : rewriteCookie(one, mapping)));
  return headers;
}

function isSession(cookie: string): boolean {
  return cookie.split("=", 1)[0]?.trim() === COOKIE;
}

function without(
  given: IncomingHttpHeaders | Headers,
  names: ReadonlySet<string>,
  pattern?: RegExp,
): Headers {
  const { connection = "keep-alive" } = given;
  const named =
    connection === "keep-alive"
      ? []
      : String(connection)
          .toLowerCase()
          .split(",")
          .map((name) => name.trim());
  const kept: Headers = {};
  for (const name of Object.keys(given)) {
    const value = given[name];
    if (value === undefined || names.has(name) || named.includes(name) || pattern?.test(name)) continue;
    kept[name] = value;
  }
  return kept;
}
