// @module-tag slow
/**
 * tardigrade-core in other people's programs: its size, its runtimes, their bundlers and compilers. One build
 * and one install serve all cases.
 */
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BuildOptions, build } from "esbuild";
import { rollup } from "rollup";
import typescript5 from "typescript-5.9";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ERRORS } from "../../protocols/table.ts";
import { buildCorePackage, CORE_ENTRIES, CORE_PACKAGE } from "../../scripts/packaging/core-package.ts";
import { installPacked } from "../support/installed-package.ts";
import { ROOT, run } from "../support/processes.ts";
import { install, oldestNode } from "../support/runtimes.ts";
import { IS_HUNT } from "../support/tier.ts";

/** What cockatiel 4.0.0 installs. */
const BYTES_MAX = 262_000;
const SYSTEM_NODE = "/usr/bin/node";
/**
 * Each with how it begins a program: the Node that runs the tests, the oldest that `tardigrade` promises, and
 * the system's, of whatever age it is.
 */
const RUNTIMES: Readonly<Record<string, () => Promise<readonly string[]>>> = {
  "this Node": async () => [process.execPath],
  "the oldest Node": async () => [await oldestNode()],
  ...(existsSync(SYSTEM_NODE) ? { "the system's Node": async () => [SYSTEM_NODE] } : {}),
  ...(IS_HUNT
    ? {
        Bun: async () => [join(await install(join(folder, "bun"), "bun"), ".bin/bun")],
        Deno: async () => [join(await install(join(folder, "deno"), "deno"), ".bin/deno"), "run", "-A"],
      }
    : {}),
};

let folder = "";
const write = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};
const use = (get: (entry: string) => string): string => `
const { circuitBreaker, isTardigradeError, retry, timeout, wrap } = ${get("policy")};
const { placement } = ${get("hash")};
const { histogram } = ${get("stats")};
const { hybridClock } = ${get("clock")};
const { ratioSampler } = ${get("trace")};
const { ring } = ${get("lockfree")};
const main = async () => {
  const call = wrap(retry({ baseMs: 1 }), circuitBreaker(), timeout({ ms: 5000 }));
  const answer = await call.execute(async ({ attempt }) => { if (attempt < 2) throw new Error("once"); return attempt; });
  const refused = await timeout({ ms: 1 }).execute(() => new Promise(() => {})).catch((error) => error);
  const values = histogram();
  values.record(answer);
  console.log(values.quantile(1), refused.code, isTardigradeError(refused), placement({ kind: "jump", nodes: [{ id: "a" }] }).owner("k"),
    hybridClock().tick() > 0n, ratioSampler({ ratio: 1 }).sample(0, 0), ring({ schema: { id: "u8" }, capacity: 2 }).count);
};
main();
`;
const PRINTED = "2 TIMED_OUT true a true true 0\n";
const imports = CORE_ENTRIES.map((name) => `import * as ${name} from "${CORE_PACKAGE}/${name}";`).join("\n");
const esm = imports + use((name) => name);
const cjs = use((name) => `require("${CORE_PACKAGE}/${name}")`);
/**
 * What promises carry along by themselves and timers do not: an attempt that waited, a queue, a hedge, a
 * listener of the signal.
 */
const CONTEXTS = `import { AsyncLocalStorage } from "node:async_hooks";
import { bulkhead, hedge, retry, timeout } from "${CORE_PACKAGE}/policy";
const request = new AsyncLocalStorage();
const later = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const keep = async (policy, work) => {
  const kept = [1, 2, 3].map((id) => request.run(id, () => policy.execute(async (call) => (await work(call), request.getStore() === id))));
  return (await Promise.all(kept)).every(Boolean);
};
console.log(
  await keep(retry({ baseMs: 1, budget: false }), async ({ attempt }) => { if (attempt < 2) throw new Error("once"); }),
  await keep(bulkhead({ limit: 1, queue: 5 }), () => later(2)),
  await keep(hedge({ delayMs: 5, budget: false }), ({ attempt }) => later(attempt === 1 ? 50 : 1)),
  await keep({ execute: (work) => new Promise((resolve) => {
    timeout({ ms: 5 }).execute((call) => new Promise(() => call.signal.addEventListener("abort", () => resolve(work(call))))).catch(() => {});
  }) }, () => {}),
);
`;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-core-"));
  const built = join(folder, "built");
  await buildCorePackage(built);
  await installPacked(built, folder);
  rmSync(built, { recursive: true });
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test("is small, and brings nothing along", () => {
  const home = join(folder, "node_modules");
  expect(readdirSync(home).filter((name) => !name.startsWith("."))).toEqual([CORE_PACKAGE]);
  const files = globSync("**/*", { cwd: join(home, CORE_PACKAGE), withFileTypes: true });
  const bytes = files
    .filter((file) => file.isFile())
    .map((file) => statSync(join(file.parentPath, file.name)).size);
  expect(bytes.reduce((sum, size) => sum + size, 0)).toBeLessThan(BYTES_MAX);
});

