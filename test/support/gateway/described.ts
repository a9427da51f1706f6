/** Holds answers of the API to what GET /openapi.json says of them. */
import { Value } from "typebox/value";
import type { Answer } from "./api-rig.ts";

type Json = Answer["json"];

/** The schema itself, where a reference stands for it. */
export function resolved(description: Json, schema: Json): Json {
  return schema.$ref === undefined ? schema : description.components.schemas[schema.$ref.split("/").at(-1)];
}

/** Only a gateway that was started from its configuration file answers these. */
const OF_PROCESS =
  /^\/api\/(access|config\/alerts|discovery|dashboards|differences|automations|devices\/\{id}\/notes)$/;

/** What GET answers otherwise than described, fields that the description lacks included. */
export async function misfits(
  ask: (path: string) => Promise<Answer>,
  options: {
    readonly device: string;
    readonly metric: string;
    readonly isCounter?: boolean;
    readonly isProcess?: boolean;
  },
): Promise<readonly string[]> {
  const { json } = await ask("/openapi.json");
  const closed = (schema: Json): Json => {
    if (typeof schema !== "object" || schema === null) return schema;
    if (Array.isArray(schema)) return schema.map(closed);
    const parts = Object.entries(resolved(json, schema)).map(([key, value]) => [key, closed(value)]);
    const made = Object.fromEntries(parts);
    return made.properties === undefined ? made : { additionalProperties: false, ...made };
  };
  const found: string[] = [];
  const compare = async (path: string, asked: string, status: string): Promise<void> => {
    const answer = await ask(asked);
    const { schema } = json.paths[path].get.responses[status].content["application/json"];
    for (const { instancePath, message } of Value.Errors(closed(schema), answer.json))
      found.push(`${asked}${instancePath}: ${message}`);
  };
  for (const [path, { get }] of Object.entries<Json>(json.paths)) {
    if (get === undefined || /events|csv|xlsx|audit|metrics|openapi/.test(path)) continue;
    const query = /(telemetry|forecast|consumption)$/.test(path) ? `?metric=${options.metric}` : "";
    if (path.endsWith("causes")) {
      const alert = (await ask("/api/alerts")).json.alerts[0]?.id;
      await compare(path, `${path}?alert=${encodeURIComponent(alert)}`, alert === undefined ? "4XX" : "200");
      continue;
    }
    if (path.endsWith("states")) {
      const asked = path.replace("{id}", options.device);
      const [state] = Object.keys((await ask(asked.replace(/states$/, "shadow"))).json.reported);
      await compare(path, state ? `${asked}?state=${state}` : asked, state ? "200" : "4XX");
      continue;
    }
    const listed = async (list: string, key: string) => (await ask(list)).json[key][0]?.id;
    let id: string | undefined = options.device;
    if (path.includes("traces")) id = await listed("/api/traces", "traces");
    if (path.includes("releases")) id = await listed("/api/firmware", "releases");
    if (path.endsWith("/runs")) id = (await ask("/api/automations")).json.automations?.[0]?.name;
    // No period exists here.
    if (path.endsWith("notes/report")) id = undefined;
    const isRefused = path.endsWith("consumption")
      ? !options.isCounter
      : (id === undefined && path.includes("{")) || (OF_PROCESS.test(path) && !options.isProcess);
    await compare(path, path.replace(/\{\w+\}/, id ?? "none") + query, isRefused ? "4XX" : "200");
  }
  await compare("/api/devices/{id}", "/api/devices/nobody", "4XX");
  return found;
}
