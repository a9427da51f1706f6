/**
 * The second package, tardigrade-core: policies, hashes, statistics, clocks, samplers and lock-free
 * structures for programs that want no more, from the same sources. It needs no other package and no file
 * beside its code, so that it bundles. `tardigrade` carries it in its dist/ and passes its entry points on.
 *
 *   policy.js …   ES modules; require() takes them too, so a program has them once
 *   types/         declarations as of CommonJS, which both kinds of program may import
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, globSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { cp } from "node:fs/promises";
import { join, relative } from "node:path";
import { BILL_FILE, type NpmPackage } from "../../boards/toolchain/component/bill-of-materials.ts";
import { ERRORS } from "../../protocols/table.ts";
import { CORE_LIBRARY } from "../entry-points.ts";
import { ROOT } from "../run-steps.ts";
import { packageCode } from "./core-package-code.ts";
import { finishDeclarations } from "./declarations.ts";
import { joinDeclarations } from "./joined-declarations.ts";
import { billOf, COMPILED_IN, noticesOf } from "./notices.ts";
import { shakeDeclarations } from "./shaken-declarations.ts";

export const CORE_PACKAGE = "tardigrade-core";
const APPENDIX = /\s+APPENDIX: How to apply[\s\S]*?limitations under the License\./g;
export const CORE_ENTRIES = Object.keys(CORE_LIBRARY);

/** What the package is made of. */
const INPUTS = [
  ...["{host,protocols}/**/*.ts", "scripts/*.ts", "LICENSE-*", "package.json", "package-lock.json"],
  "build/{core,shared}.wasm",
];
const KEPT = join(ROOT, "build/core-package");

/**
 * Writes the package into `folder`, which is emptied first. It is built once for the same sources: published,
 * tested and measured is the same.
 */
export async function buildCorePackage(folder: string): Promise<void> {
  const hash = createHash("sha256");
  for (const path of globSync(INPUTS, { cwd: ROOT }).sort())
    hash.update(`${path}\0`).update(readFileSync(join(ROOT, path)));
  const kept = join(KEPT, hash.digest("hex").slice(0, 16));
  if (!existsSync(kept)) {
    for (const old of globSync("*[0-9a-f]", { cwd: KEPT })) rmSync(join(KEPT, old), { recursive: true });
    const partial = `${kept}.${process.pid}.partial`;
    await build(partial);
    try {
      renameSync(partial, kept);
    } catch (error) {
      // Another process was quicker.
      if (!existsSync(kept)) throw error;
      rmSync(partial, { recursive: true });
    }
  }
  rmSync(folder, { recursive: true, force: true });
  await cp(kept, folder, { recursive: true });
}

async function build(folder: string): Promise<void> {
  const sources = CORE_LIBRARY;
  const { files, inputs } = await packageCode(sources);
  mkdirSync(join(folder, "types"), { recursive: true });
  for (const [path, code] of files) writeFileSync(join(folder, path), code);
  declare(join(folder, "types"), Object.values(sources));
  writeFileSync(join(folder, "types/package.json"), '{ "type": "commonjs" }\n');
  // The licences keep every word of their terms, but neither their indentation nor the advice to authors.
  for (const name of ["LICENSE-MIT", "LICENSE-APACHE"])
    writeFileSync(
      join(folder, name),
      readFileSync(join(ROOT, name), "utf8").replaceAll(/^ +/gm, "").replace(APPENDIX, ""),
    );
  writeFileSync(
    join(folder, "THIRD-PARTY-NOTICES.txt"),
    termsOnce(noticesOf(ROOT, [...inputs, COMPILED_IN])),
  );
  writeFileSync(join(folder, BILL_FILE), billOf(ROOT, manifest(), [...inputs, COMPILED_IN]));
  writeFileSync(join(folder, "README.md"), README);
  writeFileSync(join(folder, "package.json"), `${JSON.stringify(manifest())}\n`);
}

/** The package has the terms of the Apache License already. */
function termsOnce(notices: string): string {
  const terms = /Apache License\s+Version 2\.0[\s\S]*?END OF TERMS AND CONDITIONS/g;
  const words = (text = "") => text.replaceAll(/\s+/g, " ");
  const [ours] = readFileSync(join(ROOT, "LICENSE-APACHE"), "utf8").match(terms) ?? [];
  const told = notices.replaceAll(terms, (theirs) =>
    words(theirs) === words(ours) ? "Apache License, Version 2.0: its terms are in LICENSE-APACHE." : theirs,
  );
  // Behind the terms stands how to apply them to other work, there as well.
  return told.replaceAll(APPENDIX, "");
}

