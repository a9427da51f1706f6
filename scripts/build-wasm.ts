/**
 * Builds the WebAssembly modules of entry-points.ts from assembly/ into build/. Nothing is done while the
 * sources have the hash of the last build.
 */
import { createHash } from "node:crypto";
import { existsSync, globSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { loadAssemblyScript } from "../boards/toolchain/assemblyscript/load-compiler.ts";
import { UnsignedWordLoads } from "../boards/toolchain/assemblyscript/word-loads.ts";
import { CHECK_FLAGS } from "../protocols/invariants.ts";
import { WASM_MODULES } from "./entry-points.ts";

const ROOT = join(import.meta.dirname, "..");
const BUILD = join(ROOT, "build");
const STAMP = join(BUILD, "core.hash");
const OUTPUTS = Object.keys(WASM_MODULES).map((name) => join(BUILD, `${name}.wasm`));

export const HOST_FLAGS: readonly string[] = [
  // -O3 makes a third more code, and none of it quicker.
  "-O2",
  "--noAssert",
  "--runtime",
  "stub",
  "--use",
  "abort=",
  "--initialMemory",
  "4",
];
/** What a device's compiler is told; tests compile the core this way too, so that it stays possible. */
export const DEVICE_FLAGS: readonly string[] = [
  ...["-Oz", "--noAssert", "--runtime", "stub", "--use", "abort="],
  ...["--disable", "bulk-memory", "--disable", "nontrapping-f2i", "--disable", "sign-extension"],
];

/** Over memory that threads share; assembly/shared.ts says what it must not have. */
export const SHARED_FLAGS: readonly string[] = [
  ...["-O3", "--noAssert", "--runtime", "stub", "--use", "abort=", "--enable", "threads"],
  ...["--importMemory", "--sharedMemory", "--noExportMemory", "--zeroFilledMemory"],
  // As much as wasm can address: an instance takes any memory that is not larger.
  ...["--initialMemory", "1", "--maximumMemory", "65536"],
];

/** Returns the compiler's flags for one of WASM_MODULES. */
export function flagsOf(name: string, isShared: boolean): readonly string[] {
  return [...(isShared ? SHARED_FLAGS : HOST_FLAGS), ...(name === "checked" ? CHECK_FLAGS : [])];
}

/** What is used of asc. Its own types redeclare globals such as console, so they are not imported. */
interface Asc {
  main(
    args: readonly string[],
    options: {
      readonly stdout: { write(chunk: Uint8Array | string): boolean };
      readonly stderr: { write(chunk: Uint8Array | string): boolean };
      readonly writeFile: (name: string, contents: Uint8Array | string) => void;
      readonly readFile: (name: string, baseDir: string) => string | null;
      readonly transforms: readonly unknown[];
    },
  ): Promise<{ readonly error: Error | null }>;
}

/**
 * Compiles entry files of assembly/ (paths relative to the repository), with the texts in `replaced` in place
 * of files.
 */
export async function compileAssembly(
  entries: readonly string[],
  flags: readonly string[],
  replaced: ReadonlyMap<string, string> = new Map(),
): Promise<Uint8Array<ArrayBuffer>> {
  const { default: asc } = (await loadAssemblyScript()).loaded as { readonly default: Asc };
  let binary: Uint8Array | undefined;
  const messages: string[] = [];
  const write = (chunk: Uint8Array | string) => {
    messages.push(typeof chunk === "string" ? chunk : new TextDecoder().decode(chunk));
    return true;
  };
  const result = await asc.main([...entries, "--baseDir", ROOT, "--outFile", "out.wasm", ...flags], {
    stdout: { write },
    stderr: { write },
    transforms: [UnsignedWordLoads],
    readFile: (name, baseDir) => replaced.get(name) ?? readSource(join(baseDir, name)),
    writeFile: (name, contents) => {
      if (name.endsWith(".wasm") && contents instanceof Uint8Array) binary = contents;
    },
  });
  if (result.error || binary === undefined) {
    throw new Error(`The core does not compile:\n${messages.join("")}`, { cause: result.error });
  }
  return new Uint8Array(binary);
}

function readSource(path: string): string | null {
  return existsSync(path) ? readFileSync(path, "utf8") : null;
}

/** Builds what is out of date. True when something was built. */
export async function buildWasm(beforeModule?: (name: string) => void): Promise<boolean> {
  const hash = sourcesHash();
  const fresh = OUTPUTS.every((path) => existsSync(path));
  if (fresh && existsSync(STAMP) && readFileSync(STAMP, "utf8") === hash) return false;
  mkdirSync(BUILD, { recursive: true });
  for (const [name, { source, isShared }] of Object.entries(WASM_MODULES)) {
    beforeModule?.(name);
    write(join(BUILD, `${name}.wasm`), await compileAssembly([source], flagsOf(name, isShared)));
  }
  write(STAMP, hash);
  return true;
}

/** Through a rename, so that a test that reads meanwhile sees the old file or the new one. */
function write(path: string, contents: Uint8Array | string): void {
  const partial = `${path}.${process.pid}.partial`;
  writeFileSync(partial, contents);
  renameSync(partial, path);
}

function sourcesHash(): string {
  const hash = createHash("sha256");
  const sources = globSync("assembly/**/*.ts", { cwd: ROOT }).sort();
  const tools = [
    "scripts/build-wasm.ts",
    "scripts/entry-points.ts",
    "boards/toolchain/assemblyscript/word-loads.ts",
  ];
  for (const path of [...sources, ...tools, "package-lock.json"]) {
    hash
      .update(path)
      .update("\0")
      .update(readFileSync(join(ROOT, path)))
      .update("\0");
  }
  return hash.digest("hex");
}

if (import.meta.main) {
  const startedAt = performance.now();
  const built = await buildWasm();
  console.error(
    built ? `build-wasm: ${Math.round(performance.now() - startedAt)} ms` : "build-wasm: up to date",
  );
}
