/**
 * Compiles an app in TypeScript: the front end translates it, AssemblyScript compiles the translation, and
 * the source maps are rewritten to point into the app's own files. TypeScript itself is loaded only if the
 * translation is not in the cache.
 */

import { existsSync, readFileSync, statSync } from "node:fs";
import { join, normalize, relative } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { RECORDER_AT } from "../../../protocols/recording.ts";
import { savedText } from "../../../protocols/saved-text.ts";
import { packageRoot, requireCompiler } from "../../package-files.ts";
import {
  type Compiled,
  type CompileOptions,
  compile,
  type Diagnostic,
  isCached,
  type Unoptimized,
} from "../assemblyscript/compile.ts";
import { loadAssemblyScript, loadCompiler } from "../assemblyscript/load-compiler.ts";
import { encodeUnused, SHORT_CODE_SECTION } from "../back-end/short/request.ts";
import { MAY_GROW, SPARE_STACK_SECTION, TUNING_SECTION } from "../back-end/tuning/hints.ts";
import { fromCache } from "../cache/compile-cache.ts";
import { clockExportOf, type Manifest, ownMemoryBytes } from "../manifest.ts";
import type { LiteralPin } from "../rehearsal/literal-pins.ts";
import type { CheckedCode } from "../rehearsal/target-check.ts";
import { customSection } from "../wasm/edit.ts";
import { isOwn } from "../wasm/source-map.ts";
import { gapBytes, isCheckingBuild } from "./checking-build.ts";
import { closeModule, type KeptParts, LastBuild } from "./incremental/last-build.ts";
import { type Generated, originalLines, originalNames } from "./source-map.ts";
import type { Translation } from "./translate.ts";

export interface TypeScriptOptions extends Omit<CompileOptions, "virtual" | "check"> {
  /** The app's main file. `entry` is the path that the translation gets. */
  readonly path: string;
  readonly manifest: Manifest;
  readonly isSmallest?: boolean;
  /** Gives the app a heap even if it does not allocate after setup(). */
  readonly wantsHeap?: boolean;
  readonly heapBytes?: number;
  readonly hasLargeTables?: boolean;
  readonly collectsAlways?: boolean;
  readonly savesFlash?: boolean;
  /** Gets the pins that the source names, before it is translated. It may throw. */
  readonly checkPins: (pins: readonly LiteralPin[]) => void;
  /** Works like the `check` of `compile()`. */
  readonly check: (code: Unoptimized & Translated) => Promise<void>;
}

export type Translated = Pick<
  Translation,
  "heapBytes" | "siteFiles" | "debugFacts" | "pins" | "host" | "isRecursive"
> &
  Pick<CheckedCode, "originOf">;

const DEFAULT_HEAP_BYTES = 32_768;
/** Full large tables keep about 34 KB alive. The 64 KB of the classic layout have no room for a larger heap. */
const LARGE_TABLES_HEAP_BYTES = { classic: 45_056, large: 53_248 };

const MEMORY = "~lib/tardigrade/firmware/typescript-runtime/memory";
/** Our own compiler decides about these, because it knows which ways are rare. */
const NEVER_INLINED = [
  "*/typescript-runtime/*Slowly",
  "*/typescript-runtime/tagged/*",
  "*/typescript-runtime/memory/makeRoom",
];
/** The first bytes stay zero (firmware/typescript-runtime/values.ts). */
const ZERO_BYTES = 40;
/** The smallest form leaves these parts of its memory unused, because its code is shorter then. */
const UNUSED = { from: ZERO_BYTES, to: 128, lastBytes: 32 };
const FLAGS = [
  ["--use", `__new=${MEMORY}/allocateForSdk`],
  ["--use", `__alloc=${MEMORY}/allocateBytesForSdk`],
].flat();

