/**
 * The digest of the toolchain's own code, which is a part of every key in the compile cache. All checkouts
 * and installed versions share that cache, and none may get what another compiler has made.
 *
 * A bundle has no sources, so scripts/packaging/bundle.ts replaces this module with its result.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { digestOf } from "./cache.ts";

const ROOT = join(import.meta.dirname, "../../..");

/** A test checks that these patterns cover every module that the toolchain imports. */
const PATTERNS = [
  "{boards,protocols}/**/*.{ts,json}",
  // These routines count towards the stack that a virtual board allows an app.
  "firmware/wasm-runtime/runtime.ts",
  // It has the exact versions of AssemblyScript, Binaryen, TypeScript and wabt.
  "package.json",
];

/** Lists the files that the digest covers, relative to the package. */
export function toolchainFiles(): readonly string[] {
  return globSync(PATTERNS, { cwd: ROOT })
    .map((path) => path.replaceAll("\\", "/"))
    .sort();
}

/** It is computed while the modules load, because an edit after that does not change the running code. */
export const TOOLCHAIN_DIGEST: string = digestOf(
  toolchainFiles().flatMap((path) => [path, readFileSync(join(ROOT, path))]),
);
