/**
 * Authentication and authorization of requests: the hook before each route. A bearer token (the
 * configuration's, or one of `tardi token add`), the page's cookie, or a client certificate; where nobody is
 * known, anybody on this machine.
 */
import type { FastifyInstance, FastifyRequest } from "fastify";
import { TardigradeError } from "../../protocols/error.ts";
import type { AccessControl } from "../access/access-control.ts";
import { type Role, SUSPENDED } from "../access/access-file.ts";
import type { KeyedLimiter } from "../access/keyed-limiter.ts";
import { networkOf } from "../access/network-of.ts";
import { ANONYMOUS, limitError, nameOf, type Principal, requireRole, tagsOf } from "../access/principal.ts";
import type { Clock, Secrets } from "../io/seams.ts";
import { commonNameOf } from "../io/tls/server-options.ts";
import { bearerCheck, bearerOf, OPEN_ROUTES } from "./access.ts";
import { requireSameOrigin } from "./origin.ts";
import { cookiesOf, type SessionStore, Sessions } from "./sessions.ts";

export interface IdentityOptions {
  /** The configuration's token, whose bearer is an admin. */
  readonly token?: string;
  /** Somebody beyond this machine can ask, so that nobody may be anonymous. */
  readonly isBeyond: boolean;
  readonly publicUrl?: string;
  readonly corsOrigins?: readonly string[];
  /** Calls with each later one; log-ins end with the token that they began with. */
  readonly onTokenRenewed?: (listener: (token: string) => void) => void;
  readonly access: AccessControl;
  readonly secrets: Secrets;
  readonly clock: Clock;
  /** Requests, by who asks and from where. */
  readonly requests: KeyedLimiter;
  readonly beforeRequest?: (request: FastifyRequest) => Promise<void>;
  readonly isFleet?: boolean;
  readonly sessionStore?: SessionStore;
}

/** What a route may say of itself in `config`. */
declare module "fastify" {
  interface FastifyContextConfig {
    /** Least role, by default viewer for GET and operator for others; `none` needs no log-in. */
    readonly role?: Role | "none";
    /** The route keeps to the caller's tags. Any other is refused to a log-in that is limited to tags. */
    readonly keepsLimit?: boolean;
  }
}

/** Principal of a request, and the page's log-in that it came by. */
interface Caller {
  readonly principal: Principal;
  readonly session?: string;
}

export class Identity {
  readonly sessions: Sessions;
  readonly #options: IdentityOptions;
  /** Principal of the configuration's token. */
  #admin: { readonly isToken: (given: string) => boolean; readonly principal: Principal } | undefined;
  readonly #callers = new WeakMap<FastifyRequest, Caller>();

