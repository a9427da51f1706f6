/**
 * docs/reference/http.md: routes and types of the HTTP API, from the description that GET /openapi.json
 * gives.
 */
import { buildApp } from "../../host/api/server.ts";
import { code, page, prose, table } from "./markdown.ts";

interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly $ref?: string;
}
interface Operation {
  readonly summary?: string;
  readonly parameters?: readonly {
    readonly name: string;
    readonly in: string;
    readonly required?: boolean;
    readonly description?: string;
    readonly schema: Schema;
  }[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: Schema }>> };
  readonly responses?: Readonly<Record<string, { readonly content?: Content }>>;
}
type Content = Readonly<Record<string, { readonly schema?: Schema }>>;
interface Description {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

const INTRO = `\`GET /openapi.json\` describes this API in OpenAPI 3.1. The names of operations and types do not change, so you can generate a client, for example with \`npx openapi-typescript http://localhost:8080/openapi.json -o api.ts\`.

If [authentication](../guides/authentication.md) is on, send \`Authorization: Bearer TOKEN\` with every request except \`/startupz\`, \`/healthz\` and \`/readyz\`. The audit log, settings, credentials, device discovery, backups and invitations need the role \`admin\`. Any other GET request needs \`viewer\`, and everything else needs \`operator\`.

Request bodies are JSON of at most 16 KB. Times are milliseconds since 1970. An error is returned as a \`Failure\` with a [code](errors.md), and never contains a stack trace.`;

export async function httpPage(): Promise<string> {
  const { paths, components } = await describedApi();
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      route: `${method.toUpperCase()} ${path}`,
      operation,
    })),
  );
  const routeTable = table(routes, [
    { title: "route", of: ({ route }) => code(route) },
    { title: "description", of: ({ operation }) => prose(operation.summary ?? "") },
    { title: "takes (`?`: may be left out)", of: ({ operation }) => inputsOf(operation).join("<br>") },
    { title: "answers", of: ({ operation }) => answerOf(operation) },
  ]);
  const types = Object.entries(components.schemas).sort(([one], [other]) => (one < other ? -1 : 1));
  const typeTable = table(types, [
    { title: "type", of: ([name]) => code(name) },
    { title: "fields", of: ([, schema]) => fieldsOf(schema).join("<br>") },
  ]);
  return page("host/api", "HTTP API", [INTRO, routeTable, "## Types", typeTable]);
}

/**
 * The application as it would be served, without a gateway behind it: nobody asks it anything but for its
 * description.
 */
export async function describedApi(): Promise<Description> {
  const parts = {
    host: "127.0.0.1",
    port: 0,
    access: { asks: () => false },
    service: { info: () => ({ version: "" }) },
  };
  type Parts = Parameters<typeof buildApp>;
  const app = await buildApp(parts as unknown as Parts[0], {} as Parts[1]);
  try {
    return (await app.describe()) as Description;
  } finally {
    await app.close();
  }
}

function inputsOf({ parameters = [], requestBody }: Operation): readonly string[] {
  const given = parameters
    .filter((parameter) => parameter.in !== "path")
    .map(({ name, required = false, description, schema }) =>
      fieldOf(name, { ...schema, ...(description === undefined ? {} : { description }) }, required),
    );
  const body = Object.values(requestBody?.content ?? {})[0]?.schema;
  return [...given, ...(body === undefined ? [] : fieldsOf(body))];
}

function answerOf({ responses = {} }: Operation): string {
  const [[type, answer] = []] = Object.entries(responses["200"]?.content ?? {});
  if (type === "text/event-stream") return `${code(type)} of ${typeOf(answer?.schema ?? {})}`;
  if (type !== "application/json") return type === undefined ? "" : code(type);
  return answer?.schema === undefined ? "" : typeOf(answer.schema);
}

function fieldsOf({ properties = {}, required = [], oneOf }: Schema): readonly string[] {
  if (oneOf !== undefined) return [`one of ${oneOf.map(typeOf).join(", ")}`];
  return Object.entries(properties).map(([name, schema]) => fieldOf(name, schema, required.includes(name)));
}

function fieldOf(name: string, schema: Schema, isRequired: boolean): string {
  const { description, minimum, maximum } = schema;
  const initial = schema.default === undefined ? "" : ` (${String(schema.default)})`;
  const range = minimum !== undefined && maximum !== undefined ? `${minimum} to ${maximum}` : typeOf(schema);
  const told = description === undefined ? "" : `: ${prose(description)}`;
  return `${code(isRequired ? name : `${name}?`)} ${range}${initial}${told}`;
}

function typeOf(schema: Schema): string {
  const { $ref, items, anyOf, properties } = schema;
  if ($ref !== undefined) return code($ref.slice($ref.lastIndexOf("/") + 1));
  if (schema.enum !== undefined) return schema.enum.length > 12 ? "text" : schema.enum.join(", ");
  if (items !== undefined) return `list of ${typeOf(items)}`;
  if (anyOf !== undefined) return anyOf.map(typeOf).join(" or ");
  if (properties !== undefined && Object.keys(properties).length === 0) return "";
  if (properties !== undefined) return `{ ${Object.keys(properties).map(code).join(", ")} }`;
  return schema.type === "string" ? "text" : (schema.type ?? "anything");
}