test("declares nothing that only its own code calls", () => {
  const types = join(folder, "node_modules", CORE_PACKAGE, "types");
  for (const name of globSync("**/*.d.ts", { cwd: types }))
    expect(readFileSync(join(types, name), "utf8"), name).not.toMatch(/@internal|SharedExports/);
});

test("knows every error of the table, by code and by number", async () => {
  const program = `import { codeOfStatus, TardigradeError } from "${CORE_PACKAGE}/policy";
const errors = process.argv.slice(2).map((number) => new TardigradeError(codeOfStatus(-number), ""));
console.log(JSON.stringify(errors));`;
  const rows = Object.entries(ERRORS).map(([code, { number, severity, category, recovery }]) => ({
    code,
    number,
    severity,
    category,
    recovery,
  }));
  const numbers = rows.map(({ number }) => String(number));
  const ran = await run(process.execPath, [write("errors.mjs", program), ...numbers], { cwd: folder });
  expect(JSON.parse(ran.stdout)).toMatchObject(rows);
});

describe.each(Object.entries(RUNTIMES))("%s", (_, begins) => {
  let runtime = "";
  let given: readonly string[] = [];
  beforeAll(async () => {
    [runtime = "", ...given] = await begins();
  });
  test.each([
    ["import", "main.mjs", esm],
    ["require()", "main.cjs", cjs],
  ])("%s", async (_, name, text) => {
    const ran = await run(runtime, [...given, write(name, text)], { cwd: folder });
    expect(ran).toMatchObject({ code: 0, stdout: PRINTED });
  });
  test("each call keeps the context that it was made in", async () => {
    const ran = await run(runtime, [...given, write("context.mjs", CONTEXTS)], { cwd: folder });
    expect(ran).toMatchObject({ code: 0, stdout: "true true true true\n" });
  });
});

test("policies made for one call and forgotten leave no memory behind", async () => {
  const program = `import { retry } from "${CORE_PACKAGE}/policy";
const residentMb = () => { gc(); return process.memoryUsage().rss / 1e6; };
const call = async (calls) => { for (let index = 0; index < calls; index += 1) await retry().execute(async () => index); };
await call(1000);
const before = residentMb();
await call(150_000);
console.log(Math.round(residentMb() - before));`;
  const ran = await run(process.execPath, ["--expose-gc", write("forgotten.mjs", program)], { cwd: folder });
  expect(ran.code, ran.stderr).toBe(0);
  expect(Number(ran.stdout)).toBeLessThan(35);
});

describe("bundled into one file, which runs where nothing is installed", () => {
  const alone = (name: string): string => {
    mkdirSync(join(folder, "bundles"), { recursive: true });
    return join(folder, "bundles", name);
  };
  const prints = async (outfile: string) =>
    expect(await run(process.execPath, [outfile], { cwd: tmpdir() })).toMatchObject({
      code: 0,
      stdout: PRINTED,
    });

  test.each<[string, BuildOptions]>([
    ["esm.mjs", { format: "esm", platform: "node" }],
    ["cjs.cjs", { format: "cjs", platform: "node" }],
    ["browser.mjs", { format: "esm", platform: "browser", minify: true }],
  ])("esbuild, %s", async (name, options) => {
    const outfile = alone(name);
    await build({
      entryPoints: [write("entry.mjs", esm)],
      bundle: true,
      outfile,
      logLevel: "error",
      ...options,
    });
    await prints(outfile);
  });
  test("esbuild, from require()", async () => {
    const outfile = alone("required.cjs");
    await build({
      entryPoints: [write("entry.cjs", cjs)],
      bundle: true,
      outfile,
      platform: "node",
      logLevel: "error",
    });
    await prints(outfile);
  });
  test("rollup, es and cjs", async () => {
    const { resolve } = createRequire(join(folder, "package.json"));
    const bundle = await rollup({
      input: write("entry.mjs", esm),
      plugins: [
        {
          name: "packages",
          resolveId: (id) => (id.startsWith(CORE_PACKAGE) ? resolve(id) : undefined),
        },
      ],
    });
    for (const [format, name] of [["es", "rollup.mjs"] as const, ["cjs", "rollup.cjs"] as const]) {
      const outfile = alone(name);
      await bundle.write({ file: outfile, format, inlineDynamicImports: true });
      await prints(outfile);
    }
  });
});

test("each way over from another library prints the same before and after", async () => {
  const home = join(folder, "migration");
  cpSync(join(ROOT, "docs/examples/migration"), home, { recursive: true });
  mkdirSync(join(home, "node_modules"));
  const names = ["cockatiel", "opossum", "p-retry", "bottleneck"];
  for (const name of names) symlinkSync(join(ROOT, "node_modules", name), join(home, "node_modules", name));
  // One process for all of them.
  const driver = write(
    "migration/all.mjs",
    `const printed = {};
for (const name of ${JSON.stringify(names)}) for (const when of ["before", "after"]) {
  const lines = (printed[name] ??= {})[when] = [];
  console.log = (...said) => lines.push(said.join(" "));
  await import(\`./\${name}-\${when}.ts\`);
}
process.stdout.write(JSON.stringify(printed));`,
  );
  const ran = await run(process.execPath, [driver], { cwd: home });
  expect(ran.code, ran.stderr).toBe(0);
  const printed = JSON.parse(ran.stdout) as Record<string, { before: string[]; after: string[] }>;
  for (const name of names) {
    expect(printed[name]?.after, name).toEqual(printed[name]?.before);
    expect(printed[name]?.after.length, name).toBeGreaterThan(1);
  }
});

