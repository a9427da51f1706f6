/** docs/reference/configuration.md: every key of tardigrade.yaml, from the schema that checks the file. */
import { configSchemaJson } from "../../host/config/schema.ts";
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

export function configurationPage(): string {
  const sections = Object.entries(configSchemaJson().properties as Record<string, Schema>);
  const rows = table(
    sections.flatMap(([name, schema]) => keysOf({ path: name, schema, isRequired: false })),
    [
      { title: "key", of: ({ path }) => code(path) },
      { title: "default", of: defaultOf },
      { title: "range", of: ({ schema }) => rangeOf(schema) },
      { title: "description", of: ({ schema }) => prose(schema.description ?? "") },
    ],
  );
  return page("host/config/schema.ts", "tardigrade.yaml", [INTRO, rows]);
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
  if (isRequired) return "*needed*";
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
