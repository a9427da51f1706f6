/** Compares the API's responses with GET /openapi.json, which also supplies the list of routes. */
import { Value } from "typebox/value";
import type { Answer } from "./api-rig.ts";

type Json = Answer["json"];

/** The schema itself, where a reference stands for it. */
export function resolved(description: Json, schema: Json): Json {
  return schema.$ref === undefined ? schema : description.components.schemas[schema.$ref.split("/").at(-1)];
}

type Ask = (path: string) => Promise<Answer>;

interface Subject {
  readonly device: string;
  readonly metric: string;
  readonly isCounter?: boolean;
  /** A gateway that was started from its configuration file has every feature. */
  readonly isProcess?: boolean;
}

const LACKS_FEATURE = /is not turned on|is simulated or embedded/;

/**
 * Requests every route that returns JSON for GET, and lists where a response differs from its description. A
 * field that the description lacks is a difference too. A route must succeed, except if the gateway lacks the
 * feature or has nothing that a required parameter could name.
 */
export async function misfits(ask: Ask, subject: Subject): Promise<readonly string[]> {
  const { json } = await ask("/openapi.json");
  const found: string[] = [];
  const compare = async (get: Json, url: string, isRefused: boolean): Promise<void> => {
    const answer = await ask(url);
    const isOff = !subject.isProcess && LACKS_FEATURE.test(answer.json.error?.message ?? "");
    const { schema } = get.responses[isRefused || isOff ? "4XX" : "200"].content["application/json"];
    for (const { instancePath, message } of Value.Errors(closed(json, schema), answer.json))
      found.push(`${url}${instancePath}: ${message}`);
  };
  const examples = await examplesOf(ask, subject);
  for (const [path, { get }] of Object.entries<Json>(json.paths)) {
    if (get?.responses[200].content["application/json"] === undefined || path.endsWith("api.json")) continue;
    const query = new URLSearchParams();
    let url = path;
    let isRefused = false;
    for (const { name, required, description, in: place } of get.parameters ?? []) {
      if (!required) continue;
      const kind = place === "path" ? (path.split(`/{${name}}`)[0]?.split("/").at(-1) ?? "") : name;
      const value = /is a counter/.test(description) && !subject.isCounter ? undefined : examples[kind];
      isRefused ||= value === undefined;
      if (place === "path") url = url.replace(`{${name}}`, encodeURIComponent(value ?? "none"));
      else if (value !== undefined) query.set(name, value);
    }
    await compare(get, query.size > 0 ? `${url}?${query}` : url, isRefused);
  }
  await compare(json.paths["/api/devices/{id}"].get, "/api/devices/nobody", true);
  return found;
}

/** Finds things that exist. The key is a query parameter's name, or the word before a path's parameter. */
async function examplesOf(ask: Ask, subject: Subject): Promise<Record<string, string | undefined>> {
  const first = async (path: string, list: string): Promise<Json> => (await ask(path)).json[list]?.[0];
  return {
    devices: subject.device,
    metric: subject.metric,
    state: Object.keys((await ask(`/api/devices/${subject.device}/shadow`)).json.reported)[0],
    alert: (await first("/api/alerts", "alerts"))?.id,
    traces: (await first("/api/traces", "traces"))?.id,
    releases: (await first("/api/firmware", "releases"))?.id,
    automations: (await first("/api/automations", "automations"))?.name,
  };
}

/** Returns the schema with its references resolved, and with further fields forbidden. */
export function closed(description: Json, schema: Json): Json {
  if (typeof schema !== "object" || schema === null) return schema;
  if (Array.isArray(schema)) return schema.map((item) => closed(description, item));
  const made = Object.fromEntries(
    Object.entries(resolved(description, schema)).map(([key, value]) => [key, closed(description, value)]),
  );
  return made.properties === undefined ? made : { additionalProperties: false, ...made };
}
