// @module-tag slow
/** What makes a compilation quicker changes none of its results. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { packageRoot } from "../../boards/package-files.ts";
import { type CompileOptions, compile } from "../../boards/toolchain/assemblyscript/compile.ts";
import { loadAssemblyScript } from "../../boards/toolchain/assemblyscript/load-compiler.ts";

const root = packageRoot();
const entry = join(root, "trial.ts");
const TEXT = `import { line } from "tardigrade/firmware";
  export function setup(): void { line("a").number(Math.sqrt(2), 1); }`;

/** A draft whose files are watched never comes from the compile cache. */
function draft(text: string, options: Partial<CompileOptions> = {}): ReturnType<typeof compile> {
  const virtual = new Map([[entry, text]]);
  return compile({ root, entry, virtual, isDraft: true, isWatched: true, beforeRead: () => {}, ...options });
}

test("the kept library gives the same code and lines as one that is parsed again", async () => {
  // A compilation whose module stays open does not give the library back.
  await draft(TEXT, { keepModule: () => {} });
  const parsed = await draft(TEXT);
  expect(parsed.lines.files.length).toBeGreaterThan(2);
  // This one numbers the library's files differently.
  await draft(`export function first(text: string): f64 { return parseFloat(text); }\n${TEXT}`);
  for (const kept of await Promise.all([draft(TEXT), draft(TEXT)])) expect(kept).toEqual(parsed);
});

test("Binaryen makes its calls directly, and still catches its own exceptions", async () => {
  // After an upgrade of AssemblyScript, put the new size and names into direct-calls.ts.
  expect((await loadAssemblyScript()).isDirect).toBe(true);
  // To fold this, the optimizer throws a C++ exception at the division, and catches it.
  const text = "export function f(): i32 { let zero = 0; return 7 / zero; }";
  const { wasm } = await draft(text, { addedFlags: ["--optimizeLevel", "2"] });
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(wasm));
  expect(exports.f).toThrow(WebAssembly.RuntimeError);
});
