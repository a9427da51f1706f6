/**
 * Plants the bugs of the concurrency models, one at a time, in a copy of the sources, and runs their tests.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { PLANTED_MODELS } from "../../test/interleavings/planted-models.ts";
import { compileAssembly, SHARED_FLAGS } from "../build-wasm.ts";
import { ROOT } from "../run-steps.ts";

const WASM = "build/models.wasm";
const COPIED = [
  "package.json",
  WASM,
  "host",
  "protocols",
  "test/interleavings",
  "test/host/concurrency",
  "test/support",
];
const RUN_MS = 120_000;
const CONFIG = {
  pool: "threads",
  bail: 1,
  testTimeout: 30_000,
  testNamePattern: "^(?!.*(the example|killed workers))",
  reporters: ["tap-flat"],
  experimental: { viteModuleRunner: false, nodeLoader: false },
};

/** Whether all were caught. */
export async function huntInModels(only: readonly string[]): Promise<boolean> {
  const copy = mkdtempSync(join(ROOT, "build/planted-"));
  const restore = (path: string) => cpSync(join(ROOT, path), join(copy, path), { recursive: true });
  const bugs = PLANTED_MODELS.flatMap(({ file, tests, bugs: own }) =>
    own.map(([name, from, to]) => ({
      file,
      tests,
      from,
      to,
      name: `${basename(tests, ".test.ts")}: ${name}`,
    })),
  ).filter(({ name }) => only.some((text) => name.includes(text)));
  let caught = 0;
  try {
    COPIED.forEach(restore);
    writeFileSync(join(copy, "vitest.config.js"), `export default ${JSON.stringify({ test: CONFIG })};`);
    const clean = runTests(
      copy,
      bugs.map(({ tests }) => tests),
    );
    if (clean.status !== 0)
      throw new Error(`The tests fail without any bug:\n${clean.stdout}${clean.stderr}`);
    for (const { name, file, tests, from, to } of bugs) {
      const source = readFileSync(join(ROOT, file), "utf8").replace(from, () => to);
      const changed = file.startsWith("assembly/") ? WASM : file;
      const compiled = () =>
        compileAssembly(["assembly/lockfree/models.ts"], SHARED_FLAGS, new Map([[file, source]]));
      writeFileSync(join(copy, changed), changed === WASM ? await compiled() : source);
      // A test by its name: a file that does not load has caught nothing.
      const by = /^not ok \d+ - (\S+ > .*?)(?: #.*)?$/m.exec(runTests(copy, [tests]).stdout)?.[1];
      restore(changed);
      console.log(by === undefined ? `MISSED  ${name}` : `caught  ${name}\n        ${by}`);
      if (by !== undefined) caught += 1;
    }
  } finally {
    rmSync(copy, { recursive: true });
  }
  console.log(`${caught} of ${bugs.length} planted bugs caught`);
  return caught === bugs.length;
}

function runTests(cwd: string, files: readonly string[]) {
  const args = [join(ROOT, "node_modules/vitest/vitest.mjs"), "run", ...new Set(files)];
  const env = { ...process.env, NODE_COMPILE_CACHE: join(cwd, "cache") };
  return spawnSync(process.execPath, args, {
    cwd,
    env,
    encoding: "utf8",
    timeout: RUN_MS,
    killSignal: "SIGKILL",
  });
}
