// @module-tag slow
/** The installed package has its licences, and every name and type of the last release that the changelog does not remove. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { CORE_LIBRARY, LIBRARY } from "../../scripts/entry-points.ts";
import { isAnnounced, pinned } from "../released/surface/changelog.ts";
import { scratchFolder } from "../support/command-line.ts";
import { packedTarball } from "../support/environments/tarball.ts";
import { installTarball } from "../support/installed-package.ts";
import { ROOT, run } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";

const folder = scratchFolder();
const node = (source: string) =>
  run(process.execPath, ["--input-type=module", "-e", source], { cwd: folder });

const { exports } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
const entryExists = (entry: string) => `./${entry}` in exports;

function keptNames(pin: "types" | "values"): readonly (readonly [string, readonly string[]])[] {
  return Object.entries(pinned(pin))
    .filter(([entry]) => entryExists(entry) || !isAnnounced(`tardigrade/${entry}`))
    .map(([entry, names]) => [entry, names.filter((name) => !isAnnounced(name))]);
}

/** Imports of every released type; of what runs elsewhere, of every name. */
function releasedTypes(where: "host" | "firmware" | "plugin"): readonly string[] {
  return keptNames("types")
    .filter(([entry]) => (/^(firmware|plugin)/.exec(entry)?.[0] ?? "host") === where)
    .map(([entry, names], at) => {
      const own = names.map((name) => `${name} as ${name}${at}`);
      return `export ${where === "host" ? "type " : ""}{ ${own.join(", ")} } from "tardigrade/${entry}";`;
    });
}

beforeAll(async () => {
  cpSync(await packedTarball(), join(folder, "package.tgz"));
  await installTarball("package.tgz", folder);
}, 300_000);

describe("in an empty folder", () => {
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
      stderr: expect.stringMatching(/not run on Node 18.20.8. Install Node 26/),
    });
  });
  test("a policy import", async () => {
    const ran = await node(`import { circuitBreaker, retry, wrap } from "tardigrade/policy";
      const call = wrap(retry({ attempts: 3 }), circuitBreaker({ openMs: 1000 }));
      let n = 0;
      console.log(await call.execute(async () => { n += 1; if (n < 2) throw new Error("once"); return "answer " + n; }));`);
    expect(ran).toMatchObject({ code: 0, stdout: "answer 2\n" });
  });
  test("one call of instrument() reaches the separate bundles of policies and actors", async () => {
    const ran = await node(`import { trace } from "@opentelemetry/api";
      import { TracerProvider } from "@opentelemetry/sdk-trace";
      import { actorSystem } from "tardigrade/actors";
      import { instrument } from "tardigrade/opentelemetry";
      import { retry } from "tardigrade/policy";
      const printer = { onStart: (span) => console.log(span.name), onEnd() {} };
      trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [printer] }));
      instrument();
      const ref = actorSystem().spawn(() => ({ ping() {} }));
      await retry().execute(() => ref.ask("ping"));`);
    expect(ran).toMatchObject({ code: 0, stdout: "policy retry\nactor actor ping\n" });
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
  test("every name of the last release", async () => {
    const ran = await node(`import { readFileSync } from "node:fs";
      for (const [entry, names] of ${JSON.stringify(keptNames("values"))}) {
        const now = await import("tardigrade/" + entry);
        for (const name of names) if (!(name in now)) console.log(entry, name);
      }
      for (const path of ["package.json", "firmware/tsconfig.json", "plugin/tsconfig.json"])
        readFileSync(new URL(import.meta.resolve("tardigrade/" + path)));`);
    expect(ran).toMatchObject({ code: 0, stdout: "" });
  });
  test("a program that uses the library", async () => {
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
    for (const compiler of [...(IS_HUNT ? ["typescript"] : []), "typescript-native"]) {
      const tsc = join(ROOT, "node_modules", compiler, "bin/tsc");
      const { stdout } = await run(process.execPath, [tsc, "-p", home, "--pretty", "false"]);
      expect(stdout.match(/^\S+: error .*$/gm), stdout).toHaveLength(1);
      expect(stdout).toMatch(/^\S*wrong\.ts\(4,\d+\): error TS2345/);
    }
  });
});
