/**
 * Parts of GET /openapi.json beside the routes' own schemas: where the API is, who may ask, and inputs as
 * clients see them, for whom whatever has a default is optional.
 */

import type { FastifyDynamicSwaggerOptions } from "@fastify/swagger";
import { type FastifyInstance, type FastifySchema, fastify, type RouteOptions } from "fastify";
import { withoutEnding } from "../../protocols/trim.ts";
import { OPEN_ROUTES } from "./access.ts";
import type { Identity } from "./identity.ts";
import { COOKIE } from "./sessions.ts";
import { COMPILERS } from "./validation.ts";

export interface DescribedApi {
  readonly kind: "gateway" | "fleet server";
  readonly subject: string;
  readonly version: () => string;
  readonly identity: Pick<Identity, "isRequired">;
  /** URL of the API behind a proxy. */
  readonly publicUrl?: string;
}

declare module "fastify" {
  interface FastifyInstance {
    /** Returns the OpenAPI description of the routes. */
    describe(): Promise<object>;
  }
}

/**
 * Gives the application `describe()`, for the routes that are added after this call. Few gateways are ever
 * asked for it, so the generator is loaded only then, and runs on a copy of the routes.
 */
export function addDescription(app: FastifyInstance, api: DescribedApi): void {
  const routes: RouteOptions[] = [];
  app.addHook("onRoute", (route) => void routes.push(route));
  let description: Promise<object> | undefined;
  app.decorate("describe", () => {
    description ??= describeRoutes(routes, api);
    return description;
  });
}

async function describeRoutes(routes: readonly RouteOptions[], api: DescribedApi): Promise<object> {
  const copy = fastify({
    exposeHeadRoutes: false,
    schemaController: { compilersFactory: COMPILERS as never },
  });
  await copy.register((await import("@fastify/swagger")).default, openApiOptions(api));
  for (const { method, url, handler, schema = {}, config = {} } of routes)
    copy.route({ method, url, handler, schema, config });
  await copy.ready();
  const description = copy.swagger();
  await copy.close();
  return description;
}

export function openApiOptions({
  kind,
  subject,
  version,
  identity,
  publicUrl,
}: DescribedApi): FastifyDynamicSwaggerOptions {
  return {
    openapi: {
      openapi: "3.1.0",
      info: {
        title: `Tardigrade ${kind}`,
        description: `${subject}. Errors are {error: {code, number, severity, category, recovery, message, context, cause}}.`,
        version: version(),
        license: { name: "MIT OR Apache-2.0", identifier: "MIT OR Apache-2.0" },
      },
      // Relative to this description, so that it holds behind a proxy's path too.
      servers: [{ url: withoutEnding(publicUrl ?? ".", "/"), description: `This ${kind}` }],
      components: {
        securitySchemes: {
          token: {
            type: "http",
            scheme: "bearer",
            description: "The setting http.token, or a token from `tardi token add`",
          },
          session: {
            type: "apiKey",
            in: "cookie",
            name: COOKIE,
            description: "The dashboard's session cookie, which logIn sets",
          },
        },
      },
      security: identity.isRequired ? [{ token: [] }, { session: [] }] : [{}],
    },
    // Our routes do not begin with a server's path.
    stripBasePath: false,
    transform: ({ schema, url, route }) => {
      const isForAll = OPEN_ROUTES.has(url) || route.config?.role === "none";
      return { schema: { ...withOptionalDefaults(schema), ...(isForAll ? { security: [] } : {}) }, url };
    },
    transformObject: (made) =>
      "openapiObject" in made ? withNamedSchemas(made.openapiObject) : made.swaggerObject,
  };
}

function withOptionalDefaults(schema: FastifySchema): FastifySchema {
  const query = schema?.querystring as
    | { readonly required?: readonly string[]; readonly properties: Record<string, { default?: unknown }> }
    | undefined;
  if (query?.required === undefined) return schema;
  const required = query.required.filter((name) => query.properties[name]?.default === undefined);
  return { ...schema, querystring: { ...query, required } };
}

/** Puts schemas that have a title under components, once, where generators make a type of that name. */
export function withNamedSchemas<T extends { readonly components?: object }>(description: T): T {
  const schemas: Record<string, unknown> = {};
  const walk = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(walk);
    if (typeof value !== "object" || value === null) return value;
    const walked = Object.fromEntries(Object.entries(value).map(([key, found]) => [key, walk(found)]));
    const { title, ...schema } = walked;
    if (typeof title !== "string" || schema.type !== "object") return walked;
    schemas[title] = schema;
    return { $ref: `#/components/schemas/${title}` };
  };
  const walked = walk(description) as T;
  return { ...walked, components: { ...walked.components, schemas } };
}