/** Of an entry point, for this package and, with its place before the paths, for `tardigrade`. */
export function entryExports(name: string, place = "."): object {
  return {
    types: `${place}/types/host/exports/${name}.d.ts`,
    default: `${place}/${name}.js`,
  };
}

/** With `"module": "commonjs"`, TypeScript 5 ignores `exports`, and finds an entry point's types only here. */
export const TYPES_VERSIONS = { "*": { "*": ["types/host/exports/*.d.ts"] } };

function manifest(): NpmPackage & Record<string, unknown> {
  const { version, license } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  return {
    name: CORE_PACKAGE,
    version,
    description:
      "Policies, consistent hashing, statistics, clocks and lock-free rings, on the core of Tardigrade.",
    license,
    type: "module",
    sideEffects: false,
    engines: { node: ">=20.19" },
    exports: {
      ...Object.fromEntries(CORE_ENTRIES.map((name) => [`./${name}`, entryExports(name)])),
      "./package.json": "./package.json",
    },
    typesVersions: TYPES_VERSIONS,
  };
}

const README = `# ${CORE_PACKAGE}

The library parts of Tardigrade, without its gateway and compiler: no dependency, a quarter of a megabyte.

\`\`\`js
import { circuitBreaker, retry, timeout, wrap } from "${CORE_PACKAGE}/policy";

const call = wrap(retry({ attempts: 3 }), circuitBreaker({ openMs: 5000 }), timeout({ ms: 2000 }));
const state = await call.execute(async ({ signal }) => (await fetch(url, { signal })).json());
\`\`\`

Besides \`policy\` there are \`breaker\` (alone, it loads sooner), \`hash\`, \`stats\`, \`clock\`, \`trace\` and \`lockfree\`; \`require()\` works too. Programs that have \`tardigrade\` have all of them as
\`tardigrade/policy\` and so on.
`;

/** Declarations of the entry points and all that they refer to, and of nothing else. */
export function declare(folder: string, files: readonly string[]): void {
  const config = join(ROOT, `build/core-package.${process.pid}.tsconfig.json`);
  writeFileSync(
    config,
    JSON.stringify({
      extends: "../tsconfig.json",
      compilerOptions: {
        noEmit: false,
        noCheck: true,
        declaration: true,
        emitDeclarationOnly: true,
        // The members that only our own code calls would bring the types of the inside along.
        stripInternal: true,
        rootDir: "..",
        outDir: relative(join(ROOT, "build"), folder),
      },
      include: ["../host/core/webassembly.d.ts"],
      files: files.map((path) => `../${path}`),
    }),
  );
  const tsc = join(ROOT, "node_modules/typescript-native/bin/tsc");
  const { status } = spawnSync(process.execPath, [tsc, "-p", config], { cwd: ROOT, stdio: "inherit" });
  rmSync(config);
  if (status !== 0) throw new Error("The declarations could not be written.");
  const table = join(folder, "protocols/table.d.ts");
  const codes = Object.keys(ERRORS).map((code) => JSON.stringify(code));
  // Named one by one, they need no table.
  const named = readFileSync(table, "utf8").replace("keyof typeof ERRORS", codes.join("|"));
  writeFileSync(table, named);
  const entries = files.map((path) => path.replace(/\.ts$/, ".d.ts"));
  shakeDeclarations(folder, entries);
  joinDeclarations(folder, entries);
  finishDeclarations(folder);
  for (const name of globSync("**/*.d.ts", { cwd: folder }))
    writeFileSync(join(folder, name), withoutSpaces(readFileSync(join(folder, name), "utf8")));
}

/** Keeps the text of comments and strings. An editor formats the types itself when it shows them. */
function withoutSpaces(declarations: string): string {
  const tokens =
    /\/\*[\s\S]*?\*\/|\/\/.*|"[^"\n]*"|`[^`]*`|(^\t+|(?<=[:,|&{=]|=>) |(?<!>) (?=[|&{}=])|(?<=[;{,])\n(?!\t*\/)|(?<=\*\/)\n|(?<=\}) (?=from )|(?<=from) (?=")|(?<=export )declare )/gm;
  const tight = declarations.replace(tokens, (text, dropped) => (dropped === undefined ? text : ""));
  return tight
    .replaceAll(/\/\*\* (.+?\.) \*\//g, "/**$1*/")
    .replaceAll(/(?<=export type\{[\w,]+)\};export type\{(?=[\w,]+\};)/g, ",")
    .replaceAll(/(\/\*[\s\S]*?\*\/)|;(?=\}|\n\/\*\*)|(?<=>) (?=\{)/g, "$1");
}

if (import.meta.main) await buildCorePackage(join(ROOT, "dist", CORE_PACKAGE));
