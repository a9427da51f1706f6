/** Settings of the gateway, for admins: what it runs with, changes while it runs, and the way back. */
import type { FastifyInstance, FastifyRequest } from "fastify";
import { type Static, Type } from "typebox";
import { TardigradeError } from "../../protocols/error.ts";
import { nameOf } from "../access/principal.ts";
import { NoFields } from "../model/operations/schema-parts.ts";
import { Back, type ConfigService, closed, Edit, Edited, Key, Settings, Versions } from "./config-service.ts";
import type { Identity } from "./identity.ts";
import { doc } from "./route-docs.ts";

export function addConfigRoutes(
  app: FastifyInstance,
  options: { readonly config?: ConfigService; readonly identity: Identity },
): void {
  const config = { role: "admin" } as const;
  const service = (): ConfigService => {
    if (options.config !== undefined) return options.config;
    throw new TardigradeError(
      "NOT_FOUND",
      "This gateway is simulated or embedded in another program, so its settings cannot be read or changed through the API.",
    );
  };
  const whoOf = (request: FastifyRequest): string => {
    const principal = options.identity.of(request);
    return principal === undefined ? "anonymous" : nameOf(principal);
  };
  const Query = Type.Object({ key: Type.Optional(Key) }, closed);
  app.get<{ Querystring: Static<typeof Query> }>(
    "/api/config",
    {
      config,
      schema: {
        ...doc("getConfig", "Returns the gateway's current settings, all or by key", Settings),
        querystring: Query,
      },
    },
    ({ query }) => options.config?.settings(query.key) ?? { version: 0, settings: [] },
  );
  app.patch<{ Body: Static<typeof Edit> }>(
    "/api/config",
    {
      config,
      schema: {
        ...doc("setConfig", "Changes settings and records them as a new version", Edited),
        querystring: NoFields,
        body: Edit,
      },
    },
    (request) => service().edit(request.body, whoOf(request)),
  );
  app.get(
    "/api/config/versions",
    {
      config,
      schema: {
        ...doc("listConfigVersions", "Lists the versions of the settings, with who changed what", Versions),
        querystring: NoFields,
      },
    },
    () => options.config?.versions() ?? { version: 0, versions: [] },
  );
  app.post<{ Body: Static<typeof Back> }>(
    "/api/config/rollback",
    {
      config,
      schema: {
        ...doc(
          "rollBackConfig",
          "Rolls the settings back to an earlier version, recorded as a new version",
          Edited,
        ),
        querystring: NoFields,
        body: Back,
      },
    },
    (request) => service().rollBack(request.body, whoOf(request)),
  );
}
