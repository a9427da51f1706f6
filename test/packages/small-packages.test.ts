// @module-tag hunt
// @module-tag release
/** The gateway package and the concurrency package, each installed from its tarball into an empty folder. */
import { spawn } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import typescript5 from "typescript-5.9";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { SMALL_PACKAGES } from "../../scripts/small-packages.ts";
import { installPacked } from "../support/installed-package.ts";
import { openOtlpReceiver } from "../support/otlp-receiver.ts";
import { ended, ROOT, run } from "../support/processes.ts";
import { until } from "../support/until.ts";
import { APP, releaseOf } from "../support/updates/releases.ts";

async function installed(name: keyof typeof SMALL_PACKAGES) {
  const folder = mkdtempSync(join(tmpdir(), `${name}-`));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [built, cwd] = [join(folder, "built"), join(folder, "user")];
  await SMALL_PACKAGES[name](built);
  const modules = await installPacked(built, cwd);
  rmSync(built, { recursive: true });
  const bytes = readdirSync(modules, { recursive: true, withFileTypes: true })
    .filter((file) => file.isFile())
    .reduce((sum, file) => sum + statSync(join(file.parentPath, file.name)).size, 0);
  const node = (...args: string[]) => run(process.execPath, args, { cwd });
  return { cwd, modules, bytes, node };
}

test("the gateway package stores, shows and backs up readings, and prepares updates", {
  timeout: 300_000,
}, async () => {
  const { cwd, modules, bytes, node } = await installed("tardigrade-gateway");
  expect(bytes).toBeLessThan(50e6);
  // The manual copies the unit from here.
  expect(readdirSync(join(modules, "tardigrade-gateway/docs/deploy"))).toContain("tardigrade.service");
  const tardi = join(modules, ".bin/tardi");
  const [[mqtt, http], collector] = await Promise.all([freePorts(2), openOtlpReceiver()]);
  onTestFinished(collector.close);
  const config = {
    mqtt: { port: mqtt },
    http: { port: http },
    plain: { families: ["tasmota"] },
    otlp: { url: collector.url, metricsSeconds: 2 },
    log: { level: "error" },
  };
  writeFileSync(join(cwd, "tardigrade.yaml"), JSON.stringify(config));
  const gateway = spawn(process.execPath, [tardi, "gateway", "run"], {
    cwd,
    stdio: ["ignore", "ignore", "inherit"],
  });
  onTestFinished(async () => {
    gateway.kill("SIGKILL");
    await ended(gateway);
  });
  const get = (path: string) =>
    fetch(`http://127.0.0.1:${http}${path}`).then(
      (response) => response.text(),
      () => "",
    );
  await until("the gateway is ready", async () => (await get("/readyz")).includes('"ready"'));
  const plug = await connectAsync(`mqtt://127.0.0.1:${mqtt}`);
  await plug.publishAsync("tele/plug/SENSOR", '{"ENERGY":{"Power":1234.5}}', { qos: 1 });
  await plug.endAsync();
  await until("the reading is shown", async () => (await get("/api/devices")).includes("1234.5"));
  expect(await get("/")).toContain("ui/main-");
  expect(await get("/openapi.json")).toContain("/api/devices");
  expect(await node(tardi, "devices", "--url", `mqtt://127.0.0.1:${mqtt}`)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("plug"),
  });
  expect(await node(tardi, "backup", "backup.tar.gz")).toMatchObject({ code: 0 });
  await until("metrics were exported", () => collector.metrics.length > 0);

  // It writes a certificate, with a library that only this step loads.
  expect(await node(tardi, "cluster", "keys", "keys")).toMatchObject({ code: 0 });

  const templates = `const { Environment } = require("node:module")
    .createRequire(${JSON.stringify(join(modules, "tardigrade-gateway/dist/chunks/any.js"))})("minijinja-js");
    new Environment().renderStr("{{ 6 * 7 }}", {})`;
  expect(await node("-p", templates)).toMatchObject({ code: 0, stdout: "42\n" });

  // This is what a rollout runs on its threads. It fails unless the image is the one that the author signed.
  writeFileSync(join(cwd, "release.wasm"), await releaseOf(1, { boards: ["pico", "virtual"] }));
  const rollout = `const { prepare, inspect } = await import("./node_modules/tardigrade-gateway/dist/release-tasks.js");
    const file = (await import("node:fs")).readFileSync("release.wasm");
    for (const board of ["pico", "virtual"]) console.log((await prepare({ file, board })).board);
    console.log((await inspect(file)).callbacks.length > 0);`;
  expect(await node("--input-type=module", "-e", rollout)).toEqual({
    code: 0,
    stdout: "pico\nvirtual\ntrue\n",
    stderr: "",
  });
  expect(await node(tardi, "build", join(ROOT, APP))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("This command needs the compiler"),
  });
});

test("the concurrency package runs the manual's examples, with their types and threads", async () => {
  const { cwd, modules, bytes, node } = await installed("tardigrade-concurrency");
  expect(readdirSync(modules).filter((name) => !name.startsWith("."))).toEqual(["tardigrade-concurrency"]);
  expect(bytes).toBeLessThan(500_000);
  const printed = {
    actors: "1200 W",
    channels: "250 readings uploaded",
    stm: "200 runs",
    tasks: "90 minutes",
  };
  for (const [name, text] of Object.entries(printed)) {
    const example = readFileSync(join(ROOT, `docs/examples/concurrency/${name}.ts`), "utf8");
    writeFileSync(join(cwd, `${name}.mts`), example.replaceAll('"tardigrade/', '"tardigrade-concurrency/'));
    expect(await node(`${name}.mts`)).toMatchObject({ code: 0, stdout: expect.stringContaining(text) });
  }
  const options = "--noEmit --strict --target es2022 --lib es2024 --module nodenext --types node".split(" ");
  const checked = await node(
    join(ROOT, "node_modules/typescript-native/bin/tsc"),
    ...options,
    "--typeRoots",
    join(ROOT, "node_modules/@types"),
    ...Object.keys(printed).map((name) => `${name}.mts`),
  );
  expect(checked).toMatchObject({ code: 0, stdout: "" });
  const { resolveModuleName, ModuleKind, sys } = typescript5;
  const commonJs = { module: ModuleKind.CommonJS };
  const { resolvedModule } = resolveModuleName(
    "tardigrade-concurrency/stm",
    join(cwd, "a.ts"),
    commonJs,
    sys,
  );
  expect(resolvedModule?.extension).toBe(".d.ts");
});