  constructor(options: IdentityOptions) {
    this.#options = options;
    const admit = (token: string): void => {
      this.#admin = { isToken: bearerCheck(token), principal: { ...CONFIG_ADMIN } };
    };
    if (options.token !== undefined) admit(options.token);
    options.onTokenRenewed?.(admit);
    this.sessions = new Sessions({ ...options, isInForce: (principal) => this.#isInForce(principal) });
    if (this.#admin !== undefined) options.access.require("http");
  }

  /** Whether anybody has to say who they are. */
  get isRequired(): boolean {
    const { access, isBeyond } = this.#options;
    return access.asks("http") || this.#admin !== undefined || isBeyond;
  }

  /** Undefined before `check`, and on open routes. */
  of(request: FastifyRequest): Principal | undefined {
    return this.#callers.get(request)?.principal;
  }

  nameOf(request: FastifyRequest): string {
    const principal = this.of(request);
    return principal === undefined ? "anonymous" : nameOf(principal);
  }

  tagsOf(request: FastifyRequest): readonly string[] | undefined {
    return tagsOf(this.of(request));
  }

  addTo(app: FastifyInstance): void {
    if (this.#options.beforeRequest) app.addHook("onRequest", this.#options.beforeRequest);
    if (this.#options.sessionStore !== undefined)
      app.addHook("onRequest", (request) => this.#refresh(request));
    app.addHook("onRequest", async (request) => this.#check(request));
    // With the body read, so that the audit has what somebody tried who may not.
    app.addHook("preValidation", async (request) => this.#authorize(request));
  }

  /** It has just logged in. */
  admit(request: FastifyRequest, principal: Principal): void {
    this.#callers.set(request, { principal });
  }

  /** Whether it may go on with what it began: asked again and again for streams, which outlive the check. */
  isStill(request: FastifyRequest): boolean {
    const caller = this.#callers.get(request);
    if (caller === undefined) return false;
    return caller.session === undefined
      ? this.#isInForce(caller.principal)
      : this.sessions.of(caller.session) !== undefined;
  }

  #isInForce(principal: Principal): boolean {
    if (principal === this.#admin?.principal) return true;
    return principal === ANONYMOUS ? !this.isRequired : this.#options.access.isStill(principal);
  }

  /** Looking a cookie up is work for the store, so it has a rate limit of its own. */
  async #refresh({ headers, ip, routeOptions }: FastifyRequest): Promise<void> {
    // The page itself must load while the sessions cannot be read, so that it can say what is wrong.
    if (routeOptions.config?.role === "none" && routeOptions.url !== "/api/session") return;
    for (const secret of cookiesOf(headers.cookie)) {
      this.#limit(`${networkOf(ip)} cookie of ${this.sessions.of(secret)?.credential ?? "nobody"}`);
      await this.sessions.refresh(secret);
    }
  }

  #limit(key: string): void {
    if (!this.#options.requests.take(key))
      throw new TardigradeError("RATE_LIMITED", "Too many requests; try again in a second.");
  }

  #check(request: FastifyRequest): void {
    if (OPEN_ROUTES.has(request.routeOptions.url ?? "")) return;
    const caller = this.#identify(request);
    const { publicUrl, corsOrigins = [] } = this.#options;
    const { authorization, origin = "" } = request.headers;
    // A browser also acts for a foreign page where no log-in is needed, or where it has a client certificate.
    const isByToken = caller?.principal !== ANONYMOUS && bearerOf(authorization) !== undefined;
    if (caller !== undefined && !isByToken && !corsOrigins.includes(origin))
      requireSameOrigin(request, publicUrl);
    if (caller !== undefined) this.#callers.set(request, caller);
    const principal = caller?.principal;
    this.#limit(`${networkOf(request.ip)} ${principal === undefined ? "" : nameOf(principal)}`);
    if (principal === undefined && neededBy(request) !== "none") throw this.#unauthorized(request);
  }

  #authorize(request: FastifyRequest): void {
    const principal = this.of(request);
    const needed = neededBy(request);
    if (principal === undefined || needed === "none") return;
    const { url, config } = request.routeOptions;
    const tags = tagsOf(principal);
    if (tags !== undefined && url !== undefined && !config.keepsLimit)
      throw limitError(`${request.method} ${url}`, tags);
    requireRole(
      principal,
      needed,
      `${request.method} ${request.routeOptions.url ?? "this"}`,
      this.#options.isFleet ? "with `tardi fleet user role`, or in fleet.yaml" : undefined,
    );
  }

  #identify(request: FastifyRequest): Caller | undefined {
    if (!this.isRequired) return { principal: ANONYMOUS };
    const { authorization, cookie } = request.headers;
    const token = bearerOf(authorization);
    // Another scheme is the business of a proxy that asks for a password of its own and passes it on.
    if (token !== undefined) return asCaller(this.byToken(token, request.ip));
    // A fleet server may require certificates, but they do not replace its log-in.
    const commonName = this.#options.isFleet ? undefined : commonNameOf(request.raw.socket);
    const certified = commonName === undefined ? undefined : this.#options.access.byCertificate(commonName);
    if (certified?.kind === "user") return { principal: certified };
    const secret = cookiesOf(cookie).find((value) => this.sessions.of(value) !== undefined);
    const principal = secret === undefined ? undefined : this.sessions.of(secret);
    if (secret === undefined || principal === undefined) return undefined;
    requireSameOrigin(request, this.#options.publicUrl);
    return { principal, session: secret };
  }

  /** Principal of a token: the configuration's, or one of `tardi token add`. */
  byToken(token: string, address: string): Principal | undefined {
    const admin = this.#admin;
    return admin?.isToken(token) ? admin.principal : this.#options.access.byToken(token, { address });
  }

  #unauthorized({ headers }: FastifyRequest): TardigradeError {
    const given = bearerOf(headers.authorization) !== undefined || cookiesOf(headers.cookie).length > 0;
    if (given && this.#options.access.hasSuspended)
      return new TardigradeError("UNAUTHORIZED", `The token or log-in is not valid. ${SUSPENDED}`);
    const nobody = !this.#options.access.hasSomebody("http") && this.#admin === undefined;
    const open = this.#options.isBeyond
      ? ""
      : ", or turn off authentication on that machine with `tardi access open`";
    const how = this.#options.isFleet
      ? "with `tardi fleet user add`, or after a restore run `tardi fleet user resume`"
      : `on the gateway's machine with \`tardi user add\`${open}`;
    return new TardigradeError(
      "UNAUTHORIZED",
      nobody
        ? `Nobody can log in here: add a user ${how}.`
        : given
          ? "The token or log-in is not valid, has expired or was revoked."
          : "This route needs a token: send it as `Authorization: Bearer TOKEN`, or log in to the dashboard.",
    );
  }
}

const CONFIG_ADMIN: Principal = {
  kind: "user",
  name: "http.token",
  role: "admin",
  credential: "configuration",
};

function neededBy({ method, routeOptions }: FastifyRequest): Role | "none" {
  return routeOptions.config?.role ?? (method === "GET" ? "viewer" : "operator");
}

function asCaller(principal: Principal | undefined): Caller | undefined {
  return principal === undefined ? undefined : { principal };
}
