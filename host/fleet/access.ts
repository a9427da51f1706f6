/**
 * Who may see and do what at the fleet server. Users come from the configuration, so no instance has
 * sessions.
 */
import { createHmac } from "node:crypto";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { Type } from "typebox";
import { TardigradeError } from "../../protocols/error.ts";
import { bearerCheck, bearerOf, checkHost } from "../api/access.ts";
import { cookieScope, requireSameOrigin } from "../api/origin.ts";
import { cookiesOf, SESSION_MS, setCookie } from "../api/sessions.ts";
import type { Clock } from "../io/seams.ts";
import type { FleetUser } from "./config.ts";
import type { Sites } from "./queries.ts";

/** Below this path, the server looks like the gateway of that site. */
export const SITE_PATH = /^\/sites\/([a-z0-9-]{1,31})(?=\/)/;
const ANYBODY: FleetUser = { name: "anonymous", role: "operator" };
const Text = Type.Optional(Type.String({ maxLength: 1024 }));

export function siteOf({ originalUrl }: FastifyRequest): string | undefined {
  return SITE_PATH.exec(originalUrl)?.[1];
}

export class FleetAccess {
  readonly #users: readonly FleetUser[];
  readonly #clock: Clock;
  readonly #callers = new WeakMap<FastifyRequest, FleetUser>();

  constructor(users: readonly FleetUser[], clock: Clock) {
    this.#users = users;
    this.#clock = clock;
  }

  nameOf(request: FastifyRequest): string {
    return this.#callers.get(request)?.name ?? "somebody";
  }

  /** Returns the sites that the request is about: the one in its path, or all that the user has. */
  sitesOf(request: FastifyRequest): Sites {
    const [user, site] = [this.#callers.get(request), siteOf(request)];
    if (user === undefined) return [];
    return site === undefined ? (user.sites ?? null) : [site];
  }

  addTo(app: FastifyInstance): void {
    const open = { config: { role: "none" } } as const;
    const viewOf = ({ name, role }: FleetUser = ANYBODY): object => ({
      name,
      role,
      authentication: this.#users.length > 0,
    });
    const cookie = (request: FastifyRequest, value: string, maxAgeS: number): string =>
      setCookie(value, { ...cookieScope(request, undefined), maxAgeS });
    app.addHook("onRequest", async (request) => this.#check(request));
    app.get("/api/session", (request) => viewOf(this.#callers.get(request)));
    app.post<{ Body: { token?: string; password?: string } }>(
      "/api/session",
      { ...open, schema: { body: Type.Object({ token: Text, password: Text }) } },
      (request, reply) => {
        const user = this.#byToken(request.body.token ?? request.body.password ?? "");
        if (user === undefined) throw new TardigradeError("UNAUTHORIZED", "The token is wrong.");
        const value = signed(user, Math.round(this.#clock.wallMs() + SESSION_MS));
        return reply.header("set-cookie", cookie(request, value, SESSION_MS / 1000)).send(viewOf(user));
      },
    );
    app.delete("/api/session", open, (request, reply) =>
      reply.header("set-cookie", cookie(request, "", 0)).send({}),
    );
  }

  #check(request: FastifyRequest): void {
    const needed = request.routeOptions.config?.role ?? (request.method === "GET" ? "viewer" : "operator");
    if (needed === "none") return;
    const [user, site] = [this.#identify(request), siteOf(request)];
    if (user === undefined)
      throw new TardigradeError(
        "UNAUTHORIZED",
        "Send a user's token as `Authorization: Bearer TOKEN`, or log in to the dashboard.",
      );
    this.#callers.set(request, user);
    if (needed !== "viewer" && user.role === "viewer")
      throw new TardigradeError("FORBIDDEN", `This needs the role operator, and ${user.name} is a viewer.`);
    if (site !== undefined && user.sites?.includes(site) === false)
      throw new TardigradeError("FORBIDDEN", `${user.name} has no access to the site ${site}.`);
  }

  #identify(request: FastifyRequest): FleetUser | undefined {
    const { authorization, cookie, host } = request.headers;
    const token = bearerOf(authorization);
    if (token !== undefined && this.#users.length > 0) return this.#byToken(token);
    requireSameOrigin(request, undefined);
    if (this.#users.length === 0) {
      checkHost(host);
      return ANYBODY;
    }
    const [value = ""] = cookiesOf(cookie);
    const [untilMs, isValue] = [Number.parseInt(value, 10), bearerCheck(value)];
    return untilMs > this.#clock.wallMs()
      ? this.#users.find((user) => isValue(signed(user, untilMs)))
      : undefined;
  }

  #byToken(given: string): FleetUser | undefined {
    const isGiven = bearerCheck(given);
    return this.#users.find(({ token }) => token !== undefined && isGiven(token));
  }
}

/** Every instance can check this cookie. It does not reveal the token, and ends when the token changes. */
function signed({ token = "" }: FleetUser, untilMs: number): string {
  return `${untilMs}-${createHmac("sha256", token).update(`session ${untilMs}`).digest("base64url").slice(0, 29)}`;
}
