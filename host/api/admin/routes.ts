/**
 * The routes behind the dashboard's setup. They are not operations, because an operation is also offered over
 * MQTT, where secrets and backups must not travel.
 */

import type { FastifyInstance, FastifyRequest } from "fastify";
import type { Static, TObject, TSchema } from "typebox";
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { ANONYMOUS, type Principal } from "../../access/principal.ts";
import { fields, NoFields, Nothing } from "../../model/operations/schema-parts.ts";
import type { Identity } from "../identity.ts";
import { doc, failures } from "../route-docs.ts";
import * as schemas from "./schemas.ts";

interface Call<Service, Body> {
  readonly admin: Service;
  readonly body: Body;
  /** The part `:id` of the path. */
  readonly id: string;
  readonly who: string;
  readonly caller: Principal;
  /** Throws if this credential would turn authentication on without leaving anybody an admin. */
  requireAdminFirst(role: string): void;
}

interface Row<Service, Body extends TObject = TObject> {
  readonly at: `${"GET" | "POST" | "PATCH" | "DELETE"} /${string}`;
  readonly id: string;
  readonly summary: string;
  readonly body?: Body;
  /** The default is `Changed`. */
  readonly response?: TSchema;
  handle(call: Call<Service, Static<Body>>): unknown;
}

const rowFor =
  <Service>() =>
  <Body extends TObject>(one: Row<Service, Body>) =>
    one as object as Row<Service>;
const accountRow = rowFor<schemas.AccountService>();
const row = rowFor<schemas.AdminService>();
const config = { role: "admin" } as const;

const ACCOUNT_ROWS = [
  accountRow({
    at: "GET /api/access",
    id: "getAccess",
    summary: "Lists users, tokens and device passwords, without their secrets",
    response: schemas.Access,
    handle: ({ admin }) => admin.access(),
  }),
  accountRow({
    at: "POST /api/users",
    id: "addUser",
    summary: "Adds a user, and turns authentication on",
    body: schemas.NewUser,
    handle: ({ admin, body, caller, requireAdminFirst }) => {
      requireAdminFirst(body.role);
      return admin.addUser(body, caller);
    },
  }),
  accountRow({
    at: "PATCH /api/users/:id",
    id: "changeUser",
    summary: "Changes a user's role, limit or password",
    body: schemas.UserChange,
    handle: ({ admin, id, body, caller }) => admin.changeUser(id, body, caller),
  }),
  accountRow({
    at: "DELETE /api/users/:id",
    id: "revokeUser",
    summary: "Revokes a user",
    handle: ({ admin, id }) => admin.revoke("user", id),
  }),
  accountRow({
    at: "POST /api/tokens",
    id: "addToken",
    summary: "Creates an API token",
    body: schemas.NewToken,
    handle: ({ admin, body, caller, requireAdminFirst }) => {
      requireAdminFirst(body.role);
      return admin.addToken(body, caller);
    },
  }),
  accountRow({
    at: "DELETE /api/tokens/:id",
    id: "revokeToken",
    summary: "Revokes an API token",
    handle: ({ admin, id }) => admin.revoke("token", id),
  }),
];

const ROWS = [
  row({
    at: "POST /api/device-passwords",
    id: "addDevicePassword",
    summary: "Creates a device's password for the broker",
    body: schemas.NewDevice,
    handle: ({ admin, body, caller }) => admin.addDevice(body, caller),
  }),
  row({
    at: "DELETE /api/device-passwords/:id",
    id: "revokeDevicePassword",
    summary: "Revokes a device's password",
    handle: ({ admin, id }) => admin.revoke("device", id),
  }),
  row({
    at: "GET /api/config/alerts",
    id: "getAlertSettings",
    summary:
      "Lists the alert rules, receivers, recurring windows, computed values, variables and automations, with their JSON schemas and masked secrets",
    response: schemas.AlertLists,
    handle: ({ admin }) => admin.alertLists(),
  }),
  row({
    at: "PATCH /api/config/alerts",
    id: "editAlertSettings",
    summary: "Adds, replaces or removes an entry of those lists on all nodes; a masked secret is kept",
    body: schemas.AlertEdit,
    handle: ({ admin, body, who }) => admin.editAlerts(body, who),
  }),
  row({
    at: "GET /api/discovery",
    id: "discoverDevices",
    summary:
      "Lists third-party devices that publish on the broker but are not read, and clients that were turned away; the search begins with the first call",
    response: schemas.Discovery,
    handle: ({ admin }) => admin.discovery(),
  }),
  row({
    at: "POST /api/config/families",
    id: "addFamily",
    summary: "Makes all nodes read a family of third-party devices, for which they restart",
    body: schemas.NewFamily,
    handle: ({ admin, body, who }) => admin.addFamily(body.family, who),
  }),
  row({
    at: "POST /api/config/sensors",
    id: "addSensor",
    summary: "Gives a new sensor the series of the one that it has replaced, from its next reading on",
    body: schemas.NewSensor,
    handle: ({ admin, body, who }) => admin.addSensor(body, who),
  }),
  row({
    at: "POST /api/site",
    id: "createSite",
    summary: "Makes a single gateway the first node of a site, for which it restarts",
    body: schemas.NewSite,
    response: Nothing,
    handle: ({ admin, body }) => admin.createSite(body).then(() => ({})),
  }),
  row({
    at: "POST /api/site/invitations",
    id: "inviteNode",
    summary: "Creates the invitation for one more node",
    body: NoFields,
    response: schemas.Invitation,
    handle: async ({ admin, caller }) => {
      requireLogin(caller, "An invitation gives", "tardi cluster invite");
      return { command: `tardi cluster join ${await admin.invite()}` };
    },
  }),
];

