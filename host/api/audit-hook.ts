/** Audits HTTP requests that change something, and refusals of those who showed a credential. */

import type { FastifyInstance, FastifyRequest } from "fastify";
import type { AccessControl } from "../access/access-control.ts";
import { type Audit, audited } from "../access/audit.ts";
import { nameOf } from "../access/principal.ts";
import type { Overrides } from "../config/overrides.ts";
import { masked, maskedOverrides } from "../config/secrets.ts";
import type { Clock } from "../io/seams.ts";
import { bearerOf } from "./access.ts";
import { toClientError } from "./error-status.ts";
import type { Identity } from "./identity.ts";
import { scopeOf } from "./origin.ts";

const LOGIN = "/api/session";

/** How a request ended, where its status does not say it. */
export const endings = new WeakMap<FastifyRequest, () => string>();

export function addAudit(
  app: FastifyInstance,
  options: {
    readonly audit: Audit;
    readonly access: AccessControl;
    readonly identity: Identity;
    readonly clock: Clock;
    readonly publicUrl?: string;
    readonly scopePath?: RegExp;
  },
): void {
  const { audit, access, identity, clock } = options;
  const codes = new WeakMap<FastifyRequest, string>();
  const begun = new WeakMap<FastifyRequest, ReturnType<typeof audited>>();
  const entryOf = (request: FastifyRequest) => {
    const { url = "" } = request.routeOptions;
    const { tag, id = tag === undefined ? "" : `tag:${tag}` } = Object(request.params) as {
      readonly id?: string;
      readonly tag?: string;
    };
    const who = identity.of(request);
    const args = argsOf(request, url);
    const target = [scopeOf(request, options), id].filter(Boolean).join("/");
    return {
      who: who === undefined ? `somebody at ${request.ip}` : nameOf(who),
      from: request.ip,
      via: "http" as const,
      action: `${request.method} ${url}`,
      // Whose password was tried; what nobody is called may be a password in the wrong field.
      target: who === undefined && url === LOGIN && access.isName(userOf(request)) ? userOf(request) : target,
      ...(args === undefined ? {} : { args }),
    };
  };
  app.addHook("onError", async (request, _reply, error) => {
    codes.set(request, toClientError(error).code);
  });
  app.addHook("preHandler", async (request) => {
    if (request.method !== "GET" && request.routeOptions.url !== LOGIN)
      begun.set(request, audited(audit, clock, entryOf(request)));
  });
  app.addHook("onResponse", async (request, { statusCode }) => {
    const code = codes.get(request);
    if (request.routeOptions.url === undefined) return;
    if (request.method === "GET" && !isRefused(request, code)) return;
    const ended = {
      outcome: statusCode < 400 ? (endings.get(request)?.() ?? "ok") : String(statusCode),
      ...(code === undefined ? {} : { code }),
    };
    const end = begun.get(request);
    if (end === undefined) audit.add({ ...entryOf(request), ...ended });
    else end(ended);
  });
}

/** Leaves out a page whose log-in has ended, which asks for everything once more. */
function isRefused({ headers }: FastifyRequest, code: string | undefined): boolean {
  return code === "FORBIDDEN" || (code === "UNAUTHORIZED" && bearerOf(headers.authorization) !== undefined);
}

function userOf({ body }: FastifyRequest): string {
  const { user } = Object(body) as { readonly user?: unknown };
  return typeof user === "string" ? user.trim().toLowerCase() : "";
}

/** A log-in's body is left out whole: people type passwords into the field for the name. */
function argsOf({ body }: FastifyRequest, url: string): unknown {
  if (body instanceof Uint8Array) return { bytes: body.length };
  if (url === LOGIN || typeof body !== "object" || body === null) return undefined;
  if (!url.startsWith("/api/config")) return body;
  const { set, entry, before } = body as { readonly set?: Overrides } & Partial<
    Record<"entry" | "before", object>
  >;
  // Of the lists whose entries can be edited, only the receivers have secrets.
  return {
    ...body,
    ...(set && { set: maskedOverrides(set) }),
    ...(entry && { entry: masked("alerts.receivers[0]", entry) }),
    ...(before && { before: masked("alerts.receivers[0]", before) }),
  };
}
