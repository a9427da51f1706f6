/**
 * `tardi plugin build`: a payload decoder's source to a component of the world in protocols/wit/plugin.wit.
 *
 * AssemblyScript: an entry of a few lines is written around the author's file; it carries arguments and
 * answers over by assembly/plugin/abi.ts. The module gets the world embedded and is wrapped. JavaScript goes
 * through componentize-js, which puts an engine into the component; without its features for clock, random
 * numbers, output and HTTP it imports nothing.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { basename, dirname, extname, join, resolve } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { type Importer, importBeside, packageRoot } from "../package-files.ts";
import { compile, type Diagnostic } from "./assemblyscript/compile.ts";
import { SEMANTIC_ERRORS_FROM } from "./assemblyscript/explain.ts";
import { syntaxAdvice } from "./assemblyscript/syntax-advice.ts";

export interface BuiltPlugin {
  readonly component: Uint8Array;
  readonly language: "AssemblyScript" | "JavaScript";
  readonly warnings: readonly string[];
}

const FLAGS = [
  ["--runtime", "incremental"],
  ["--optimizeLevel", "3"],
  ["--shrinkLevel", "1"],
  ["--noAssert"],
  ["--use", "abort="],
].flat();

/** What componentize-js would import for them is what a plugin may not have. */
const JS_FEATURES_OFF = ["stdio", "random", "clocks", "http", "fetch-event"] as const;

/** Rejects with BUILD_FAILED, BUILD_IMPORT, FILE_UNREADABLE or DEPENDENCY_MISSING. */
export async function buildPlugin(path: string, load = importBeside): Promise<BuiltPlugin> {
  const file = resolve(path);
  if (!existsSync(file)) throw new TardigradeError("FILE_UNREADABLE", `There is no ${path}.`);
  const kind = extname(file);
  if (kind === ".ts") return buildAssembly(file, load);
  if (kind === ".js" || kind === ".mjs") return buildScript(file, load);
  const message = `${path} is neither AssemblyScript (.ts) nor JavaScript (.js). A component built by other tools needs no build.`;
  throw new TardigradeError("BUILD_FAILED", message);
}

function worldFile(): string {
  return join(packageRoot(), "protocols/wit/plugin.wit");
}

async function buildAssembly(file: string, load: Importer): Promise<BuiltPlugin> {
  const root = dirname(file);
  const source = readFileSync(file, "utf8");
  if (!/\bexport\s+function\s+decode\b/.test(source)) {
    const message = `${file} exports no function decode(topic: string, payload: Uint8Array): Decoded | null.`;
    throw new TardigradeError("BUILD_FAILED", message);
  }
  const entry = join(root, "__plugin.ts");
  const hasEncode = /\bexport\s+function\s+encode\b/.test(source);
  const { wasm, diagnostics } = await compile({
    entry,
    root,
    virtual: new Map([[entry, entrySource(basename(file, ".ts"), hasEncode)]]),
    flags: FLAGS,
  });
  const errors = diagnostics.filter(({ isError }) => isError);
  if (errors.length > 0) throw new TardigradeError("BUILD_FAILED", errors.map(lineOf).join("\n"));
  const warnings = diagnostics.filter(({ isError }) => !isError).map(lineOf);
  return { component: await componentOf(wasm, load), language: "AssemblyScript", warnings };
}

function entrySource(module: string, hasEncode: boolean): string {
  const call = hasEncode
    ? "encodeState(abi.liftText(device, deviceUnits), abi.liftText(state, stateUnits), abi.liftValue(kind, word, length))"
    : "null";
  return `import { decode as decodeMessage${hasEncode ? ", encode as encodeState" : ""} } from "./${module}";
import * as abi from "tardigrade/plugin/abi";
export function decode(topic: usize, units: usize, payload: usize, bytes: usize): usize {
  return abi.lowerDecoded(decodeMessage(abi.liftText(topic, units), abi.liftBytes(payload, bytes)));
}
export function encode(
  device: usize, deviceUnits: usize, state: usize, stateUnits: usize, kind: u32, word: u64, length: u32,
): usize {
  return abi.lowerPublish(${call});
}
export function cabi_post_decode(area: usize): void { abi.release(); }
export function cabi_post_encode(area: usize): void { abi.release(); }
export function cabi_realloc(old: usize, oldBytes: usize, align: usize, bytes: usize): usize {
  return abi.realloc(old, oldBytes, align, bytes);
}
`;
}

