/** Who calls, by the site's tokens and certificates, and whether a route lets them in. */
import type { FastifyRequest } from "fastify";
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import type { AccessControl } from "../../access/access-control.ts";
import { ANONYMOUS, limitError, type Principal, requireRole, tagsOf } from "../../access/principal.ts";
import { bearerOf, forwardedError, hasProxyHeader, isLoopback } from "../../api/access.ts";
import type { Identity } from "../../api/identity.ts";
import { commonNameOf } from "../../io/tls/server-options.ts";
import type { PasswordLogin, Passwords } from "./passwords.ts";
import type { RouteSettings } from "./settings.ts";
import { isWebSocket } from "./websocket.ts";

export interface Callers {
  readonly identity: Pick<Identity, "isRequired" | "byToken">;
  readonly access: Pick<AccessControl, "byCertificate">;
  /** Present if `proxy.passwords` is on. */
  readonly passwords?: Passwords | undefined;
}

export interface Caller {
  /** Undefined for who gave no name. */
  readonly user: string | undefined;
  readonly hasSiteToken: boolean;
}

const READS = new Set(["GET", "HEAD", "OPTIONS"]);
/** Also one that has expired, or is sent in a wrong way, is not for a service to see. */
const SITE_TOKEN = /tardi_[0-9a-f]{8}_/;

/** The Host header in lower case, without port and final dot. */
export function hostOf({ headers }: FastifyRequest): string {
  return (headers.host ?? "").toLowerCase().replace(/\.?(?::[0-9]*)?$/, "");
}

export function isRead({ method, raw }: FastifyRequest): boolean {
  return READS.has(method) && !isWebSocket(raw);
}

/** Throws UNAUTHORIZED, FORBIDDEN, RATE_LIMITED, REQUEST_INVALID. */
export function admit(
  { identity, access, passwords }: Callers,
  request: FastifyRequest,
  route: Pick<RouteSettings, "role" | "host" | "path">,
  login: PasswordLogin | undefined,
  onKnown?: (principal: Principal) => void,
): Caller {
  const { authorization = "" } = request.headers;
  const token = bearerOf(authorization);
  const byToken = token === undefined ? undefined : identity.byToken(token, request.ip);
  const commonName = byToken === undefined ? commonNameOf(request.raw.socket) : undefined;
  const known =
    byToken ?? login?.principal ?? (commonName === undefined ? undefined : access.byCertificate(commonName));
  if (known !== undefined) onKnown?.(known);
  const caller = {
    user: known?.kind === "user" ? known.name : undefined,
    hasSiteToken: byToken !== undefined || login !== undefined || SITE_TOKEN.test(authorization),
  };
  const reads = isRead(request);
  const { role = reads ? "viewer" : "operator" } = route;
  if (role === "none") return caller;
  const principal: Principal | undefined = known ?? (identity.isRequired ? undefined : ANONYMOUS);
  if (principal === undefined && token === undefined && passwords !== undefined)
    throw new TardigradeError(
      "UNAUTHORIZED",
      "Log in with the name and password of a user, or send a token.",
    );
  if (principal === undefined)
    throw new TardigradeError(
      "UNAUTHORIZED",
      token === undefined
        ? "This route needs a token from `tardi token add`: send it as `Authorization: Bearer TOKEN`."
        : "The token is not valid, has expired or was revoked.",
    );
  // Old devices speak HTTP/1.0 to this proxy, so only a header counts.
  if (principal === ANONYMOUS && hasProxyHeader(request))
    throw forwardedError("Add a token with `tardi token add`, or give the route `role: none`.");
  // A stranger's page can make a browser call this machine, by the page's own name too (DNS rebinding).
  if (principal === ANONYMOUS && route.host === undefined && !isLoopback(hostOf(request)))
    throw requestError(
      "Without users, the proxy serves only localhost, 127.0.0.1, [::1] and the hosts that its routes name. Use one of those, or add a user.",
    );
  if (byToken === undefined && !reads && isCrossOrigin(request))
    throw new TardigradeError(
      "FORBIDDEN",
      "A request from another website needs a token to change anything.",
    );
  const tags = tagsOf(principal);
  // A service knows nothing of tags, and may show any device.
  if (tags !== undefined) throw limitError(`${request.method} ${route.path}`, tags);
  requireRole(principal, role, `${request.method} ${route.path}`);
  return caller;
}

function isCrossOrigin({ headers: { origin }, host }: FastifyRequest): boolean {
  return origin !== undefined && !(URL.canParse(origin) && new URL(origin).host === host);
}
