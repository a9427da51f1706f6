/** Log-in, log-out and who one is. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { type Static, Type } from "typebox";
import { requestError, TardigradeError } from "../../protocols/error.ts";
import type { AccessControl } from "../access/access-control.ts";
import { SUSPENDED } from "../access/access-file.ts";
import { nameOf, type Principal, roleOf } from "../access/principal.ts";
import { NoFields } from "../model/operations/schema-parts.ts";
import type { Identity } from "./identity.ts";
import { cookieScope } from "./origin.ts";
import { doc } from "./route-docs.ts";
import { Session } from "./schemas.ts";
import { cookiesOf, SESSION_MS, setCookie } from "./sessions.ts";

const closed = { additionalProperties: false } as const;
const Text = (maxLength: number) => Type.String({ minLength: 1, maxLength });
/** Either a token, or a user with a password. */
const Login = Type.Object(
  { token: Type.Optional(Text(1024)), user: Type.Optional(Text(64)), password: Type.Optional(Text(512)) },
  closed,
);
export interface SessionRouteOptions {
  readonly identity: Identity;
  readonly access: AccessControl;
  readonly publicUrl?: string;
}

type LoginBody = Static<typeof Login>;

export function addSessionRoutes(app: FastifyInstance, options: SessionRouteOptions): void {
  const { identity, access, publicUrl } = options;
  const { sessions } = identity;
  const viewOf = (principal: Principal): Session => ({
    name: nameOf(principal),
    role: roleOf(principal) ?? "viewer",
    authentication: identity.isRequired,
    ...(principal.kind === "user" && principal.tags && { tags: [...principal.tags] }),
  });
  const identify = async (body: LoginBody, address: string): Promise<Principal | undefined> => {
    const { token, user, password } = body;
    if (token !== undefined && user === undefined && password === undefined)
      return identity.byToken(token, address);
    if (token === undefined && user !== undefined && password !== undefined)
      return access.byPassword(user, password, { address });
    throw requestError("Send either a token, or a user and a password.");
  };
  app.get(
    "/api/session",
    {
      config: { keepsLimit: true },
      schema: { ...doc("getSession", "Returns who is logged in", Session), querystring: NoFields },
    },
    (request) => viewOf(identity.of(request) as Principal),
  );
  app.post<{ Body: LoginBody }>(
    "/api/session",
    {
      config: { role: "none" },
      schema: { ...doc("logIn", "Logs in and sets the dashboard's session cookie", Session), body: Login },
    },
    async (request, reply) => {
      const principal = await identify(request.body, request.ip);
      if (principal === undefined && access.hasSuspended)
        throw new TardigradeError("UNAUTHORIZED", `This log-in is not valid. ${SUSPENDED}`);
      if (principal === undefined) throw wrongLogin();
      identity.admit(request, principal);
      reply.header(
        "set-cookie",
        setCookie(await sessions.begin(principal), {
          ...cookieScope(request, publicUrl),
          maxAgeS: SESSION_MS / 1000,
        }),
      );
      return viewOf(principal);
    },
  );
  app.delete(
    "/api/session",
    { config: { role: "none" }, schema: doc("logOut", "Logs out of the dashboard", Type.Object({})) },
    async (request: FastifyRequest, reply: FastifyReply) => {
      for (const secret of cookiesOf(request.headers.cookie)) await sessions.end(secret);
      reply.header("set-cookie", setCookie("", { ...cookieScope(request, publicUrl), maxAgeS: 0 }));
      return {};
    },
  );
}

/** The same whether the name or the password is wrong. */
function wrongLogin(): TardigradeError {
  return new TardigradeError("UNAUTHORIZED", "The user name, password or token is wrong or has expired.");
}
