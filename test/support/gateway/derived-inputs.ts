/** Makes requests from nothing but their schemas, so that a test can try operations that it does not know. */

export interface Schema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly minimum?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
}

export type Input = Readonly<Record<string, unknown>>;
/** The values to try, by the name of the field. */
export type Candidates = ReadonlyMap<string, readonly unknown[]>;

/** These fields choose devices, so they are tried with each candidate also where they are optional. */
const CHOOSERS = ["device", "tag", "target"];

/** Returns every combination of the candidates for the required fields and the choosers. */
export function inputsFor({ properties = {}, required = [] }: Schema, candidates: Candidates): Input[] {
  let inputs: Input[] = [{}];
  for (const [name, schema] of Object.entries(properties)) {
    const isRequired = required.includes(name) && schema.default === undefined;
    if (!isRequired && !CHOOSERS.includes(name)) continue;
    const values = (schema.enum ? undefined : candidates.get(name)) ?? [plainValue(schema)];
    const filled = inputs.flatMap((input) => values.map((value) => ({ ...input, [name]: value })));
    inputs = isRequired ? filled : [...inputs, ...filled];
  }
  return inputs;
}

/** Adds the strings in an answer to the candidates for fields of the same name. That is how ids are found. */
export function harvest(value: unknown, into: Map<string, unknown[]>, name = ""): void {
  if (typeof value === "string") into.set(name, [...new Set([...(into.get(name) ?? []), value])]);
  else if (Array.isArray(value)) for (const item of value) harvest(item, into, name);
  else if (typeof value === "object" && value !== null)
    for (const [key, item] of Object.entries(value)) harvest(item, into, key);
}

function plainValue(schema: Schema): unknown {
  if (schema.enum !== undefined) return schema.enum[0];
  switch ([schema.type].flat()[0]) {
    case "number":
    case "integer":
      return Math.max(schema.minimum ?? 1, 1);
    case "boolean":
      return true;
    case "array":
      return [];
    case "object":
      return inputsFor(schema, new Map())[0];
    default:
      return "x";
  }
}

export interface Route {
  readonly id: string;
  readonly method: string;
  readonly path: string;
  /** The fields of its path, its query and its body. The `id` of a device's path is the field `device`. */
  readonly input: Schema;
}

interface Described {
  readonly operationId: string;
  readonly parameters?: readonly { name: string; in: string; required?: boolean; schema: Schema }[];
  readonly requestBody?: { content: Record<string, { schema: Schema & { $ref?: string } }> };
}

export function routesOf(openApi: {
  paths: Record<string, Record<string, Described>>;
  components: { schemas: Record<string, Schema> };
}): Route[] {
  return Object.entries(openApi.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { operationId, parameters = [], requestBody }]) => {
      const given = requestBody?.content["application/json"]?.schema;
      const body = openApi.components.schemas[given?.$ref?.split("/").at(-1) ?? ""] ?? given;
      const isOfDevice = path.startsWith("/api/devices/{id}");
      const fields = parameters
        .filter((one) => one.in !== "header")
        .map((one) => ({ ...one, name: isOfDevice && one.name === "id" ? "device" : one.name }));
      return {
        id: operationId,
        method: method.toUpperCase(),
        path: path.replace("/api/devices/{id}", "/api/devices/{device}"),
        input: {
          properties: {
            ...Object.fromEntries(fields.map(({ name, schema }) => [name, schema])),
            ...body?.properties,
          },
          required: [
            ...fields.filter((one) => one.required).map(({ name }) => name),
            ...(body?.required ?? []),
          ],
        },
      };
    }),
  );
}

/** Returns the path and the body of a request. */
export function requestOf({ method, path }: Route, input: Input): [path: string, body?: Input] {
  const filled = path.replace(/\{(\w+)\}/g, (_part, name: string) => encodeURIComponent(String(input[name])));
  const rest = Object.entries(input).filter(([name]) => !path.includes(`{${name}}`));
  if (method === "POST" || method === "PATCH") return [filled, Object.fromEntries(rest)];
  return [`${filled}?${new URLSearchParams(rest.map(([name, value]) => [name, String(value)]))}`];
}
