/**
 * Makes a service's redirects and cookies fit the address that the caller uses. A service that honours
 * X-Forwarded-Prefix has added the route's prefix itself, and the prefix is then not added a second time.
 */

export interface Mapping {
  /** The instance's own origin, such as http://10.0.0.9:8080. */
  readonly origin: string;
  /** What the route stripped from the path. */
  readonly prefix: string;
  /** The path that the service was sent. */
  readonly path: string;
  /** The caller's Host, if the service was sent that in place of its own. */
  readonly keptHost: string | undefined;
}

const ABSOLUTE = /^((?:https?:)?\/\/[^/?#\\]+)(.*)/is;
const LOCAL_PATH = /^\/(?![/\\])/;
const REFRESH = /^(\s*[\d.]+\s*[;,]\s*url\s*=\s*['"]?)([^'"]*)/i;

export function rewriteRefresh(refresh: string, mapping: Mapping): string {
  return refresh.replace(REFRESH, (_, start: string, url: string) => start + rewriteUrl(url, mapping));
}

/** A URL of another server, or a relative one, is returned as it is. */
export function rewriteUrl(url: string, mapping: Mapping): string {
  const [, start, rest = url] = ABSOLUTE.exec(url) ?? [];
  const path = start === undefined || rest.startsWith("/") ? rest : `/${rest}`;
  if (!LOCAL_PATH.test(path)) return url;
  if (start === undefined) return publicPath(path, mapping);
  const target = URL.parse(start, mapping.origin);
  if (target?.origin === mapping.origin) return publicPath(path, mapping);
  const isCallers = mapping.keptHost !== undefined && target?.host === mapping.keptHost.toLowerCase();
  return isCallers ? start + publicPath(path, mapping) : url;
}

function publicPath(path: string, { prefix, path: asked }: Mapping): string {
  // A request for /app/app/x shows that the service has a folder with the prefix's name.
  const expected = isBelow(asked, prefix) ? prefix + prefix : prefix;
  return isBelow(path, expected) ? path : prefix + path;
}

/** Puts the prefix before the cookie's Path, and removes a Domain that names the instance. */
export function rewriteCookie(cookie: string, mapping: Mapping): string {
  const [pair = "", ...attributes] = cookie.split(";");
  // Browsers refuse such a cookie with any path but /.
  const isHostWide = /^\s*__Host-/i.test(pair);
  const rewritten = attributes.flatMap((attribute) => {
    const [, start = "", name = "", value = ""] = /^(\s*(path|domain)\s*=\s*)(.*)/i.exec(attribute) ?? [];
    if (name.toLowerCase() === "domain")
      return value.trim().replace(/^\./, "").toLowerCase() === new URL(mapping.origin).hostname
        ? []
        : [attribute];
    if (!value.startsWith("/") || isHostWide || mapping.prefix === "") return [attribute];
    // Without a final slash, the cookie is also sent to the prefix itself.
    return [start + (value.trim() === "/" ? mapping.prefix : publicPath(value.trim(), mapping))];
  });
  return [pair, ...rewritten].join(";");
}

/** Routes match regardless of case, and so does this. */
function isBelow(path: string, prefix: string): boolean {
  return path.toLowerCase().startsWith(prefix.toLowerCase()) && /^[/?#]?$/.test(path.charAt(prefix.length));
}
