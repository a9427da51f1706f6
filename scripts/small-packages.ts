/**
 * `npm run pack:small` writes a tarball into build/packages for each package that does one job. All are
 * built from the same sources as `tardigrade`. docs/guides/service.md describes them.
 */
import { execFileSync } from "node:child_process";
import { chmodSync, cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Metafile } from "esbuild";
import { GATEWAY_PACKAGE } from "../boards/package-files.ts";
import { BILL_FILE } from "../boards/toolchain/component/bill-of-materials.ts";
import { buildUi } from "./build-ui.ts";
import { buildWasm } from "./build-wasm.ts";
import { LIBRARY, PROGRAMS } from "./entry-points.ts";
import { bundle } from "./packaging/bundle.ts";
import {
  buildCorePackage,
  CORE_PACKAGE,
  declare,
  entryExports,
  TYPES_VERSIONS,
} from "./packaging/core-package.ts";
import { billOf, COMPILED_IN, noticesOf } from "./packaging/notices.ts";
import { ROOT } from "./run-steps.ts";

const manifestOf = (folder: string) => JSON.parse(readFileSync(join(ROOT, folder, "package.json"), "utf8"));
const MAIN = manifestOf(".");

const CONCURRENCY_PACKAGE = "tardigrade-concurrency";
const CONCURRENCY_ENTRIES = ["actors", "channels", "stm", "tasks", "opentelemetry"];
const OTEL_API = "@opentelemetry/api";

/** These are not bundled. They are loaded from their own files, and the last has no licence text to copy. */
const INSTALLED = ["@bsull/augurs", "@bsull/augurs-prophet-wasmstan", "abstract-logging"];
/** Its files are read at run time, so it is copied to where dist/ finds it. */
const TEMPLATES = "node_modules/minijinja-js";
/** host/io/tls/issue.ts loads these with require(), so they get a bundle of their own, where dist/ finds it. */
const CERTIFICATES = ["@peculiar/asn1-schema", "@peculiar/asn1-x509"];
/** The last is our translation of TypeScript, which `requireCompiler` keeps this package from loading. */
const COMPILERS = ["assemblyscript", "typescript", "wabt", "./boards/toolchain/front-end/translate.ts"];
/** Only the fleet server needs these. */
const DATABASES = ["pg", "@electric-sql/pglite"];
/** Bundled CommonJS expects these names, which an ES module lacks. */
const COMMONJS_NAMES = `import { createRequire as requireFor } from "node:module";
const require = requireFor(import.meta.url), __dirname = import.meta.dirname, __filename = import.meta.filename;`;

/** Each function writes its package into an empty folder. The WebAssembly modules must have been built. */
export const SMALL_PACKAGES = {
  [GATEWAY_PACKAGE]: buildGatewayPackage,
  [CONCURRENCY_PACKAGE]: buildConcurrencyPackage,
  [CORE_PACKAGE]: buildCorePackage,
} as const;

/** Its JavaScript dependencies are bundled, because as packages they take 50 MB. */
async function buildGatewayPackage(folder: string): Promise<void> {
  const { bin, optionalDependencies } = MAIN;
  // Its OTLP export needs OpenTelemetry's API, which is bundled, because no program shares it with a gateway.
  const { [OTEL_API]: _range, ...peers } = MAIN.peerDependencies;
  const { [OTEL_API]: _meta, ...peersMeta } = MAIN.peerDependenciesMeta;
  // A gateway seldom flashes a board.
  const peerDependencies = { ...peers, "esptool-js": `^${MAIN.dependencies["esptool-js"]}` };
  const peerDependenciesMeta = { ...peersMeta, "esptool-js": { optional: true } };
  const dependencies = Object.fromEntries(
    INSTALLED.map((name) => [name, manifestOf(`node_modules/${name}`).version]),
  );
  const dist = join(folder, "dist");
  const pageInputs = await buildUi(join(dist, "ui"));
  rmSync(join(dist, "ui/.hash"), { force: true });
  const { inputs } = await bundle(PROGRAMS, dist, {
    external: [
      ...COMPILERS,
      ...DATABASES,
      ...Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies }),
    ],
    banner: { js: COMMONJS_NAMES },
    // Names are kept, so that a stack trace stays readable.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 200,
  });
  checkDynamicImports(inputs);
  cpSync(join(ROOT, TEMPLATES), join(dist, TEMPLATES), { recursive: true });
  const certificateInputs = await bundleCertificates(join(dist, "node_modules"));
  chmodSync(join(dist, "cli.js"), 0o755);
  // A rollout uses the prebuilt firmware, which is valid only beside its sources.
  for (const path of MAIN.files as readonly string[])
    if (path !== "dist" && !path.startsWith("scripts/"))
      cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  // Only the compiler reads the libraries of apps and of C programs.
  for (const path of ["c-library", "typescript/library", "typescript/app", "typescript-runtime", "sdk"])
    rmSync(join(folder, "firmware", path), { recursive: true });
  // A base without updates is flashed only with an app that has just been compiled.
  for (const name of readdirSync(join(folder, "firmware/prebuilt")))
    if (/-(small|extended)\./.test(name) && !name.includes("-updatable-"))
      rmSync(join(folder, "firmware/prebuilt", name));
  // No prebuilt firmware is made of these, and dist/ has them as WebAssembly.
  for (const path of ["consensus", "exports", "gossip", "lockfree", "replica", "stats"])
    rmSync(join(folder, "assembly", path), { recursive: true });
  describePackage(folder, [...pageInputs, ...Object.keys(inputs), ...certificateInputs, TEMPLATES], {
    name: GATEWAY_PACKAGE,
    description:
      "The gateway, dashboard, proxy and command line of Tardigrade, without the firmware compiler.",
    usage: "Start it with `tardi gateway run`. The manual is in [docs](docs/README.md).",
    fields: { bin, dependencies, optionalDependencies, peerDependencies, peerDependenciesMeta },
  });
}

