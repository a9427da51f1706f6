/**
 * AssemblyScript to wasm, in process. The flags are those of the device build: no bulk memory or sign
 * extension (wasm2c's C for a Cortex-M0+ is smaller without), one page, nothing that grows.
 */

import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, relative, resolve } from "node:path";
import { savedText } from "../../../protocols/saved-text.ts";
import { PAGE_BYTES } from "../../definitions/layouts.ts";
import { PACKAGE, packageRoot, requireCompiler } from "../../package-files.ts";
import { fromCache } from "../cache/compile-cache.ts";
import type { RehearsalForm } from "../rehearsal/form.ts";
import { dataEndIn } from "../wasm/listing.ts";
import {
  type AscInstances,
  type AscRange,
  declaredFunctions,
  isOwn,
  MAP_URL,
  type SourceLines,
  withoutMapUrl,
} from "../wasm/source-map.ts";
import { KeptBranches } from "./kept-branches.ts";
import { BorrowedLibrary } from "./kept-library.ts";
import { loadAssemblyScript } from "./load-compiler.ts";
import { ShortOptimizer } from "./short-optimizer.ts";
import { UnsignedWordLoads } from "./word-loads.ts";

export interface Diagnostic {
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** AssemblyScript's or TypeScript's number. */
  readonly code: number;
  readonly message: string;
  readonly isError: boolean;
  /** The line of source it points at, and where in it. */
  readonly excerpt: string;
  readonly offset: number;
}

export interface Compiled {
  readonly wasm: Uint8Array<ArrayBuffer>;
  /** The form that a virtual board runs (watched/form.ts), where it was asked for. It counts no stack. */
  readonly watched: Uint8Array<ArrayBuffer>;
  /** The form whose setup() the build runs. It comes with `watched`, and has its own source map. */
  readonly rehearsal: RehearsalForm;
  /** Warnings about arithmetic that differs from TypeScript's (pitfalls.ts). They come with `watched`. */
  readonly pitfalls: readonly string[];
  /** The text before optimization, which call-graph.ts walks. An incremental build has none. */
  readonly text: string;
  /** The address at which the static data ends, or 0 if nothing allocates. */
  readonly dataEnd: number;
  /** Names of the functions by index, imports first, as they are after optimization. */
  readonly names: readonly string[];
  readonly diagnostics: readonly Diagnostic[];
  /** The JavaScript of the flag `--bindings`, or empty. */
  readonly bindings: string;
  /** Files that were read, relative to the root. */
  readonly sources: readonly string[];
  /** Empty unless the watched form was asked for. */
  readonly lines: SourceLines;
}

const DRAFT_FLAGS = [
  ["--runtime", "stub"],
  ["--exportStart", "start"],
  ["--noAssert"],
  ["--use", "abort="],
  ["--disable", "nontrapping-f2i"],
].flat();
const DEVICE_FLAGS = [...DRAFT_FLAGS, "--optimizeLevel", "3", "--shrinkLevel", "2"];

function memoryFlags(bytes = PAGE_BYTES): readonly string[] {
  const pages = String(bytes / PAGE_BYTES);
  return ["--lowMemoryLimit", String(bytes), "--initialMemory", pages, "--maximumMemory", pages];
}

/** The stub allocator's first free byte. */
const HEAP_END = "$~lib/rt/stub/offset";

/** Package folder of the compiler, mapped to this package, so that apps in it import as users do. */
const PACKAGE_PATH = new RegExp(`node_modules/${PACKAGE}/(.+)$`);
/** An import `tardigrade/plugin` is found in a folder of another name. */
const ALIAS = { from: /^plugin(?=[/.])/, to: "assembly/plugin" };

interface AscModule {
  main(
    argv: readonly string[],
    options: Record<string, unknown>,
  ): Promise<{ error: Error | null; stderr: { toString(): string } }>;
}

interface AscDiagnostic {
  readonly code: number;
  readonly category: number;
  readonly message: string;
  readonly range: AscRange | null;
}

interface AscProgram {
  readonly parser: Parameters<BorrowedLibrary["lendTo"]>[0];
  readonly elementsByName: ReadonlyMap<
    string,
    { setType?(type: unknown): void; constantIntegerValue?: unknown }
  >;
  readonly instancesByName: AscInstances;
}

const CATEGORY_ERROR = 3;