describe("types, without the DOM library", () => {
  const program = `
import {
  circuitBreaker, fallback, rateLimit, timeout, wrap, type QueuedRateLimit, type RateLimit, type RateLimitOptions, type TimeoutOptions,
} from "${CORE_PACKAGE}/policy";
import { attach, ring, space } from "${CORE_PACKAGE}/lockfree";
import { histogram } from "${CORE_PACKAGE}/stats";
${CORE_ENTRIES.map((name) => `export * as ${name} from "${CORE_PACKAGE}/${name}";`).join("\n")}
const call = wrap(fallback({ value: undefined }), circuitBreaker(), timeout({ ms: 5 }));
export const state: Promise<number | undefined> = call.execute(async ({ signal }) => (signal.aborted ? 1 : 2));
export const count: number = ring({ schema: { id: "u8" }, capacity: 2 }).count + histogram().total;
const { handle } = ring({ schema: { id: "u8" }, capacity: 2 }, space({ bytes: 4096 }));
export const isPushed: boolean = attach(handle).producer().tryPush({ id: 1 });
// @ts-expect-error a handle is not a space
ring({ schema: { id: "u8" }, capacity: 2 }, handle);
// @ts-expect-error it may be undefined
export const wrong: Promise<number> = call.execute(async () => 1);

// @ts-expect-error a token bucket has no queue to wait in
rateLimit({ limit: 5, maxWaitMs: 100 });
// @ts-expect-error nor has a window
rateLimit({ limit: 5, maxWaitMs: 100, algorithm: "fixed-window" });
// @ts-expect-error it is burst
rateLimit({ limit: 5, burts: 1 });
// @ts-expect-error neither
timeout({});
// @ts-expect-error both
timeout({ ms: 5, adaptive: { maxMs: 9 } });
// @ts-expect-error it is strategy
timeout({ ms: 5, stratgy: "forced" });
// @ts-expect-error a text
timeout({ ms: "5" });
export const waits: QueuedRateLimit = rateLimit({ limit: 5, maxWaitMs: 100, algorithm: "gcra", exactTime: true });
export const refuses: RateLimit = rateLimit({ limit: 5, periodMs: 100, name: "mine" });
export const follows = [timeout({ adaptive: { maxMs: 9 } }), timeout({ ms: 5, strategy: "cooperative" })];
// Options that come from elsewhere are known by their type alone.
export const later = (limit: RateLimitOptions, time: TimeoutOptions) => [rateLimit(limit), timeout(time)];
`;
  const COMPILERS = { "5.9": "typescript-5.9", newest: "typescript-native" };
  const KINDS = { node16: "node16", nodenext: "nodenext", esnext: "bundler" };
  test.each(Object.entries(COMPILERS).filter(([version]) => IS_HUNT || version === "newest"))(
    "TypeScript %s: node16, nodenext and bundler",
    async (_, name) => {
      const files = [write("typed.mts", program), write("typed.cts", program)];
      const configs = Object.entries(KINDS).map(([module, moduleResolution]) => {
        const compilerOptions = {
          // Node's own declarations take the older compiler seconds: the newest checks ours and theirs.
          skipLibCheck: name !== COMPILERS.newest,
          ...{ module, moduleResolution, strict: true, noEmit: true, target: "es2022", lib: ["es2024"] },
          ...{ types: ["node"], typeRoots: [join(ROOT, "node_modules/@types")] },
          tsBuildInfoFile: `./${name}.${module}.tsbuildinfo`,
        };
        return write(`tsconfig.${name}.${module}.json`, JSON.stringify({ compilerOptions, files }));
      });
      // In one process, which reads the declarations once.
      const tsc = join(ROOT, `node_modules/${name}/bin/tsc`);
      const checked = await run(process.execPath, [tsc, "--build", "--verbose", ...configs]);
      expect(checked.code, checked.stdout).toBe(0);
      expect(checked.stdout.match(/Building project/g)).toHaveLength(configs.length);
    },
  );

  test("TypeScript 5 finds each entry point with `module: commonjs`, which ignores `exports`", () => {
    const options = { module: typescript5.ModuleKind.CommonJS };
    const typesOf = (name: string) =>
      typescript5.resolveModuleName(`${CORE_PACKAGE}/${name}`, join(folder, "a.ts"), options, typescript5.sys)
        .resolvedModule?.resolvedFileName;
    for (const name of CORE_ENTRIES) expect(typesOf(name)).toMatch(`/types/host/exports/${name}.d.ts`);
  });
});