/** Throws BUILD_TYPE with the file, line and remedy of each problem. */
export async function compileTypeScript(options: TypeScriptOptions): Promise<Compiled & Translated> {
  requireCompiler();
  const { translation, kept } = await translated(options);
  if (translation.diagnostics.length > 0) {
    const context = { component: "toolchain", errors: translation.diagnostics.length };
    throw new TardigradeError("BUILD_TYPE", translation.diagnostics.map(describe).join("\n"), { context });
  }
  const { entry, root } = options;
  const generated = { file: relative(root, entry).replaceAll("\\", "/"), translation };
  const check = (code: Unoptimized): Promise<void> => options.check(inOwnFiles(code, generated));
  // An app without a heap is optimized quickly anyway, and keeping its branches can make it 3 % larger.
  const isLarge = translation.heapBytes > 0 && !options.isSmallest;
  const clockExport = options.isDraft ? "" : clockExportOf(options.manifest);
  const whole: CompileOptions = {
    ...options,
    check,
    optimizesOnce: isLarge,
    hasShortOptimizer: isLarge && !options.savesFlash,
    keepsBranches: isLarge,
    virtual: new Map([
      [entry, clockExport === "" ? translation.text : `${translation.text}\n${clockExport}`],
    ]),
    addedFlags: [
      ["--memoryBase", `${dataStartOf(options) + gapBytes()}`],
      FLAGS,
      options.addedFlags ?? [],
      ["--use", `SAVES_FLASH=${options.savesFlash ? 1 : 0}`],
      ["--use", `MEMORY_BYTES=${ownMemoryBytes(options.manifest)}`],
    ].flat(),
    isGenerated: true,
    hasDeviceMath: true,
    sectionOf: (names) => hintSections(names, translation, options),
    neverInlined: options.isSmallest ? [] : NEVER_INLINED,
    isOwnFunction: (name) => originalNames([name], generated).every(isOwn),
  };
  const compiled = await (kept ? compileChanges(kept, whole, generated) : compile(whole));
  const error = compiled.diagnostics.find(({ isError }) => isError);
  if (error !== undefined) {
    if (kept !== undefined) closeModule(kept);
    const [file = relative(root, options.path), line = 0] = translation.origins[error.line - 1] ?? [];
    const message = `${file}:${line + 1}: the compiler could not translate this code, which is a bug in Tardigrade. Please report it.`;
    throw new TardigradeError(
      "BUILD_FAILED",
      `${message}\n  ${error.file}:${error.line} ${error.message}\n  ${error.excerpt}`,
    );
  }
  return {
    ...inOwnFiles(compiled, generated),
    pitfalls: translation.warnings,
    names: originalNames(compiled.names, generated),
    lines: originalLines(compiled.lines, generated),
  };
}

function dataStartOf({ manifest, isSmallest }: TypeScriptOptions): number {
  if (manifest.recorderBytes !== undefined) return RECORDER_AT.appData;
  return isSmallest ? UNUSED.to : ZERO_BYTES;
}

function inOwnFiles<Code extends Unoptimized>(code: Code, generated: Generated): Code & Translated {
  const { heapBytes, siteFiles, debugFacts, pins, host, isRecursive, origins } = generated.translation;
  const { rehearsal } = code;
  return {
    ...code,
    heapBytes,
    siteFiles,
    debugFacts,
    pins,
    host,
    isRecursive,
    originOf: (place) => {
      const origin = place.file === generated.file ? origins[place.line - 1] : undefined;
      return origin ? { file: origin[0], line: origin[1] + 1, column: origin[2] } : undefined;
    },
    rehearsal: {
      ...rehearsal,
      names: originalNames(rehearsal.names, generated),
      ...(rehearsal.lines && { lines: originalLines(rehearsal.lines, generated) }),
    },
  };
}

/** Compiles only the functions that have changed, if that is possible. */
async function compileChanges(
  kept: KeptParts,
  whole: CompileOptions,
  { file, translation }: Generated,
): Promise<Compiled> {
  const updated = kept.module?.update(translation.text);
  kept.reused.code = updated !== undefined;
  if (updated !== undefined) {
    await whole.check?.(updated);
    return updated;
  }
  closeModule(kept);
  await loadAssemblyScript();
  const { OpenModule } = await import("./incremental/open-module.ts");
  return compile({
    ...whole,
    keepModule: (...parts) => {
      kept.module = new OpenModule(...parts, file);
    },
  });
}