/** Options for a program that compiles at each save. */
export interface EditOptions {
  /** Leaves out the optimizer, which takes most of a build's time. */
  readonly isDraft?: boolean;
  /** The draft keeps the names of its functions and variables, for a debugger. */
  readonly isDebug?: boolean;
  /** Is called with each file outside this package that the compiler looks for. */
  readonly beforeRead?: (path: string) => void;
  /** Is awaited each time before a compiler starts, and so never if the cache has the app. */
  readonly beforeCompile?: () => Promise<void>;
  /** @internal It is a `LastBuild`, whose type would bring the compilers into the package's declarations. */
  readonly lastBuild?: object | undefined;
}

/** A draft whose files are watched is not cached, so that the compiler is loaded before the first save. */
export function isCached({ isDraft, beforeRead }: EditOptions): boolean {
  return !isDraft || beforeRead === undefined;
}

export interface CompileOptions extends EditOptions {
  readonly entry: string;
  readonly root: string;
  readonly virtual?: ReadonlyMap<string, string>;
  readonly flags?: readonly string[];
  /** The size of the memory, with the usual flags. The default is one page. */
  readonly memoryBytes?: number;
  /** These come after `flags`, or after the usual ones. */
  readonly addedFlags?: readonly string[];
  /**
   * A draft then gets the same routines of `Math` as an optimized build. The others differ in their last bit.
   */
  readonly hasDeviceMath?: boolean;
  /** The optimizer does not inline the functions whose names match one of these patterns. */
  readonly neverInlined?: readonly string[];
  /** The optimizer does not inline the app's own functions, so that a profile can name them. */
  readonly keepsFunctions?: boolean;
  /** Says whether the app's author wrote the function of this name. The default judges by its path. */
  readonly isOwnFunction?: (name: string) => boolean;
  /** Returns a section to append to the module, from the names of its functions. */
  readonly sectionOf?: (names: readonly string[]) => Uint8Array;
  /** No person wrote the entry, so it is not searched for pitfalls. */
  readonly isGenerated?: boolean;
  /** This gets the module, so that the next draft can change it. */
  readonly keepModule?: (program: object, module: object, binaryen: object) => void;
  readonly isWatched?: boolean;
  /** Runs the optimizer once, and not until the code stops shrinking. The further runs save under 1 %. */
  readonly optimizesOnce?: boolean;
  /** The optimizer runs fewer passes (short-optimizer.ts). */
  readonly hasShortOptimizer?: boolean;
  /** The optimizer does not turn a branch into code that computes both ways (kept-branches.ts). */
  readonly keepsBranches?: boolean;
  /**
   * Looks for mistakes in a watched app before the optimizer runs, and ends the compilation by throwing.
   * It is called once, also if the result is in the cache.
   */
  readonly check?: (code: Unoptimized) => Promise<void>;
}

export type Unoptimized = Pick<Compiled, "rehearsal" | "text" | "dataEnd">;

/**
 * Compiles `entry`, whose text may be given in `virtual` (a path that is on no disk), or takes what the same
 * sources gave before. Diagnostics are returned, never printed; `wasm` is empty when one is an error.
 */
export async function compile(options: CompileOptions): Promise<Compiled> {
  let checking: Promise<void> | undefined;
  const check = async (code: Unoptimized): Promise<void> => (checking ??= options.check?.(code));
  const compiled = await compileOrReuse({ ...options, check });
  if (compiled.diagnostics.some(({ isError }) => isError)) return compiled;
  await check(compiled);
  // The cache also keeps what a check has ended. Another board may accept that code.
  return compiled.wasm.length > 0 ? compiled : compileOrReuse({ ...options, check }, "accepted");
}

