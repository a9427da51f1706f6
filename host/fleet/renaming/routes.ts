/** The route that renames a site. */
import type { FastifyInstance } from "fastify";
import { type Static, Type } from "typebox";
import { fields } from "../../model/operations/schema-parts.ts";
import type { FleetConfig } from "../settings/config.ts";
import { type Database, forRequests } from "../storage/database.ts";
import { renameSite } from "./rename.ts";

const NewName = fields({
  name: Type.String({ maxLength: 31, description: "Lower-case letters, digits and -" }),
  merge: Type.Optional(
    Type.Boolean({ description: "The site has already reported under this name, so join the two for good" }),
  ),
});

export function addSiteRoutes(app: FastifyInstance, database: Database, config: FleetConfig): void {
  app.patch<{ Params: { id: string }; Body: Static<typeof NewName> }>(
    "/api/fleet/sites/:id",
    { config: { role: "admin" }, schema: { body: NewName } },
    async ({ params, body }) => {
      const { id, topic } = await forRequests(database).transaction((query) =>
        renameSite(query, { ...body, site: params.id }, config),
      );
      return { site: id, name: body.name, sendsAs: topic };
    },
  );
}
