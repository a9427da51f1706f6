/**
 * What programs and people hold on to, as plain lists: commands with their options, keys of tardigrade.yaml,
 * routes of the HTTP API with what they answer, MQTT requests, metrics, error codes and the calls of a base.
 */
import type { Command } from "commander";
import { abiEntries } from "../../../boards/toolchain/slot/module.ts";
import { buildProgram } from "../../../host/cli/main.ts";
import { configSchemaJson } from "../../../host/config/schema.ts";
import { OPERATIONS, READING_VERBS, VERBS } from "../../../host/gateway/assembly/operation-table.ts";
import { METRICS } from "../../../host/observe/metric-table.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { describedApi } from "../../../scripts/reference/http.ts";

export interface Surface {
  /** `tardi device add <id>`, and its options as they are typed. */
  readonly commands: Readonly<Record<string, readonly string[]>>;
  /** With the values that a key of a fixed set takes. */
  readonly configuration: Readonly<Record<string, readonly string[]>>;
  /** `GET /api/devices`, and `parameter` or `answer.field`. */
  readonly routes: Readonly<Record<string, readonly string[]>>;
  /** Each verb of `bridge/request/<verb>`, with "reads" if a viewer may use it. */
  readonly verbs: Readonly<Record<string, readonly string[]>>;
  /** Each metric with its kind and its labels. */
  readonly metrics: Readonly<Record<string, readonly string[]>>;
  /** Each verb with the fields of its request. */
  readonly requests: Readonly<Record<string, readonly string[]>>;
  /** Each error code with its number. */
  readonly errors: Readonly<Record<string, readonly string[]>>;
  /** Each function that a base offers to apps, with its place in the jump table. */
  readonly calls: Readonly<Record<string, readonly string[]>>;
}

export async function currentSurface(): Promise<Surface> {
  return {
    commands: commandsOf(buildProgram()),
    configuration: keysOf(configSchemaJson()),
    routes: routesOf((await describedApi()) as unknown as Description),
    verbs: Object.fromEntries(VERBS.map((verb) => [verb, READING_VERBS.includes(verb) ? ["reads"] : []])),
    metrics: Object.fromEntries(METRICS.map(({ name, kind, labels }) => [name, [kind, ...labels]])),
    requests: Object.fromEntries(
      OPERATIONS.map(({ mqtt, isForGroup, input }) => [
        isForGroup ? `${mqtt.verb} for a tag` : mqtt.verb,
        Object.keys(keysOf(input as Schema)),
      ]),
    ),
    errors: Object.fromEntries(Object.entries(ERRORS).map(([code, { number }]) => [code, [`${number}`]])),
    calls: Object.fromEntries(abiEntries().map(({ name }, index) => [name, [`${index}`]])),
  };
}

function commandsOf(command: Command, path = ""): Surface["commands"] {
  const name = `${path} ${command.name()}`.trim();
  const below = command.commands.flatMap((one) => Object.entries(commandsOf(one, name)));
  if (below.length > 0) return Object.fromEntries(below);
  const words = command.registeredArguments.map((one) => (one.required ? "<>" : "[]"));
  const options = command.options.map(({ flags }) => flags.replace(/<[^>]*>/, "<>")).sort();
  const names = [name, ...command.aliases().map((alias) => `${path} ${alias}`)];
  return Object.fromEntries(names.map((one) => [[one, ...words].join(" "), options]));
}

interface Schema {
  readonly $ref?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

function keysOf(schema: Schema, path = ""): Surface["configuration"] {
  const inside = schema.properties ?? schema.items?.properties;
  if (inside === undefined) {
    const values =
      schema.enum ?? schema.anyOf?.flatMap((one) => (one.const === undefined ? [] : [one.const]));
    return { [path]: (values ?? []).map(String).sort() };
  }
  const prefix = `${path}${schema.properties === undefined ? "[]" : ""}${path === "" ? "" : "."}`;
  return Object.fromEntries(
    Object.entries(inside).flatMap(([name, under]) => Object.entries(keysOf(under, prefix + name))),
  );
}

interface Operation {
  readonly parameters?: readonly { readonly name: string }[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: Schema }>> };
  readonly responses?: Readonly<
    Record<string, { readonly content?: Readonly<Record<string, { readonly schema?: Schema }>> }>
  >;
}

interface Description {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components?: { readonly schemas?: Readonly<Record<string, Schema>> };
}

function routesOf({ paths, components }: Description): Surface["routes"] {
  const fields = (schema: Schema | undefined, path: string, depth = 0): readonly string[] => {
    if (schema === undefined || depth > 6) return [];
    const { $ref, items, properties, anyOf } = schema;
    if ($ref !== undefined)
      return fields(components?.schemas?.[$ref.slice($ref.lastIndexOf("/") + 1)], path, depth + 1);
    if (items !== undefined) return fields(items, `${path}[]`, depth + 1);
    if (anyOf !== undefined) return anyOf.flatMap((one) => fields(one, path, depth + 1));
    return Object.entries(properties ?? {}).flatMap(([name, under]) => [
      `${path}.${name}`,
      ...fields(under, `${path}.${name}`, depth + 1),
    ]);
  };
  return Object.fromEntries(
    Object.entries(paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, { parameters = [], requestBody, responses = {} }]) => {
        const [body] = Object.values(requestBody?.content ?? {});
        const [answer] = Object.values(responses["200"]?.content ?? {});
        const all = [
          ...parameters.map(({ name }) => name),
          ...fields(body?.schema, "body"),
          ...fields(answer?.schema, "answer"),
        ];
        return [`${method.toUpperCase()} ${path}`, [...new Set(all)].sort()];
      }),
    ),
  );
}
