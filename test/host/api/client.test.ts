// @module-tag hunt
// @module-tag release
/**
 * What other people's tools make of GET /openapi.json: a linter, and a generator whose client compiles and
 * works.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { createConfig, lintFromString } from "@redocly/openapi-core";
import openapiTS, { astToString } from "openapi-typescript";
import ts from "typescript";
import { expect, test } from "vitest";
import { somePeople } from "../../support/gateway/access.ts";
import { apiRig } from "../../support/gateway/api-rig.ts";
import { ROOT } from "../../support/processes.ts";

/** As somebody would write it who has the generated types and nothing else. */
const PROGRAM = `
import createClient from "openapi-fetch";
import type { components, operations, paths } from "./api.ts";

type Telemetry = operations["getTelemetry"]["responses"][200]["content"]["application/json"];

export function lineOf(event: components["schemas"]["GatewayEvent"]): string {
  if (event.type === "restart") return event.restart.text;
  return event.type === "rollout" ? event.rollout.state : event.type;
}

export async function use(baseUrl: string, token: string) {
  const api = createClient<paths>({ baseUrl, headers: { authorization: \`Bearer \${token}\` } });
  const { data: fleet } = await api.GET("/api/devices");
  const ids: string[] = (fleet?.devices ?? []).map((device) => device.id);
  const path = { id: "gh-1" };
  const telemetry = await api.GET("/api/devices/{id}/telemetry", {
    params: { path, query: { metric: "temperature" } },
  });
  const page: Telemetry | undefined = telemetry.data;
  const values: number[] = (page?.points ?? []).map(({ value }) => value);
  const command = await api.POST("/api/devices/{id}/commands", {
    params: { path },
    body: { name: "water", args: { seconds: 5 } },
  });
  const state: "sent" | "acked" | "failed" | "timeout" | undefined = command.data?.state;
  const shadow = await api.PATCH("/api/devices/{id}/shadow", {
    params: { path, header: { "if-match": "4" } },
    body: { desired: { fan: false, old: null } },
  });
  const version: number | undefined = shadow.data?.version;
  const unknown = await api.GET("/api/devices/{id}", { params: { path: { id: "nobody" } } });
  const code: string | undefined = unknown.error?.error.code;
  return { ids, values, state, version, code };
}
`;

test("a strict linter finds nothing to say", async () => {
  await using rig = await apiRig({ token: "a-token-of-some-length" });
  const { text } = await rig.ask("/openapi.json", {
    headers: { authorization: "Bearer a-token-of-some-length" },
  });
  const config = await createConfig({ extends: ["recommended-strict"] });
  const problems = await lintFromString({ source: text, absoluteRef: "openapi.json", config });
  expect(
    problems.map(({ ruleId, message, location }) => `${ruleId} ${location[0]?.pointer}: ${message}`),
  ).toEqual([]);
});

test("a generated client compiles under --strict and works", async () => {
  const { access, tokens } = await somePeople();
  await using rig = await apiRig({ people: { access } });
  const { text } = await rig.ask("/openapi.json", { headers: { authorization: `Bearer ${tokens.viewer}` } });
  mkdirSync(join(ROOT, "build"), { recursive: true });
  // Below the repository, where the client's package is found.
  const folder = mkdtempSync(join(ROOT, "build/client-"));
  try {
    writeFileSync(join(folder, "api.ts"), astToString(await openapiTS(text)));
    const main = join(folder, "main.ts");
    writeFileSync(main, PROGRAM);
    const program = ts.createProgram([main], {
      strict: true,
      noEmit: true,
      skipLibCheck: true,
      allowImportingTsExtensions: true,
      target: ts.ScriptTarget.ES2022,
      module: ts.ModuleKind.NodeNext,
      lib: ["lib.es2022.d.ts", "lib.dom.d.ts"],
      types: [],
    });
    const found = ts.getPreEmitDiagnostics(program);
    expect(found.map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n"))).toEqual([]);

    const { use } = await import(pathToFileURL(main).href);
    expect(await use(`http://127.0.0.1:${rig.api.port}`, tokens.operator)).toEqual({
      ids: ["gh-1", "gh-2"],
      values: [20],
      state: "acked",
      version: 5,
      code: "DEVICE_UNKNOWN",
    });
  } finally {
    rmSync(folder, { recursive: true });
  }
});