function compileOrReuse(options: CompileOptions, ...variant: readonly string[]): Promise<Compiled> {
  const {
    entry,
    root,
    virtual,
    isDraft,
    flags = [
      ...(isDraft ? DRAFT_FLAGS : DEVICE_FLAGS),
      ...(isDraft || options.optimizesOnce ? [] : ["--converge"]),
      ...(isDraft && options.isDebug ? ["--debug"] : []),
      ...memoryFlags(options.memoryBytes),
    ],
    isWatched = false,
  } = options;
  requireCompiler();
  const { version } = createRequire(import.meta.url)("assemblyscript/package.json") as { version: string };
  return fromCache<Compiled>({
    // Apps share the path of an entry that is on no disk; its text names the app.
    key: [
      version,
      relative(root, entry),
      virtual?.get(entry) ?? "",
      ...flags,
      ...(options.addedFlags ?? []),
      JSON.stringify([isWatched, !!isDraft, !!options.hasDeviceMath, options.neverInlined]),
      ...(options.keepsFunctions ? ["keeps functions"] : []),
      ...(options.keepsBranches ? ["keeps branches"] : []),
      ...(options.hasShortOptimizer ? ["short optimizer"] : []),
      ...variant,
    ],
    root,
    read: (path) => {
      const inPackage = PACKAGE_PATH.exec(path.replaceAll("\\", "/"))?.[1];
      if (inPackage === undefined) options.beforeRead?.(path);
      const file = inPackage ? join(packageRoot(), inPackage.replace(ALIAS.from, ALIAS.to)) : path;
      return virtual?.get(path) ?? (existsSync(file) ? savedText(readFileSync(file), { name: file }) : null);
    },
    isBypassed: options.keepModule !== undefined,
    make: (read) => compileAnew({ ...options, flags }, read),
    names: ["out.wasm", "out.json", ...(isWatched ? ["watched.wasm", "rehearsal.wasm"] : [])],
    encode: ({ wasm, watched, rehearsal, ...rest }) =>
      new Map<string, Uint8Array | string>([
        ["out.wasm", wasm],
        ["watched.wasm", watched],
        ["rehearsal.wasm", rehearsal.wasm],
        ["out.json", JSON.stringify({ ...rest, rehearsal: { ...rehearsal, wasm: undefined } })],
      ]),
    decode: ([wasm, json, watched = new Uint8Array(0), rehearsal = new Uint8Array(0)]) => {
      const rest = JSON.parse(new TextDecoder().decode(json)) as Compiled;
      return {
        ...rest,
        wasm: wasm as Compiled["wasm"],
        watched,
        rehearsal: { ...rest.rehearsal, wasm: rehearsal },
      };
    },
    isKept: ({ diagnostics }) => isCached(options) && !diagnostics.some(({ isError }) => isError),
  });
}

