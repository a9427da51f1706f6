/** Every key of tardigrade.yaml and of fleet.yaml, from the schemas that check those files. */

import { configSchemaJson } from "../../host/config/schema.ts";
import { DEFAULTS, FleetFile } from "../../host/fleet/settings/config.ts";
import { code, page, prose, table } from "./markdown.ts";

interface Schema {
  readonly type?: string;
  readonly anyOf?: readonly Schema[];
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly string[];
  readonly const?: unknown;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
}
interface Key {
  readonly path: string;
  readonly schema: Schema;
  readonly isRequired: boolean;
}

/** Lists longer than that are named by what they list. */
const WORDS_MAX = 12;
/** A bound that is there for safety alone. */
const NUMBER_MAX = 1e12;

const INTRO = `Every key is optional, except that a key marked *needed* is required once its section is present. The keys of a list's entries are written like \`serial[].port\`. Site names and device ids have 1 to 31 characters from a-z, 0-9 and \`-\`. The gateway reports each mistake with its line and column:

\`\`\`text
CONFIG_INVALID site.yaml:2:3: unknown key "prot" in mqtt. Did you mean "port"? Allowed: mode, host, port, …
\`\`\`

\`tardi config\` shows every key. It can also [change](../guides/settings.md) every key except \`data\` without editing the file.`;

const FLEET_INTRO = `This file configures a [fleet server](../guides/fleet.md). Every key is optional, except that a key marked *needed* is required once its section is present. A running instance follows changes of \`users\`, and the other keys need a restart.`;

export function configurationPage(): string {
  return page("host/config/schema.ts", "tardigrade.yaml", [INTRO, keyTable(configSchemaJson() as Schema)]);
}

export function fleetConfigurationPage(): string {
  return page("host/fleet/settings/config.ts", "fleet.yaml", [
    FLEET_INTRO,
    keyTable(withDefaults(FleetFile as object, DEFAULTS)),
  ]);
}

function withDefaults(schema: Schema, value: unknown): Schema {
  if (value === undefined) return schema;
  if (schema.properties === undefined) return { ...schema, default: value };
  const keys = Object.entries(schema.properties).map(([name, under]) => [
    name,
    withDefaults(under, Object(value)[name]),
  ]);
  return { ...schema, properties: Object.fromEntries(keys) };
}

function keyTable({ properties = {} }: Schema): string {
  const sections = Object.entries(properties);
  return table(
    sections.flatMap(([name, schema]) => keysOf({ path: name, schema, isRequired: false })),
    [
      { title: "key", of: ({ path }) => code(path) },
      { title: "default", of: defaultOf },
      { title: "range", of: ({ schema }) => rangeOf(schema) },
      { title: "description", of: ({ schema }) => prose(schema.description ?? "") },
    ],
  );
}

/** A section gives its keys; a list gives itself, and the keys of what it lists. */
function keysOf(key: Key): readonly Key[] {
  const { path, schema } = key;
  const inside = schema.properties ?? schema.items?.properties;
  if (inside === undefined) return [key];
  const prefix = schema.items === undefined ? path : `${path}[]`;
  const required = (schema.items ?? schema).required ?? [];
  const keys = Object.entries(inside).flatMap(([name, under]) =>
    keysOf({ path: `${prefix}.${name}`, schema: under, isRequired: required.includes(name) }),
  );
  return schema.items === undefined ? keys : [key, ...keys];
}

function defaultOf({ schema, isRequired }: Key): string {
  if (isRequired && schema.default === undefined) return "*needed*";
  return schema.default === undefined ? "–" : code(JSON.stringify(schema.default).replaceAll('"', ""));
}

function rangeOf(schema: Schema): string {
  const words = schema.enum ?? schema.items?.enum;
  if (words !== undefined && words.length > WORDS_MAX) return "an [error code](errors.md)";
  if (words !== undefined) return words.map((word) => code(word)).join(", ");
  if (schema.maxItems !== undefined) return `${schema.minItems ?? 0} to ${figure(schema.maxItems)} entries`;
  if (schema.minimum !== undefined && schema.maximum !== undefined && schema.maximum < NUMBER_MAX)
    return `${figure(schema.minimum)} to ${figure(schema.maximum)}`;
  if (schema.const !== undefined) return code(String(schema.const));
  if (schema.anyOf !== undefined) return schema.anyOf.map(rangeOf).join(" or ");
  return schema.type === "string" ? "text" : (schema.type ?? "");
}

function figure(value: number): string {
  return value.toLocaleString("en-US", { maximumFractionDigits: 3 });
}
