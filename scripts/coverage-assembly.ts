/**
 * Statement coverage, file by file, of the AssemblyScript and of the library for apps in TypeScript.
 * It runs the tests with counters (test/support/assembly-coverage), and exits with 1 if a test fails or
 * a file is below the bar. Given test files, it runs only those, and adds what they cover to the last run.
 */
import {
  appendFileSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { buildOwn } from "../boards/toolchain/build.ts";
import { readManifest } from "../boards/toolchain/manifest.ts";
import { CHECK_FLAGS } from "../protocols/invariants.ts";
import {
  countedModulePath,
  digestOf,
  FOLDER,
  HITS,
  readSources,
  SOURCES,
} from "../test/support/assembly-coverage/files.ts";
import {
  type CountedSource,
  countedSource,
  countingOnce,
} from "../test/support/assembly-coverage/instrument.ts";
import { LEFT_OUT, TESTS, TITLES } from "../test/support/assembly-coverage/tests.ts";
import { buildWasm, compileAssembly, flagsOf } from "./build-wasm.ts";
import { printReport } from "./coverage/report.ts";
import { WASM_MODULES } from "./entry-points.ts";
import { ROOT, runStep } from "./run-steps.ts";

const FIRMWARE_FLAGS = [
  ...["--noAssert", "--runtime", "stub", "--use", "abort=", "--exportStart", "start"],
  ...["--initialMemory", "1", "--lowMemoryLimit", "65536"],
];
/** Each further worker would spend seconds on warming up the compilers. */
const WHOLE_RUN = ["--maxWorkers=2", "-t", TITLES, ...TESTS];

const filters = process.argv.slice(2);
if (filters.length === 0) rmSync(FOLDER, { recursive: true, force: true });
mkdirSync(FOLDER, { recursive: true });
appendFileSync(HITS, "");
const { sources, hasChanged } = countSources();
await buildWasm();
for (const [name, { source, isShared }] of Object.entries(WASM_MODULES))
  await countModule(readFileSync(join(ROOT, `build/${name}.wasm`)), source, flagsOf(name, isShared));
await countModule((await buildOwn("system")).wasm, "firmware/system/index.ts", FIRMWARE_FLAGS);
await countModule((await buildOwn("system-checked")).wasm, "firmware/system/index.ts", [
  ...FIRMWARE_FLAGS,
  ...CHECK_FLAGS,
]);
await countModule((await buildOwn("mqtt")).wasm, "firmware/mqtt/index.ts", FIRMWARE_FLAGS);
await countModule((await buildOwn("runtime")).wasm, "firmware/wasm-runtime/runtime.ts", FIRMWARE_FLAGS);

const hasPassed = runStep({
  name: "tests, with counters",
  args: ["node_modules/vitest/vitest.mjs", "run", ...(filters.length > 0 ? filters : WHOLE_RUN)],
  env: {
    // Threads that start from a string ignore --import.
    NODE_OPTIONS: `--require=${JSON.stringify(join(ROOT, "test/support/assembly-coverage/preload.mjs"))}`,
    TARDIGRADE_CACHE: join(FOLDER, "cache"),
    TARDIGRADE_TESTS_WITHOUT: filters.length > 0 ? "" : LEFT_OUT.join("\n"),
  },
});

const hits = new Set(readFileSync(HITS, "utf8").split("\n"));
const report = sources.map(([path, { firstId, lines }]) => [
  path,
  { lineCount: lines.length, missed: lines.filter((_, index) => !hits.has(String(firstId + index))) },
]);
if (!printReport(Object.fromEntries(report), "statements") || !hasPassed) process.exitCode = 1;

/** A file keeps its counters from the last run until it changes. */
function countSources(): { sources: (readonly [string, CountedSource])[]; hasChanged: boolean } {
  const known = readSources();
  const knownCount = Object.keys(known).length;
  const paths = [
    ...globSync("{assembly,firmware}/**/*.ts", { cwd: ROOT, exclude: ["firmware/apps/**"] }),
    "firmware/apps/check/measurements.ts",
    ...globSync("firmware/apps/*/app.ts", { cwd: ROOT }).filter(
      (path) => readManifest(join(ROOT, path)).language !== "typescript",
    ),
  ];
  const sources = paths.sort().map((path) => {
    const plain = readFileSync(join(ROOT, path), "utf8");
    const digest = digestOf(plain);
    const nextId = Object.values(known).reduce((sum, { lines }) => sum + lines.length, 0);
    known[digest] ??= countedSource(path, plain, nextId);
    return [path, known[digest]] as const;
  });
  writeFileSync(SOURCES, JSON.stringify(known));
  return { sources, hasChanged: Object.keys(known).length > knownCount };
}

async function countModule(plain: Uint8Array, entry: string, flags: readonly string[]): Promise<void> {
  const path = countedModulePath(plain);
  if (existsSync(path) && !hasChanged) return;
  const texts = new Map(sources.map(([name, source]) => [name, countingOnce(source)]));
  const unoptimized = flags.filter((flag) => !flag.startsWith("-O"));
  writeFileSync(path, await compileAssembly([entry], unoptimized, texts));
}
