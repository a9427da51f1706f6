// @module-tag long
// @module-tag release
/** The package as a user gets it: packed, installed into an empty folder, run by the system's own means. */

import { hash } from "node:crypto";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { freePorts } from "../../host/io/free-ports.ts";
import { packedTarball } from "../support/environments/tarball.ts";
import { installTarball } from "../support/installed-package.ts";
import { ROOT, run } from "../support/processes.ts";
import { oldestNode } from "../support/runtimes.ts";
import { IS_HUNT } from "../support/tier.ts";

/** What npx runs, without npm's own second. */
const TARDI = "./node_modules/.bin/tardi";

let folder = "";
const npm = (args: readonly string[], cwd: string) => run("npm", args, { cwd });

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-pack-"));
  cpSync(await packedTarball(), join(folder, "package.tgz"));
  await installTarball("package.tgz", folder);
}, 300_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe("in an empty folder", () => {
  test("npx tardi --help", async () => {
    const ran = await run("npx", ["tardi", "--help"], { cwd: folder });
    expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining("gateway") });
  });
  test
    .runIf(IS_HUNT)
    .each<readonly [string, object]>([
      ["--no-weather", { boards: { virtual: 1, pico: 1 } }],
      ...(IS_HUNT ? [["--sites=1", { sites: 1 }] as const] : []),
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
  test.runIf(IS_HUNT)("the example of simulation: its types, and its run in Vitest", async () => {
    const home = join(folder, "simulation");
    cpSync(join(ROOT, "docs/examples/simulation"), home, { recursive: true });
    symlinkSync(join(ROOT, "node_modules/vitest"), join(folder, "node_modules/vitest"));
    const types = await run(process.execPath, [
      join(ROOT, "node_modules/typescript-native/bin/tsc"),
      "-p",
      home,
    ]);
    expect(types).toMatchObject({ code: 0, stdout: "" });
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
    expect(ran.stdout).toMatch(/5 passed/);
  });
  test.runIf(IS_HUNT)("the built command makes a plugin and runs it in its threads", async () => {
    // Only the checkout has the tools that plugins need.
    expect(await run(process.execPath, ["scripts/build.ts"], { cwd: ROOT })).toMatchObject({ code: 0 });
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
  test.runIf(IS_HUNT)(
    "a new driver package passes its tests, and works from its tarball in a new project",
    async () => {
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
    },
    300_000,
  );
  test.runIf(IS_HUNT)(
    "a new project: its tests pass, its types hold, and the oldest Node alone builds it for a Pico",
    async () => {
      const cwd = join(folder, "hello");
      expect(await run(TARDI, ["init", "hello"], { cwd: folder })).toMatchObject({ code: 0 });
      const tested = await npm(["test"], cwd);
      expect(tested).toMatchObject({ code: 0, stdout: expect.stringMatching(/1 passed.*pass 2/s) });
      const tsc = join(ROOT, "node_modules/typescript-native/bin/tsc");
      for (const part of [".", "test"])
        expect(await run(process.execPath, [tsc, "-p", part], { cwd })).toMatchObject({
          code: 0,
          stdout: "",
        });
      const node = await oldestNode();
      const alone = (...args: string[]) =>
        run("env", [`PATH=${cwd}`, node, join(folder, TARDI), ...args, "--board", "pico"], {
          cwd,
          whenOut: (text, stop) => text.includes("ready") && stop(),
        });
      const built = await alone("build", "app.ts", "--json", "--out", "image");
      expect(built.code, built.stderr).toBe(0);
      expect(JSON.parse(built.stdout)).toMatchObject({
        name: "hello",
        used: ["commands", "log", "pins", "shadow", "storage", "telemetry"],
        warnings: [],
      });
      expect(await alone("run", "--emulated")).toMatchObject({
        code: 0,
        stdout: expect.stringContaining("ready"),
      });
      // This Node, in another folder and with nothing cached, makes the same file.
      const elsewhere = join(folder, "some where/else");
      for (const file of ["app.ts", "app.json"]) cpSync(join(cwd, file), join(elsewhere, file));
      const bare = [`PATH=${elsewhere}`, `TARDIGRADE_CACHE=${elsewhere}/cache`, process.execPath];
      const build = [join(folder, TARDI), "build", "app.ts", "--board", "pico", "--out", "image"];
      const again = await run("env", [...bare, ...build], { cwd: elsewhere });
      expect(again.code, again.stderr).toBe(0);
      const digestIn = (home: string) => hash("sha256", readFileSync(join(home, "image/hello-pico.uf2")));
      expect(digestIn(elsewhere)).toBe(digestIn(cwd));
    },
    600_000,
  );
});