const ARCHIVE = {
  description: "The backup",
  content: { "application/gzip": { schema: { type: "string", format: "binary" } } },
};

export interface AdminRouteOptions {
  /** Loads the service on first use. It is absent where a program has opened the gateway. */
  readonly admin?: (() => Promise<schemas.AdminService>) | undefined;
}

export function addAdminRoutes(
  app: FastifyInstance,
  { admin = noService }: AdminRouteOptions,
  identity: Identity,
): void {
  addRows<schemas.AdminService>(app, [...ACCOUNT_ROWS, ...ROWS], admin, identity);
  const schema = {
    operationId: "downloadBackup",
    summary: "Returns a new backup of this node, which `tardi restore` reads",
    querystring: NoFields,
    body: NoFields,
    response: { 200: ARCHIVE, ...failures },
  };
  app.post("/api/backups", { config, schema }, async (request, reply) => {
    requireLogin(identity.of(request), "A backup has", "tardi backup FILE");
    const { bytes, content } = await (await admin()).backup();
    return reply.type("application/gzip").header("content-length", bytes).send(content);
  });
}

/** Adds the routes for users and tokens to a fleet server. */
export function addFleetAccountRoutes(
  app: FastifyInstance,
  service: schemas.AccountService,
  identity: Identity,
): void {
  const rows = ACCOUNT_ROWS.map((one) => {
    const { tags: _tags, dashboard: _dashboard, ...others } = one.body?.properties ?? {};
    return { ...one, ...(one.body && { body: fields({ ...others, ...schemas.SiteLimit.properties }) }) };
  });
  addRows(app, rows, async () => service, identity);
}

function addRows<Service>(
  app: FastifyInstance,
  rows: readonly Row<Service>[],
  admin: () => Promise<Service>,
  identity: Identity,
): void {
  const callOf = async (request: FastifyRequest): Promise<Call<Service, Static<TObject>>> => ({
    admin: await admin(),
    body: Object(request.body),
    id: Object(request.params).id,
    caller: identity.of(request) ?? ANONYMOUS,
    who: identity.nameOf(request),
    requireAdminFirst: (role) => {
      if (role !== "admin" && !identity.isRequired)
        throw requestError("The first log-in needs the role admin, because it turns authentication on.");
    },
  });
  for (const { at, id, summary, body, response = schemas.Changed, handle } of rows) {
    const [method = "", url = ""] = at.split(" ");
    const schema = {
      ...doc(id, summary, response),
      querystring: NoFields,
      ...(body && { body }),
      ...(url.includes(":id") && { params: schemas.Named }),
    };
    app.route({ method, url, config, schema, handler: async (request) => handle(await callOf(request)) });
  }
}

/** Without log-ins, the caller may be any account of the machine. Only the owner can run the command. */
function requireLogin(caller: Principal | undefined, what: string, command: string): void {
  if (caller?.kind === "user") return;
  throw new TardigradeError(
    "FORBIDDEN",
    `${what} all secrets, so it needs a log-in. Add an admin first, or run \`${command}\` in the gateway's folder.`,
  );
}

function noService(): never {
  throw new TardigradeError(
    "NOT_FOUND",
    "This gateway is simulated or embedded in another program, so it cannot be set up through the API.",
  );
}
