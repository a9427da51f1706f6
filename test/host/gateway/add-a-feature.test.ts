// @module-tag hunt
// @module-tag release
/** Follows docs/internals/add-a-feature.md in a copy of the source, and asks the gateway that results. */
import { spawn } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { ask } from "../../support/gateway/api-rig.ts";
import { ended, ROOT, run } from "../../support/processes.ts";
import { IS_HUNT } from "../../support/tier.ts";

const WAIT = { timeout: 60_000 };

function copyWithFeature(): string {
  const root = mkdtempSync(join(tmpdir(), "tardigrade-feature-"));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  for (const name of ["host", "protocols", "boards", "package.json", "tsconfig.json"])
    cpSync(join(ROOT, name), join(root, name), { recursive: true });
  for (const name of ["node_modules", "build", "assembly", "firmware", "scripts"])
    symlinkSync(join(ROOT, name), join(root, name));
  const page = readFileSync(join(ROOT, "docs/internals/add-a-feature.md"), "utf8");
  const steps = [...page.matchAll(/<!-- (file|list): (\S+) -->\n```ts\n([\s\S]*?)```/g)];
  for (const [, how, path = "", code = ""] of steps) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    const rest = how === "list" ? readFileSync(join(root, path), "utf8") : "";
    writeFileSync(join(root, path), code + rest.replace("FEATURES = {", "$& greetings,"));
  }
  const changes = steps.map(([, how, path = "", code = ""]) =>
    how === "file" ? dirname(path) : `${code.trim().split("\n").length} line of ${path}`,
  );
  expect(new Set(changes)).toEqual(
    new Set(["host/gateway/services/greetings", "1 line of host/gateway/assembly/feature-list.ts"]),
  );
  return root;
}

test("one folder and its place in the list give an operation over HTTP and MQTT, a live setting and a metric", async () => {
  const cwd = copyWithFeature();
  const [mqtt, http] = [await freePort(), await freePort()];
  writeFileSync(
    join(cwd, "tardigrade.yaml"),
    `mqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\nlog: { level: warn }\n`,
  );
  const child = spawn(process.execPath, ["host/cli/main.ts", "gateway", "run", "--announce"], {
    cwd,
    stdio: ["pipe", "pipe", "inherit"],
  });
  onTestFinished(() => {
    child.kill();
    return ended(child);
  });
  let announced = "";
  child.stdout.on("data", (text) => {
    announced += text;
  });
  await expect.poll(() => announced, WAIT).toContain('"ready"');
  const greet = async (body: object) => (await ask(http, "/api/greetings", { method: "POST", body })).json;
  expect(await greet({ name: "world" })).toEqual({ text: "Hello, world!" });
  expect(await greet({ nmae: "world" })).toMatchObject({ error: { code: "REQUEST_INVALID" } });

  const client = await connectAsync(`mqtt://127.0.0.1:${mqtt}`, { reconnectPeriod: 0 });
  onTestFinished(() => client.endAsync(true));
  await client.subscribeAsync("tardi/home/bridge/response/greet");
  const answer = new Promise((resolve) =>
    client.once("message", (_topic, payload) => resolve(String(payload))),
  );
  await client.publishAsync("tardi/home/bridge/request/greet", '{"name":"world"}');
  expect(await answer).toBe('{"status":"ok","data":{"text":"Hello, world!"}}');

  const set = await run(process.execPath, ["host/cli/main.ts", "config", "set", "greetings.word", "Ahoy"], {
    cwd,
  });
  expect(set.code, set.stderr).toBe(0);
  expect(await greet({ name: "world" })).toEqual({ text: "Ahoy, world!" });
  // A restart would have reset the count.
  expect((await ask(http, "/metrics")).text).toContain("\ntardigrade_greetings_total 3\n");
  expect((await ask(http, "/openapi.json")).json.paths["/api/greetings"].post.operationId).toBe("greet");
  expect((await ask(http, "/api/audit")).text).toMatch(
    /"action":"greet world"[\s\S]*"action":"POST \/api\/greetings"/,
  );
});

if (IS_HUNT)
  test("the feature compiles, and does not when a handler has no implementation", {
    timeout: 600_000,
  }, async () => {
    const cwd = copyWithFeature();
    const compile = () =>
      run(process.execPath, ["node_modules/typescript-native/bin/tsc", "-p", "tsconfig.json"], { cwd });
    const edit = (path: string, from: string, to: string) =>
      writeFileSync(join(cwd, path), readFileSync(join(cwd, path), "utf8").replace(from, to));
    writeFileSync(
      join(cwd, "tsconfig.json"),
      JSON.stringify({
        extends: join(ROOT, "tsconfig.json"),
        include: ["host/server", "host/**/*.d.ts"],
        exclude: [],
      }),
    );
    expect((await compile()).stdout).toBe("");
    edit("host/gateway/services/greetings/index.ts", "start:", "begin:");
    edit("host/gateway/assembly/feature-list.ts", "  shadows,\n", "");
    const { stdout } = await compile();
    expect(stdout).toMatch(/greetings\/index\.ts.*error/);
    expect(stdout).toMatch(/assembly\/gateway\.ts.*error.*\n.*'shadow'/);
  });