async function compileAnew(
  options: CompileOptions,
  read: (path: string) => string | null,
): Promise<Compiled> {
  await options.beforeCompile?.();
  const asc = (await loadAssemblyScript()).loaded as { default?: AscModule } & AscModule;
  const diagnostics: Diagnostic[] = [];
  const outputs = new Map<string, Uint8Array | string>();
  const sources = new Map<string, string>();
  let text = "";
  let isRefused = false;
  let instances: AscProgram["instancesByName"] = new Map();
  const forms = options.isWatched
    ? new (await import("./app-forms.ts")).AppForms(!!options.isDraft)
    : undefined;
  const library = new BorrowedLibrary();
  const { root } = options;
  const readFile = (name: string, baseFolder: string): string | null => {
    const path = resolve(baseFolder, name);
    const found = read(path);
    if (found !== null) sources.set(path, found);
    return found;
  };
  const result = await (asc.default ?? asc).main(
    [
      relative(root, options.entry),
      "--outFile",
      "out.wasm",
      "--textFile",
      "out.wat",
      "--baseDir",
      root,
      ...(options.flags ?? []),
      ...(options.addedFlags ?? []),
      ...(options.isWatched ? ["--sourceMap", MAP_URL] : []),
    ],
    {
      readFile,
      listFiles: () => null,
      writeFile: (name: string, contents: Uint8Array | string) => {
        outputs.set(name, contents);
      },
      reportDiagnostic: (diagnostic: AscDiagnostic) => {
        const path = diagnostic.range?.source.normalizedPath;
        diagnostics.push(
          translate(diagnostic, path === undefined ? "" : (sources.get(resolve(root, path)) ?? "")),
        );
      },
      transforms: [
        UnsignedWordLoads,
        ...(options.keepsBranches ? [KeptBranches] : []),
        ...(options.hasShortOptimizer ? [ShortOptimizer] : []),
        class {
          declare readonly binaryen: { setPassArgument(name: string, value: string): void };
          declare readonly program: AscProgram;
          constructor() {
            library.lendTo((this as { program: AscProgram }).program.parser);
          }
          afterInitialize(program: AscProgram): void {
            typeGlobalsOnce(program);
            if (options.hasDeviceMath) chooseSmallMath(program);
            instances = program.instancesByName;
            forms?.beforeCompile(program, options.isGenerated);
          }
          async afterCompile(module: {
            emitText(): string;
            runPasses(passes: readonly string[]): void;
            addGlobalExport(internal: string, external: string): unknown;
          }): Promise<void> {
            text = module.emitText();
            // Where the heap ends after set-up is the size of the arena that a board must give.
            if (text.includes(`(global ${HEAP_END} `)) module.addGlobalExport(HEAP_END.slice(1), "heap_end");
            forms?.beforeOptimize(module, this.binaryen, text);
            options.keepModule?.(this.program, module, this.binaryen);
            // A draft has no optimizer to save.
            if (forms !== undefined && !options.isDraft) {
              isRefused = !(await forms.passes(options.check, this.binaryen));
              if (isRefused) throw new Error("The app was refused.");
            }
            for (const pattern of options.isDraft ? [] : neverInlined(options, [...instances.keys()])) {
              this.binaryen.setPassArgument("no-inline", pattern);
              module.runPasses(["no-inline"]);
            }
          }
        },
      ],
    },
  );
  if (options.keepModule === undefined) library.giveBack();
  const wasm = outputs.get("out.wasm");
  const listing = outputs.get("out.wat");
  const names = [...`${listing ?? ""}`.matchAll(/^ \((?:import .*)?\(?func \$([^\s)]+)/gm)].map(
    (m) => m[1] as string,
  );
  if (result.error && !isRefused && !diagnostics.some((diagnostic) => diagnostic.isError)) {
    diagnostics.push({
      file: options.entry,
      line: 1,
      column: 1,
      code: 0,
      message: result.error.message,
      isError: true,
      excerpt: "",
      offset: 0,
    });
  }
  const { sources: files = [], mappings = "" } = JSON.parse(`${outputs.get(MAP_URL) ?? "{}"}`);
  const plain: Compiled = {
    wasm:
      wasm instanceof Uint8Array
        ? new Uint8Array(
            Buffer.concat([withoutMapUrl(wasm), options.sectionOf?.(names) ?? new Uint8Array(0)]),
          )
        : new Uint8Array(0),
    watched: new Uint8Array(0),
    rehearsal: { wasm: new Uint8Array(0), names: [] },
    pitfalls: [],
    text,
    dataEnd: dataEndIn(text),
    names,
    diagnostics,
    bindings: `${outputs.get("out.js") ?? ""}`,
    sources: [...sources.keys()].map((path) => relative(root, path).replaceAll("\\", "/")).sort(),
    lines: { files, mappings, functions: options.isWatched ? declaredFunctions(instances) : [] },
  };
  return forms?.finish(plain) ?? plain;
}

function neverInlined(options: CompileOptions, names: readonly string[]): readonly string[] {
  const kept = options.keepsFunctions ? names.filter(options.isOwnFunction ?? isOwn) : [];
  return [...(options.neverInlined ?? []), ...kept];
}

/**
 * Where `tick` uses the `id` of `const id = after(9, tick)`, the compiler notes error 2448, infers the type a
 * second time, fails an assertion for that and ends the process. Without the second time the error is told.
 */
function typeGlobalsOnce(program: AscProgram): void {
  for (const element of program.elementsByName.values()) {
    const { setType } = element;
    if (setType === undefined) continue;
    element.setType = (type) => {
      element.setType = () => undefined;
      setType.call(element, type);
    };
  }
}

/**
 * The library chooses its routines by this constant, and no flag sets it without also running the optimizer.
 */
function chooseSmallMath({ elementsByName }: AscProgram): void {
  const level = elementsByName.get("ASC_SHRINK_LEVEL");
  // The compiler defines this global function for its 64-bit integers.
  if (level !== undefined) level.constantIntegerValue = Reflect.get(globalThis, "i64_new")(2);
}

function translate(diagnostic: AscDiagnostic, source: string): Diagnostic {
  const { range } = diagnostic;
  const before = source.slice(0, range?.start ?? 0).split("\n");
  const line = source.split("\n")[before.length - 1] ?? "";
  return {
    file: range?.source.normalizedPath ?? "",
    line: before.length,
    column: (before.at(-1) ?? "").length + 1,
    code: diagnostic.code,
    message: diagnostic.message,
    isError: diagnostic.category === CATEGORY_ERROR,
    excerpt: line.trim(),
    offset: Math.max(0, (before.at(-1) ?? "").length - (line.length - line.trimStart().length)),
  };
}