function hintSections(
  names: readonly string[],
  { growing, isRecursive, isDeep, heapBytes }: Translation,
  { isSmallest, manifest }: TypeScriptOptions,
): Uint8Array {
  const hints = names.map((name) => (growing.includes(name.slice(name.lastIndexOf("/") + 1)) ? MAY_GROW : 0));
  const wantsSpareStack = (isRecursive || isDeep) && manifest.layout !== "large";
  const stack = wantsSpareStack ? customSection(SPARE_STACK_SECTION, new Uint8Array()) : [];
  // An app without a heap may fill its memory to the end.
  const unused = heapBytes === 0 ? { ...UNUSED, lastBytes: 0 } : UNUSED;
  const short = isSmallest ? customSection(SHORT_CODE_SECTION, encodeUnused(unused)) : [];
  return Uint8Array.from([...customSection(TUNING_SECTION, Uint8Array.from(hints)), ...stack, ...short]);
}

async function translated({
  path,
  root,
  manifest,
  wantsHeap = false,
  hasLargeTables = false,
  heapBytes = manifest.heapBytes ??
    (hasLargeTables ? LARGE_TABLES_HEAP_BYTES[manifest.layout ?? "classic"] : DEFAULT_HEAP_BYTES),
  collectsAlways = false,
  ...edit
}: TypeScriptOptions): Promise<{ readonly translation: Translation; readonly kept: KeptParts | undefined }> {
  const supportFolder = join(packageRoot(), "firmware/typescript");
  const settings = {
    heapBytes,
    wantsHeap,
    collectsAlways,
    isSmallest: edit.isSmallest === true,
    checksInference: isCheckingBuild(),
    hasLargeStack: manifest.layout === "large",
    isDebug: edit.isDraft === true && edit.isDebug === true,
    ...(manifest.recorderBytes !== undefined && !edit.isDraft && { showsVariables: true }),
    // A debugger knows only one version of each variable.
    savesFlash: edit.savesFlash === true || (edit.isDraft === true && edit.isDebug === true),
    hasLog: manifest.capabilities.includes("log"),
    hasStorage: manifest.capabilities.includes("storage"),
    canSleep: manifest.capabilities.includes("sleep"),
  };
  const last = edit.lastBuild instanceof LastBuild ? edit.lastBuild : undefined;
  const kept = last?.partsFor(
    JSON.stringify([root, path, settings, edit.addedFlags, manifest.recorderBytes]),
  );
  const translation = await fromCache<Translation>({
    isBypassed: kept !== undefined,
    key: ["translation", relative(root, path), JSON.stringify(settings)],
    root,
    read: (file) => {
      if (!normalize(file).startsWith(supportFolder)) edit.beforeRead?.(file);
      return existsSync(file) && statSync(file).isFile()
        ? savedText(readFileSync(file), { name: file })
        : null;
    },
    make: async (read) => {
      await edit.beforeCompile?.();
      return (await loadCompiler(() => import("./translate.ts"))).translate(
        { ...settings, entry: path, root, supportFolder, read, checkPins: edit.checkPins },
        kept,
      );
    },
    names: ["translation.json"],
    encode: (translation) => new Map([["translation.json", JSON.stringify(translation)]]),
    decode: ([json]) => JSON.parse(new TextDecoder().decode(json)) as Translation,
    isKept: ({ diagnostics }) => isCached(edit) && diagnostics.length === 0,
  });
  return { translation, kept };
}

function describe({ file, line, column, code, message, excerpt }: Diagnostic): string {
  return `${file}:${line}:${column}  ${message}${code ? ` (${code})` : ""}\n    ${excerpt}`;
}