/** Returns the files that it has read. */
async function bundleCertificates(folder: string): Promise<readonly string[]> {
  const entries = Object.fromEntries(CERTIFICATES.map((name) => [`${name}/index`, name]));
  const { inputs } = await bundle(entries, folder, { external: [], minifyWhitespace: true, lineLimit: 200 });
  for (const name of CERTIFICATES)
    writeFileSync(join(folder, name, "package.json"), '{ "type": "module" }\n');
  return Object.keys(inputs);
}

async function buildConcurrencyPackage(folder: string): Promise<void> {
  const entries = pick(LIBRARY, CONCURRENCY_ENTRIES);
  const threads = pick(PROGRAMS, ["actor-thread", "task-thread"]);
  const { inputs } = await bundle({ ...entries, ...threads }, folder, { external: [OTEL_API] });
  declare(join(folder, "types"), Object.values(entries));
  const exports = Object.fromEntries(CONCURRENCY_ENTRIES.map((name) => [`./${name}`, entryExports(name)]));
  describePackage(folder, Object.keys(inputs), {
    name: CONCURRENCY_PACKAGE,
    description:
      "Supervised actors, channels, transactional memory and fork-join tasks, without dependencies.",
    usage: `Import \`${CONCURRENCY_PACKAGE}/actors\`, \`/channels\`, \`/stm\`, \`/tasks\` or \`/opentelemetry\`. Tardigrade's manual describes them.`,
    fields: {
      exports: { ...exports, "./package.json": "./package.json" },
      typesVersions: TYPES_VERSIONS,
      peerDependencies: pick(MAIN.peerDependencies, [OTEL_API]),
      peerDependenciesMeta: { [OTEL_API]: { optional: true } },
    },
  });
}

/** In a bundle, import() gives only the default export of CommonJS. Any other name would be undefined. */
function checkDynamicImports(inputs: Metafile["inputs"]): void {
  for (const [file, { imports }] of Object.entries(inputs)) {
    if (file.includes("node_modules/")) continue;
    for (const { kind, path, original } of imports) {
      if (kind !== "dynamic-import" || inputs[path]?.format !== "cjs") continue;
      const lines = readFileSync(join(ROOT, file), "utf8").split("\n");
      if (!lines.some((line) => line.includes(`import("${original}")`) && line.includes("default")))
        throw new Error(
          `${file} must take the default export from import("${original}"), which is CommonJS.`,
        );
    }
  }
}

interface Description {
  readonly name: string;
  readonly description: string;
  /** A paragraph for the README. */
  readonly usage: string;
  /** Further fields of package.json. */
  readonly fields: object;
}

function describePackage(folder: string, inputs: readonly string[], about: Description): void {
  const { name, description, usage, fields } = about;
  const manifest = {
    name,
    description,
    version: MAIN.version,
    ...pick(MAIN, ["license", "type", "engines"]),
    ...fields,
  };
  writeFileSync(join(folder, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  writeFileSync(join(folder, "README.md"), `# ${name}\n\n${description}\n\n${usage}\n`);
  writeFileSync(join(folder, "THIRD-PARTY-NOTICES.txt"), noticesOf(ROOT, [...inputs, COMPILED_IN]));
  writeFileSync(join(folder, BILL_FILE), billOf(ROOT, manifest, [...inputs, COMPILED_IN]));
  for (const file of ["LICENSE-MIT", "LICENSE-APACHE"]) cpSync(join(ROOT, file), join(folder, file));
}

function pick(all: Readonly<Record<string, string>>, names: readonly string[]): Record<string, string> {
  return Object.fromEntries(Object.entries(all).filter(([name]) => names.includes(name)));
}

if (import.meta.main) {
  await buildWasm();
  for (const [name, build] of Object.entries(SMALL_PACKAGES)) {
    const folder = join(ROOT, "build/packages", name);
    rmSync(folder, { recursive: true, force: true });
    await build(folder);
    execFileSync("npm", ["pack", "--silent", "--pack-destination", ".."], { cwd: folder, stdio: "inherit" });
  }
}
