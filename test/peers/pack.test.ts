// @module-tag long
// @module-tag variants
/** The package as a user gets it: packed, installed into an empty folder, run by the system's own means. */
import { hash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { CORE_LIBRARY, LIBRARY } from "../../scripts/entry-points.ts";
import { installPacked } from "../support/installed-package.ts";
import { ROOT, run } from "../support/processes.ts";
import { oldestNode } from "../support/runtimes.ts";
import { IS_DEEP } from "../support/tier.ts";

/** What npx runs, without npm's own second. */
const TARDI = "./node_modules/.bin/tardi";

let folder = "";
const npm = (args: readonly string[], cwd: string) => run("npm", args, { cwd });
const node = (source: string) =>
  run(process.execPath, ["--input-type=module", "-e", source], { cwd: folder });

/** Imports of every type that was ever released; of what runs elsewhere, of every name. */
function releasedTypes(where: "host" | "firmware" | "plugin"): readonly string[] {
  const released = JSON.parse(readFileSync(join(ROOT, "test/fixtures/released-types.json"), "utf8"));
  return Object.entries(released as Record<string, readonly string[]>)
    .filter(([entry]) => (/^(firmware|plugin)/.exec(entry)?.[0] ?? "host") === where)
    .map(([entry, names], at) => {
      const own = names.map((name) => `${name} as ${name}${at}`);
      return `export ${where === "host" ? "type " : ""}{ ${own.join(", ")} } from "tardigrade/${entry}";`;
    });
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-pack-"));
  const built = await run(process.execPath, ["scripts/build.ts"], { cwd: ROOT });
  expect(built.code, built.stderr).toBe(0);
  await installPacked(ROOT, folder);
}, 300_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe("in an empty folder", () => {
  test("npx tardi --help", async () => {
    const ran = await run("npx", ["tardi", "--help"], { cwd: folder });
    expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining("gateway") });
  });
  test.each([
    ["--no-weather", { boards: { virtual: 1, pico: 1 } }],
    ["--sites=1", { sites: 1 }],
  ])("tardi start %s needs nothing else installed", { timeout: 300_000 }, async (option, expected) => {
    const [mqtt, http] = await freePorts(2);
    const args = `start ${option} --for 3 --virtual 1 --json --port ${mqtt} --http-port ${http}`;
    const { code, stdout, stderr } = await run(TARDI, args.split(" "), { cwd: folder });
    expect(code, stderr).toBe(0);
    const report = JSON.parse(stdout);
    const counts = report.telemetry ?? report;
    expect(report).toMatchObject(expected);
    expect(counts).toMatchObject({ stored: counts.produced, lost: 0, duplicated: 0 });
    expect(counts.produced).toBeGreaterThan(0);
  });
  test("a bill of materials with what is bundled and what is installed, and no development tool", () => {
    const { components } = JSON.parse(
      readFileSync(join(folder, "node_modules/tardigrade/dist/bom.cdx.json"), "utf8"),
    );
    const names = components.map(({ name }: { name: string }) => name);
    expect(names).toEqual(expect.arrayContaining(["typebox", "preact", "mqtt", "mqtt-packet", "lmdb"]));
    expect(names).not.toContain("vitest");
  });
  test("licences of what is bundled", () => {
    const notices = readFileSync(
      join(folder, "node_modules/tardigrade/dist/THIRD-PARTY-NOTICES.txt"),
      "utf8",
    );
    for (const name of [
      "typebox",
      "preact",
      "uplot",
      "avr8js",
      "assemblyscript",
      "@observablehq/sample-datasets",
    ])
      expect(notices).toMatch(new RegExp(`^${name} [0-9.]+ \\([^)]+\\)$`, "m"));
    expect(notices.match(/Copyright/gi)?.length).toBeGreaterThan(4);
  });
  test("a Node that is too old is told which will do", async () => {
    const old = 'data:text/javascript,Object.defineProperty(process.versions,"node",{value:"18.20.8"})';
    const cli = join(folder, "node_modules/tardigrade/dist/cli.js");
    const ran = await run(process.execPath, ["--import", old, cli, "doctor"]);
    expect(ran).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/not run on Node 18.20.8. Install Node 22.18/),
    });
  });
  test("a policy import", async () => {
    const ran = await node(`import { circuitBreaker, retry, wrap } from "tardigrade/policy";
      const call = wrap(retry({ attempts: 3 }), circuitBreaker({ openMs: 1000 }));
      let n = 0;
      console.log(await call.execute(async () => { n += 1; if (n < 2) throw new Error("once"); return "answer " + n; }));`);
    expect(ran).toMatchObject({ code: 0, stdout: "answer 2\n" });
  });
  test("statistics, clocks and samplers", async () => {
    const ran = await node(`import { histogram } from "tardigrade/stats";
      import { hybridClock } from "tardigrade/clock";
      import { ratioSampler } from "tardigrade/trace";
      const latencies = histogram();
      latencies.record(7);
      const clock = hybridClock();
      console.log(latencies.quantile(0.5), clock.tick() < clock.tick(), ratioSampler({ ratio: 1 }).sample(0, 0));`);
    expect(ran).toMatchObject({ code: 0, stdout: "7 true true\n" });
  });
  test("every name that was ever released", async () => {
    const released = join(ROOT, "test/fixtures/released-exports.json");
    const ran = await node(`import { readFileSync } from "node:fs";
      const released = JSON.parse(readFileSync(${JSON.stringify(released)}, "utf8"));
      for (const [entry, names] of Object.entries(released)) {
        const now = await import("tardigrade/" + entry);
        for (const name of names) if (!(name in now)) console.log(entry, name);
      }
      for (const path of ["package.json", "firmware/tsconfig.json", "plugin/tsconfig.json"])
        readFileSync(new URL(import.meta.resolve("tardigrade/" + path)));`);
    expect(ran).toMatchObject({ code: 0, stdout: "" });
  });
  test("a program of version 0.1.0", async () => {
    cpSync(join(ROOT, "test/released/programs/library.mjs"), join(folder, "library.mjs"));
    const ran = await run(process.execPath, ["library.mjs"], { cwd: folder });
    expect(ran).toMatchObject({
      code: 0,
      stdout: [
        "policy true 2",
        "error BREAKER_OPEN BREAKER_OPEN",
        "recovery string",
        "stats 7 7",
        "clock true object string",
        "hash true",
        "lockfree 2 21.5",
        "sim undefined",
        "",
      ].join("\n"),
    });
  });
  test("require(), and the types of every entry point without the DOM library", async () => {
    const names = Object.keys({ ...CORE_LIBRARY, ...LIBRARY });
    const entries = names.map((name) => `tardigrade/${name}`);
    const required = `console.log(${names.map((name) => `typeof require("tardigrade/${name}")`).join(", ")})`;
    const ran = await run(process.execPath, ["--input-type=commonjs", "-e", required], { cwd: folder });
    expect(ran).toMatchObject({ code: 0, stdout: `${names.map(() => "object").join(" ")}\n` });
    const program = entries.map((entry, at) => `export * as entry${at} from "${entry}";`);
    writeFileSync(join(folder, "all.mts"), [...program, ...releasedTypes("host")].join("\n"));
    const options = ["--noEmit", "--strict", "--target", "es2022", "--lib", "es2024", "--module", "nodenext"];
    const types = ["--types", "node", "--typeRoots", join(ROOT, "node_modules/@types"), "all.mts"];
    const tsc = join(ROOT, "node_modules/typescript-native/bin/tsc");
    const checked = await run(process.execPath, [tsc, ...options, ...types], { cwd: folder });
    expect(checked).toMatchObject({ code: 0, stdout: "" });
  });
  test.each([
    ["actors", "1200 W"],
    ["tasks", "90 minutes"],
  ])("the example of %s finds its threads", async (name, told) => {
    cpSync(join(ROOT, `docs/examples/concurrency/${name}.ts`), join(folder, `${name}.mts`));
    const ran = await run(process.execPath, [`${name}.mts`], { cwd: folder });
    expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining(told) });
  });
  test("the example of simulation: its types, and its run in Vitest", async () => {
    const home = join(folder, "simulation");
    cpSync(join(ROOT, "docs/examples/simulation"), home, { recursive: true });
    symlinkSync(join(ROOT, "node_modules/vitest"), join(folder, "node_modules/vitest"));
    const types = await run(process.execPath, [
      join(ROOT, "node_modules/typescript-native/bin/tsc"),
      "-p",
      home,
    ]);
    expect(types).toMatchObject({ code: 0, stdout: "" });
    // The test of an app beside it takes seconds to compile.
    if (IS_DEEP)
      cpSync(join(folder, "node_modules/tardigrade/firmware/apps/light"), home, { recursive: true });
    const vitest = [
      join(ROOT, "node_modules/vitest/vitest.mjs"),
      "run",
      "--root",
      home,
      "--testTimeout=60000",
    ];
    const ran = await run(process.execPath, vitest, { cwd: home });
    expect(ran.code, ran.stdout + ran.stderr).toBe(0);
    expect(ran.stdout).toMatch(IS_DEEP ? /5 passed/ : /2 passed/);
  });
  test("an editor finds no false errors in firmware, and real ones", async () => {
    const home = join(folder, "edited");
    mkdirSync(home);
    writeFileSync(
      join(home, "tsconfig.json"),
      '{ "extends": "tardigrade/firmware/tsconfig.json", "include": ["*.ts"] }',
    );
    const good =
      'import { every, metric } from "tardigrade/firmware";\nconst level = metric("level", "%");\nfunction tick(): void { level.record(f64(u8(5.5.toString().length))); }\nexport function setup(): void { every(1000, tick); }\n';
    writeFileSync(join(home, "released.ts"), releasedTypes("firmware").join("\n"));
    const plugin = join(folder, "edited-plugin");
    mkdirSync(plugin);
    writeFileSync(
      join(plugin, "tsconfig.json"),
      '{ "extends": "tardigrade/plugin/tsconfig.json", "include": ["*.ts"] }',
    );
    writeFileSync(join(plugin, "released.ts"), releasedTypes("plugin").join("\n"));
    const newest = join(ROOT, "node_modules/typescript-native/bin/tsc");
    expect(await run(process.execPath, [newest, "-p", plugin])).toMatchObject({ code: 0, stdout: "" });
    // 6 and 7: they take AssemblyScript's types differently.
    writeFileSync(join(home, "good.ts"), good);
    writeFileSync(join(home, "wrong.ts"), good.replace("every(1000, tick)", 'every("often", tick)'));
    for (const compiler of ["typescript", "typescript-native"]) {
      const tsc = join(ROOT, "node_modules", compiler, "bin/tsc");
      const { stdout } = await run(process.execPath, [tsc, "-p", home, "--pretty", "false"]);
      expect(stdout.match(/^\S+: error .*$/gm), stdout).toHaveLength(1);
      expect(stdout).toMatch(/^\S*wrong\.ts\(4,\d+\): error TS2345/);
    }
  });
  test("the built command makes a plugin and runs it in its threads", async () => {
    const cli = join(ROOT, "dist/cli.js");
    const out = join(folder, "lora.wasm");
    const source = join(ROOT, "docs/examples/plugins/lora.ts");
    const built = await run(process.execPath, [cli, "plugin", "build", source, "--out", out]);
    expect(built.code, built.stderr).toBe(0);
    const message = ["--topic", "lora/a/up", "--hex", "0367 0110", "--time", "5000", "--json"];
    const ran = await run(process.execPath, [cli, "plugin", "run", out, ...message]);
    expect(ran.code, ran.stderr).toBe(0);
    expect(JSON.parse(ran.stdout).decoded.readings).toEqual([
      { metric: "temperature-3", unit: "Cel", value: 27.2 },
    ]);
    // Nobody who has no plugins installs what they need.
    const without = await run(TARDI, ["plugin", "run", out, ...message], { cwd: folder });
    expect(without).toMatchObject({ code: 1, stderr: expect.stringContaining("DEPENDENCY_MISSING") });
    expect(without.stderr).toContain("npm install @bytecodealliance/jco-transpile");
  });
  test("a new driver package passes its tests, and works from its tarball in a new project", async () => {
    const [driver, cwd] = [join(folder, "my-sensor"), join(folder, "cellar")];
    const succeeds = async (running: ReturnType<typeof run>) => {
      const { code, stdout, stderr } = await running;
      expect(code, stdout + stderr).toBe(0);
      return stdout;
    };
    await succeeds(run(TARDI, ["init", driver, "--driver"], { cwd: folder }));
    await succeeds(npm(["test"], driver));
    await succeeds(npm(["pack"], driver));
    await succeeds(run(TARDI, ["init", cwd], { cwd: folder }));
    await succeeds(
      npm(["install", "--offline", "--no-audit", "--omit=dev", "../my-sensor/my-sensor-0.1.0.tgz"], cwd),
    );
    for (const file of ["app.ts", "app.json", "wiring.yaml", "measure.test.yaml"])
      writeFileSync(
        join(cwd, file),
        readFileSync(join(driver, file), "utf8").replace(/\.\/(driver|part.mjs)/, "my-sensor"),
      );
    rmSync(driver, { recursive: true });
    await succeeds(run(process.execPath, [join(ROOT, "node_modules/typescript-native/bin/tsc")], { cwd }));
    for (const board of ["virtual", "pico"])
      expect(
        await succeeds(run(join(folder, TARDI), ["test", "measure.test.yaml", "--board", board], { cwd })),
      ).toContain("1 passed");
  }, 300_000);
  test("a new project: its tests pass, its types hold, and Node alone builds and runs it for a Pico", async () => {
    const cwd = join(folder, "hello");
    expect(await run(TARDI, ["init", "hello"], { cwd: folder })).toMatchObject({ code: 0 });
    const tested = await npm(["test"], cwd);
    expect(tested).toMatchObject({ code: 0, stdout: expect.stringMatching(/1 passed.*pass 1/s) });
    const tsc = join(ROOT, "node_modules/typescript-native/bin/tsc");
    for (const part of [".", "test"])
      expect(await run(process.execPath, [tsc, "-p", part], { cwd })).toMatchObject({ code: 0, stdout: "" });
    const alone = (...args: string[]) =>
      run("env", [`PATH=${cwd}`, process.execPath, join(folder, TARDI), ...args, "--board", "pico"], {
        cwd,
        whenOut: (text, stop) => text.includes("ready") && stop(),
      });
    const built = await alone("build", "app.ts", "--json", "--out", "image");
    expect(built.code, built.stderr).toBe(0);
    expect(JSON.parse(built.stdout)).toMatchObject({
      name: "hello",
      used: ["commands", "log", "pins", "telemetry"],
      warnings: [],
    });
    expect(await alone("run", "--emulated")).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("ready"),
    });
    // The oldest Node, in another folder and with nothing cached, makes the same file.
    const elsewhere = join(folder, "some where/else");
    for (const file of ["app.ts", "app.json"]) cpSync(join(cwd, file), join(elsewhere, file));
    const bare = [`PATH=${elsewhere}`, `TARDIGRADE_CACHE=${elsewhere}/cache`, await oldestNode()];
    const build = [join(folder, TARDI), "build", "app.ts", "--board", "pico", "--out", "image"];
    const again = await run("env", [...bare, ...build], { cwd: elsewhere });
    expect(again.code, again.stderr).toBe(0);
    const digestIn = (home: string) => hash("sha256", readFileSync(join(home, "image/hello-pico.uf2")));
    expect(digestIn(elsewhere)).toBe(digestIn(cwd));
  }, 600_000);
});