function lineOf({ file, line, column, code, message, excerpt, offset }: Diagnostic): string {
  const place = { message, before: excerpt.slice(0, offset), rest: excerpt.slice(offset) };
  // What is said of types speaks of firmware.
  const advice = code < SEMANTIC_ERRORS_FROM ? syntaxAdvice(place) : undefined;
  return `${file}:${line}:${column} ${advice ?? message}${excerpt === "" ? "" : `\n    ${excerpt}`}`;
}

/** Makes a component of a module that exports the world's functions. Rejects with BUILD_IMPORT. */
export async function componentOf(wasm: Uint8Array, load = importBeside): Promise<Uint8Array> {
  const imports = WebAssembly.Module.imports(new WebAssembly.Module(Uint8Array.from(wasm)));
  if (imports.length > 0) {
    const names = imports.map(({ module, name }) => `${module}.${name}`).join(", ");
    throw new TardigradeError(
      "BUILD_IMPORT",
      `A plugin must not import anything, but this one imports ${names}. Plugins have no clock, random numbers or output, so remove the code that uses them.`,
    );
  }
  const { componentEmbed, componentNew } = await wasmTools(load);
  const embedded = await componentEmbed({
    binary: wasm,
    witSource: readFileSync(worldFile(), "utf8"),
    world: "plugin",
    stringEncoding: "utf16",
  });
  return componentNew(embedded, []);
}

async function wasmTools(load: Importer) {
  try {
    return await load(
      "@bytecodealliance/jco-transpile/wasm-tools",
      () => import("@bytecodealliance/jco-transpile/wasm-tools"),
    );
  } catch (cause) {
    throw missing("@bytecodealliance/jco-transpile", cause);
  }
}

interface Componentize {
  componentize(options: {
    readonly sourcePath: string;
    /** Text. A path is looked for in the source's folder alone. */
    readonly witWorld: string;
    readonly worldName: string;
    readonly disableFeatures: readonly string[];
  }): Promise<{ readonly component: Uint8Array }>;
}
/** Name in a variable, since the package is in no lockfile and has no types for the compiler. */
const COMPONENTIZE: string = "@bytecodealliance/componentize-js";
/** The one that was tried; its options change between versions. */
const COMPONENTIZE_VERSION = "0.23.0";

/**
 * What is thrown becomes the reason for which the message is refused. An exception that left the component
 * would end its engine, and look like a lack of memory.
 */
export function scriptEntry(module: string): string {
  return `import * as plugin from "./${module}";
const toldOf = (error) => {
  if (typeof error === "string") return error;
  const { name = "Error", message = String(error), fileName, lineNumber } = Object(error);
  return name + ": " + message + (lineNumber === undefined ? "" : " (" + fileName + ":" + lineNumber + ")");
};
export function decode(topic, payload) {
  try { return plugin.decode(topic, payload); } catch (error) { throw toldOf(error); }
}
export function encode(device, state, value) {
  try { return plugin.encode?.(device, state, value); } catch (error) { throw toldOf(error); }
}
`;
}

async function buildScript(file: string, load: Importer): Promise<BuiltPlugin> {
  let library: Componentize;
  try {
    library = await load<Componentize>(COMPONENTIZE, () => import(COMPONENTIZE));
  } catch (cause) {
    throw missing(`${COMPONENTIZE}@${COMPONENTIZE_VERSION}`, cause);
  }
  // Beside the author's file, whose own imports are relative to it.
  const entry = join(dirname(file), `.${basename(file, extname(file))}-${process.pid}.mjs`);
  try {
    writeFileSync(entry, scriptEntry(basename(file)));
    const { component } = await library.componentize({
      sourcePath: entry,
      witWorld: readFileSync(worldFile(), "utf8"),
      worldName: "plugin",
      disableFeatures: JS_FEATURES_OFF,
    });
    return { component, language: "JavaScript", warnings: [] };
  } catch (cause) {
    const message = `${file} does not become a component: ${cause instanceof Error ? cause.message : String(cause)}`;
    throw new TardigradeError("BUILD_FAILED", message, { cause });
  } finally {
    await rm(entry, { force: true });
  }
}

function missing(name: string, cause: unknown): TardigradeError {
  return new TardigradeError(
    "DEPENDENCY_MISSING",
    `This needs the package ${name}, which is not installed; run \`npm install ${name}\`.`,
    { cause },
  );
}
