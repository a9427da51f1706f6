/** The fleet's HTTP server: a gateway's guards, with each user limited to their sites. */

import type { FastifyInstance, FastifyRequest } from "fastify";
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { isToken } from "../../access/access-control.ts";
import { Audit } from "../../access/audit.ts";
import { bearerOf, isLoopback } from "../../api/access.ts";
import { addFleetAccountRoutes } from "../../api/admin/routes.ts";
import { addAuditRoutes } from "../../api/audit-routes.ts";
import { addMonitoringRoutes, type GuardOptions, guardedApp, listen } from "../../api/guarded-app.ts";
import { addDescription } from "../../api/openapi.ts";
import { baseOf, hostOf, scopeOf } from "../../api/origin.ts";
import { addPage, readFleetPage } from "../../api/page.ts";
import { ServerCertificate } from "../../api/server-certificate.ts";
import { addSessionRoutes } from "../../api/session-routes.ts";
import { openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { LOOK_MS } from "../../io/access-store.ts";
import { every } from "../../io/every.ts";
import { PemError } from "../../io/tls/pem.ts";
import { redact } from "../../observe/logger.ts";
import type { Sites } from "../queries/queries.ts";
import { DEFAULTS, type FleetConfig } from "../settings/config.ts";
import { AuditTable } from "../storage/audit-table.ts";
import { type Database, forRequests } from "../storage/database.ts";
import { type FleetAccess, openFleetAccess } from "../users/access.ts";

/** Below this path, the server looks like the gateway of that site. */
const SITE_PATH = /^\/sites\/([a-z0-9-]{1,31})(?=\/)/;
const AUDIT_RETRY_MS = 5000;
/** An idle instance reads the log-ins too, so that it notices if the database goes back. */
const IDLE_LOOK_MS = 2000;

export interface Callers {
  nameOf(request: FastifyRequest): string;
  /** Returns the id of the site in the request's path. */
  siteOf(request: FastifyRequest): string | undefined;
  /** Returns the sites that the request is about: the one in its path, or all that the user has. */
  sitesOf(request: FastifyRequest): Sites;
}

export interface HttpParts extends Pick<GuardOptions, "clock" | "logger" | "meter" | "metrics"> {
  readonly database: Database;
  readonly version: string;
  readonly users: () => Readonly<FleetConfig["users"]>;
  readonly addRoutes: (app: FastifyInstance, callers: Callers) => void;
  /** Takes what must be closed, in the reverse order. */
  readonly defer: (close: () => unknown) => void;
}

/** Resolves with the server's URL. */
export async function startHttpServer(
  config: NonNullable<FleetConfig["http"]>,
  parts: HttpParts,
): Promise<string> {
  const { host, port, requestsPerSecond, tls, ...proxy } = { ...DEFAULTS.http, ...config };
  const { database, clock, logger, defer } = parts;
  const auditArchive = new AuditTable(database, logger);
  const audit = new Audit({ clock, write: (entry) => auditArchive.write(entry), clean: redact });
  defer(() => auditArchive.save());
  defer(() => audit.flush());
  defer(every(AUDIT_RETRY_MS, clock, () => void auditArchive.save()));
  const control = forRequests(database.pool("control"));
  const users = await openFleetAccess({
    ...parts,
    control,
    requestsPerSecond,
    core: openCore(readCoreBytes()),
  });
  const beyond = [host, hostOf(proxy.publicUrl)].find((one) => one !== undefined && !isLoopback(one));
  if (beyond !== undefined && !users.access.asks("http"))
    throw new TardigradeError(
      "AUTH_REQUIRED",
      `The address ${beyond} is reachable from other machines, so the server needs users. Add one with \`tardi fleet user add NAME --role admin\`.`,
    );
  defer(every(IDLE_LOOK_MS, clock, () => void users.refresh(LOOK_MS).catch(ignoring(OUTAGES))));
  const options = {
    ...parts,
    ...proxy,
    ...users,
    beforeRequest: (request: FastifyRequest) => refreshFor(request, users),
    ...(tls && { tls: openCertificate(tls, parts).tls }),
    host,
    port,
    audit,
    auditArchive,
    isFleet: true,
    scopePath: SITE_PATH,
    requestTimeoutMs: 60_000,
  };
  const { app, identity } = await guardedApp(options);
  defer(() => Promise.all([app.close(), app.server.closeAllConnections()]));
  const callers: Callers = {
    nameOf: (request) => identity.nameOf(request),
    siteOf: (request) => {
      const name = scopeOf(request, options);
      return name && users.idOf(name);
    },
    sitesOf: (request) => {
      const [site, allowed] = [callers.siteOf(request), options.sitesOf(identity.of(request))];
      if (site === undefined) return allowed;
      if (allowed === null || allowed.includes(site)) return [site];
      throw new TardigradeError(
        "FORBIDDEN",
        `${identity.nameOf(request)} has no access to the site ${site}.`,
      );
    },
  };
  app.addHook("preValidation", async (request) => {
    const { url, config: route } = request.routeOptions;
    if (url === "/api/session") request.body = loginOf(Object(request.body), users);
    else if (url === "/metrics") requireAllSites(callers.sitesOf(request));
    else if (route?.role !== "none") callers.sitesOf(request);
  });
  const subject = "The sites of a fleet. A gateway's operations need /sites/NAME before their path";
  addDescription(app, { ...proxy, identity, kind: "fleet server", subject, version: () => parts.version });
  addPage(app, readFleetPage(), baseOf(proxy.publicUrl));
  addSessionRoutes(app, { ...options, identity });
  addFleetAccountRoutes(app, users.service, identity);
  addAuditRoutes(app, options);
  app.get("/api/audit/check", { config: { role: "admin" } }, () => auditArchive.check());
  addMonitoringRoutes(app, () => options.metrics());
  parts.addRoutes(app, callers);
  const name = host === "0.0.0.0" ? "127.0.0.1" : host.replace(/^[^[]*:.*/, "[$&]");
  return `${tls ? "https" : "http"}://${name}:${await listen(app, options)}`;
}

/** An instance that cannot read the log-ins may have missed a revocation, so it serves only monitoring. */
async function refreshFor(
  { routeOptions: { url = "", config }, headers }: FastifyRequest,
  users: FleetAccess,
): Promise<void> {
  if (config?.role === "none" && url !== "/api/session") return;
  const needsDatabase = url !== "/metrics" && !users.isFileToken(bearerOf(headers.authorization) ?? "");
  const refreshed = users.refresh(LOOK_MS);
  await (needsDatabase ? refreshed : refreshed.catch(ignoring(OUTAGES)));
}

/** A password manager sends a token as a password, with any name. */
function loginOf({ user, password, token }: Record<string, unknown>, users: FleetAccess): object {
  const isPassword = typeof password === "string" && !isToken(password) && !users.isFileToken(password);
  return token === undefined && user && isPassword ? { user, password } : { token: token ?? password };
}

/** Throws FORBIDDEN. */
export function requireAllSites(sites: Sites): void {
  if (sites !== null)
    throw new TardigradeError(
      "FORBIDDEN",
      "This concerns the whole fleet, so it needs a user who has all sites.",
    );
}

function openCertificate(
  files: Exclude<NonNullable<FleetConfig["http"]>["tls"], false | undefined>,
  { clock, logger, defer }: HttpParts,
): ServerCertificate {
  try {
    const clientCertificateRequired = files.clientCertificates === "required";
    const certificate = new ServerCertificate({
      server: "http",
      files,
      clientCertificateRequired,
      clock,
      logger,
    });
    defer(() => certificate.close());
    certificate.notify({ raise: (_id, { message }) => logger.error(message), clear: () => undefined });
    return certificate;
  } catch (error) {
    if (!(error instanceof PemError)) throw error;
    throw new TardigradeError(error.code, `http.tls: ${error.message}. ${error.advice}`);
  }
}
