/** Compiles the exported functions of one AssemblyScript file, so that a test can call them. */
import { statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { type Compiled, compile } from "./assemblyscript/compile.ts";
import { explain, withoutEchoes } from "./assemblyscript/explain.ts";
import { checkImports, refused } from "./build.ts";

/**
 * The arithmetic is that of an app. The memory can grow to 256 MB, because each string and array that a test
 * passes is copied into it and never freed.
 */
const FLAGS = [
  ["--runtime", "stub"],
  ["--exportStart", "__start"],
  ["--exportRuntime"],
  ["--bindings", "raw"],
  ["--noAssert"],
  ["--maximumMemory", "4096"],
  ["--use", "abort="],
  ["--disable", "nontrapping-f2i"],
].flat();

/** Throws BUILD_* with a message that says what to write instead. */
export async function compileFunctions(path: string): Promise<Compiled> {
  if (!statSync(path, { throwIfNoEntry: false })?.isFile())
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `There is no file ${path}. Name the .ts file that exports the functions.`,
    );
  const root = process.cwd();
  const entry = join(root, "tardigrade-functions.ts");
  const imported = `./${relative(root, resolve(path)).replaceAll("\\", "/").replace(/\.ts$/, "")}`;
  const compiled = await compile({
    entry,
    root,
    virtual: new Map([[entry, `export * from "${imported}";\n`]]),
    flags: FLAGS,
    isDraft: true,
    isWatched: true,
  });
  const errors = withoutEchoes(compiled.diagnostics.filter(({ isError }) => isError).map(explain));
  if (errors.length > 0) throw refused(path, errors);
  checkImports(await WebAssembly.compile(compiled.wasm), path);
  return compiled;
}
