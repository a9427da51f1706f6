/**
 * `npm run build`: what is published, in dist/. Node strips no types inside node_modules, so esbuild bundles
 * ours and leaves the dependencies alone; tsc writes the declarations of the public entry points.
 * An argument names another folder that gets the dist/.
 */
import { spawnSync } from "node:child_process";
import { chmodSync, copyFileSync, globSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { BILL_FILE } from "../boards/toolchain/component/bill-of-materials.ts";
import { SAMPLE_DATA } from "../host/simulation/workloads/demo/series-file.ts";
import { buildUi } from "./build-ui.ts";
import { buildWasm } from "./build-wasm.ts";
import { LIBRARY, PROGRAMS } from "./entry-points.ts";
import { bundle } from "./packaging/bundle.ts";
import { buildCorePackage, CORE_PACKAGE } from "./packaging/core-package.ts";
import { finishDeclarations, keepImported } from "./packaging/declarations.ts";
import { EDITOR_LIBRARY, editorLibrary } from "./packaging/editor-library.ts";
import { billOf, COMPILED_IN, noticesOf } from "./packaging/notices.ts";
import { ROOT } from "./run-steps.ts";

const TARGET = resolve(process.argv[2] ?? ROOT);
const DIST = join(TARGET, "dist");
rmSync(DIST, { recursive: true, force: true });
await buildWasm();
const pageInputs = await buildUi(join(DIST, "ui"));
rmSync(join(DIST, "ui/.hash"), { force: true });
const { inputs } = await bundle({ ...PROGRAMS, ...LIBRARY }, DIST);
const sampleData = `node_modules/${SAMPLE_DATA.source}`;
copyFileSync(join(ROOT, sampleData), join(TARGET, SAMPLE_DATA.packed));
const bundled = [...pageInputs, ...Object.keys(inputs), COMPILED_IN, sampleData];
writeFileSync(join(DIST, "THIRD-PARTY-NOTICES.txt"), noticesOf(ROOT, bundled));
writeFileSync(
  join(DIST, BILL_FILE),
  billOf(ROOT, JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")), bundled),
);
await buildCorePackage(join(DIST, CORE_PACKAGE));
// For hosts other than JavaScript's.
copyFileSync(join(ROOT, "build/core.wasm"), join(DIST, "core.wasm"));
writeFileSync(join(TARGET, EDITOR_LIBRARY), editorLibrary());
chmodSync(join(DIST, "cli.js"), 0o755);
declarations();
const bytes = globSync("**/*.{js,wasm}", { cwd: DIST }).reduce(
  (sum, name) => sum + statSync(join(DIST, name)).size,
  0,
);
console.error(`build: dist/ holds ${Math.round(bytes / 1024)} KB of code`);

function declarations(): void {
  const types = join(DIST, "types");
  const { status } = spawnSync(
    process.execPath,
    [
      "node_modules/typescript-native/bin/tsc",
      "-p",
      "scripts/packaging/tsconfig.declarations.json",
      "--outDir",
      types,
    ],
    { cwd: ROOT, stdio: "inherit" },
  );
  if (status !== 0) process.exit(1);
  keepImported(types, Object.values(LIBRARY));
  finishDeclarations(types);
}
