/** An app's source to the image of a board, with everything a person wants to know about it. */

import { existsSync, readFileSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
import { RECORDER_AT } from "../../protocols/recording.ts";
import type { BuildNeeds } from "../../protocols/release-needs.ts";
import type { Capability } from "../../protocols/table.ts";
import { allowsLargeTables, LARGE_TABLES_ADVICE } from "../definitions/app-limits.ts";
import { type BoardName, boardNamed } from "../definitions/definition.ts";
import { appMemoryBytes, inLayout } from "../definitions/layouts.ts";
import { targetNamed, wifiBoard } from "../definitions/targets.ts";
import { BOARD_SECTION, LARGE_SECTION } from "../simulators/virtual/image.ts";
import {
  type Compiled,
  type CompileOptions,
  compile,
  type EditOptions,
  type Unoptimized,
} from "./assemblyscript/compile.ts";
import {
  type Explained,
  explain,
  formatExplained,
  outsideAdvice,
  withoutEchoes,
} from "./assemblyscript/explain.ts";
import { decode } from "./back-end/decode.ts";
import { unusedIn } from "./back-end/short/request.ts";
import { missingCapabilities, usedCapabilities, withStorage } from "./capabilities.ts";
import { withRoomForChecks } from "./front-end/checking-build.ts";
import { compileTypeScript, type Translated } from "./front-end/compile.ts";
import type { DebugFacts } from "./front-end/emit/debug-facts.ts";
import { clockExportOf, imageCapabilities, type Manifest, readManifest } from "./manifest.ts";
import { buildOwn, buildSystem } from "./own-modules.ts";
import type { RecorderCost } from "./recorder/recorder.ts";
import { checkCertainPins, pinWarningsOf } from "./rehearsal/literal-pins.ts";
import type { Sampling } from "./rehearsal/outbox-room.ts";
import {
  checkRefusals,
  hasFullTable,
  type RehearsalOptions,
  type Rehearsed,
  rehearse,
} from "./rehearsal/rehearse.ts";
import { type CheckedCode, checkFeatures } from "./rehearsal/target-check.ts";
import { checkWear } from "./rehearsal/wear.ts";
import { checkRevisionIsChosen } from "./revisions.ts";
import { smallerHeap } from "./slot/heap-fit.ts";
import { watchedWithStack } from "./slot/with-stack.ts";
import { allocationPath, lastOwnPlace, lateDeclarationPath } from "./wasm/call-graph.ts";
import { customSection } from "./wasm/edit.ts";
import type { SourceLines } from "./wasm/source-map.ts";

export {
  type BuiltSystem,
  buildCheckedSystem,
  buildOwn,
  buildSystem,
  compileOwn,
  systemNameOf,
} from "./own-modules.ts";

export interface BuiltApp {
  readonly board: BoardName;
  readonly manifest: Manifest;
  /** Bit set for the image. */
  readonly capabilities: number;
  readonly wasm: Uint8Array<ArrayBuffer>;
  /** The same for a virtual board, which can end it where it does not return. */
  readonly watched: Uint8Array<ArrayBuffer>;
  /** Names of its functions by index. */
  readonly names: readonly string[];
  /** Where in the sources each instruction of `wasm` comes from. */
  readonly lines?: SourceLines;
  /** Linear memory that it uses: data, and what top level and setup() allocate. */
  readonly arenaBytes: number;
  /**
   * The part of that memory that is a heap. Only an app in TypeScript that allocates after setup() has one.
   */
  readonly heapBytes?: number;
  /** The files of an app in TypeScript. Each object in its heap names one of their lines. */
  readonly siteFiles?: readonly (readonly [path: string, lines: number])[];
  /** A build of an app in TypeScript for a debugger has these. */
  readonly debugFacts?: DebugFacts | undefined;
  /** What its flight recorder costs and holds. A draft leaves the recorder's memory free, and has no recorder. */
  readonly recorder?: RecorderCost;
  /** A function of an app in TypeScript can call itself. */
  readonly isRecursive?: boolean;
  /** Capabilities that the app's calls need, found in its imports. */
  readonly used: readonly Capability[];
  /** Its metrics and timers. An app that was read from a release lacks them. */
  readonly sampling?: Sampling;
  /** Its pins and saved values. */
  readonly needs: BuildNeeds;
  /** Why it must not run on a Pico 2. */
  readonly pico2Refusals?: readonly string[];
  readonly warnings: readonly string[];
}

const SYSTEM_MODULE = "tardi";
const SMALLEST =
  "The app is built in its smallest form, which runs more slowly. Above all, it searches the keys of a Map, a Set or a record one by one.";
const GREW_LARGE =
  'The app does not fit the classic layout, so it is built for the large one. A Pico that has the classic layout refuses it as an update, and must be flashed over USB once. Write "layout": "large" into app.json, which makes the build faster.';

export interface BuildOptions extends EditOptions, Pick<CompileOptions, "keepsFunctions"> {
  readonly path: string;
  readonly board: string;
  /** Gives an app in TypeScript its smallest form, as the build does if a native slot is too small. */
  readonly isSmallest?: boolean;
  /** Gives an app whose app.json names no layout the large one, as the build does if the classic one is too small. */
  readonly needsLargeLayout?: boolean;
  /** Gives an app in TypeScript a heap even if it does not allocate after setup(). */
  readonly wantsHeap?: boolean;
  /** Gives the app large tables, as the build does if the usual ones are too small and the board allows it. */
  readonly hasLargeTables?: boolean;
  /** Takes the place of the size in app.json. */
  readonly heapBytes?: number;
  /** Makes every allocation collect and move all objects, to test the collector. */
  readonly collectsAlways?: boolean;
  /** Leaves out the quick code for unknown numbers. A build does so by itself if its board is full. */
  readonly savesFlash?: boolean;
  /** A further board that the app must fit. */
  readonly releasedFor?: string;
  /** The app will run on a base that takes updates. The build measures that machine code, which its image then reuses. */
  readonly takesUpdates?: boolean;
  /** The pins that the app's declarations are checked against, in place of the board's. */
  readonly pins?: RehearsalOptions["board"];
}

/** Ends a compilation whose rehearsal has shown that the app needs other options. */
class OtherForm extends Error {
  readonly build: () => Promise<BuiltApp>;

  constructor(build: () => Promise<BuiltApp>) {
    super("The app needs another form.");
    this.build = build;
  }
}

/** Throws BUILD_* with a message that says what to write instead. */
export async function buildApp(options: BuildOptions): Promise<BuiltApp> {
  if (options.isSmallest && !options.savesFlash) return buildApp({ ...options, savesFlash: true });
  return buildForm(options).catch((error) => {
    if (error instanceof OtherForm) return error.build();
    throw error;
  });
}

async function buildForm(options: BuildOptions): Promise<BuiltApp> {
  const board = boardNamed(options.board).name;
  const path = appFileOf(options.path);
  const written = withRoomForChecks(readManifest(path));
  const hasGrown = options.needsLargeLayout === true && written.layout === undefined;
  const manifest: Manifest = hasGrown ? { ...written, layout: "large" } : written;
  checkRevisionIsChosen(manifest);
  const isTypeScript = manifest.language === "typescript";
  const pins =
    options.pins ?? wifiBoard(board === "virtual" ? manifest.board : undefined) ?? boardNamed(board);
  const hasLargeTables = options.hasLargeTables ?? manifest.tables === "large";
  if (hasLargeTables && !allowsLargeTables(pins.name, manifest.layout))
    throw new TardigradeError(
      "BUILD_MANIFEST",
      `The board ${pins.name} has no room for "tables": "large" in this layout. ${LARGE_TABLES_ADVICE}`,
    );
  if (manifest.recorderBytes !== undefined && targetNamed(pins.name)?.lacks.includes("backlog"))
    throw new TardigradeError(
      "BUILD_MANIFEST",
      `The board ${pins.name} has no flash in which to keep a recording. Remove "recorder" from app.json.`,
    );
  const { compiled, rehearsed } = await compileChecked({ ...options, pins, hasLargeTables }, path, manifest);
  const { text: listing } = compiled;
  const module = await WebAssembly.compile(compiled.wasm);
  const lacking = checkModule({ module, listing, originOf: compiled.originOf, shown: options.path }, pins);
  const used = usedCapabilities(module);
  const granted = rehearsed.hasSwitch ? withStorage(manifest) : manifest;
  const undeclared = used.filter((capability) => !granted.capabilities.includes(capability));
  if (undeclared.length > 0) {
    if (!options.isDraft) throw missingCapabilities(options.path, undeclared);
    // A draft also imports what dead code calls, so only the optimized app shows whether they are needed.
    await buildApp({ ...options, isDraft: false, isDebug: false, lastBuild: undefined });
  }
  const own = { ...compiled, manifest, arenaBytes: rehearsed.arenaBytes };
  const recorded =
    manifest.recorderBytes === undefined || options.isDraft
      ? undefined
      : await (await import("./recorder/recorder.ts")).withRecorder(own, { ...pins, hasLargeTables });
  const { wasm, names, lines, heapBytes: ownHeapBytes, arenaBytes: usedBytes } = recorded ?? own;
  const arenaBytes = usedBytes + (options.isSmallest ? unusedIn(decode(wasm)).lastBytes : 0);
  const { layout } = manifest;
  const heapBytes = smallerHeap({ layout, board, wasm, arenaBytes, heapBytes: ownHeapBytes ?? 0 });
  const { takesUpdates = false } = options;
  const placed = options.isDraft
    ? undefined
    : { wasm, arenaBytes, names, lines, layout, takesUpdates, runtime: (await buildOwn("runtime")).wasm };
  if (isTypeScript && !options.savesFlash && placed) {
    const boards = [wifiBoard(pins.name)?.name ?? board, options.releasedFor ?? "virtual"];
    const { hasRoomOn } = await import("./slot/slot-fit.ts");
    if (heapBytes !== undefined || !boards.every((one) => hasRoomOn(one, placed)))
      return buildApp({ ...options, savesFlash: true });
  }
  if (heapBytes !== undefined) {
    const smaller = await buildApp({ ...options, heapBytes });
    const warning = `The board ${board} has room for a heap of only ${heapBytes} bytes, so the app gets that. Set "heapBytes" in app.json to it, so that your tests use the same.`;
    return { ...smaller, warnings: [warning, ...smaller.warnings] };
  }
  const definition = boardNamed(board);
  if (isTypeScript && definition.kind === "native" && placed) {
    const { overflowsSlot } = await import("./slot/slot-fit.ts");
    // The smallest form comes first, because boards in the field may have the classic layout.
    const other = !options.isSmallest
      ? { isSmallest: true }
      : layout === undefined &&
        definition.large && { isSmallest: false, savesFlash: false, needsLargeLayout: true };
    if (other && overflowsSlot(inLayout(definition, layout), placed))
      return buildApp({ ...options, ...other });
  }
  const watched = placed ? await watchedWithStack(placed, layout) : compiled.watched;
  return {
    board,
    manifest: granted,
    capabilities: imageCapabilities(granted),
    wasm,
    watched: withBoardFacts(watched, pins.name, manifest),
    names,
    ...(lines && { lines }),
    arenaBytes,
    ...(ownHeapBytes && { heapBytes: ownHeapBytes }),
    ...(recorded && { recorder: recorded.cost }),
    ...(compiled.siteFiles && { siteFiles: compiled.siteFiles }),
    ...(compiled.debugFacts && { debugFacts: compiled.debugFacts }),
    ...(compiled.isRecursive && { isRecursive: true }),
    used,
    sampling: rehearsed.sampling,
    ...(rehearsed.pico2Refusals.length > 0 && { pico2Refusals: rehearsed.pico2Refusals }),
    needs: {
      ...(manifest.revision && { revision: manifest.revision }),
      ...rehearsed.needs,
      ...(compiled.host && { host: compiled.host }),
      checksSavedValues: isTypeScript,
    },
    warnings: [
      ...lacking,
      ...(recorded?.warnings ?? []),
      ...(isTypeScript && options.isSmallest ? [SMALLEST] : []),
      ...(hasGrown ? [GREW_LARGE] : []),
      ...rehearsed.warnings,
      ...pinWarningsOf(compiled.pins ?? [], pins, [...lacking, ...rehearsed.warnings]),
      ...(isTypeScript
        ? compiled.pitfalls
        : [...assemblyScriptWarnings(compiled, rehearsed), ...lateDeclaration(listing)]),
      ...uncalledLoop(path, options.path),
    ],
  };
}

/** Returns the absolute path. Throws FILE_UNREADABLE. */
export function appFileOf(shown: string): string {
  const path = resolve(shown);
  if (existsSync(path) && !statSync(path).isDirectory()) return path;
  throw new TardigradeError(
    "FILE_UNREADABLE",
    existsSync(path)
      ? `${shown} is a folder. Name the app in it: ${join(shown, "app.ts")}`
      : `There is no file ${shown}. Name an app.ts, for example firmware/apps/blink/app.ts; \`tardi init\` writes one.`,
  );
}

type PinnedOptions = BuildOptions & { readonly pins: RehearsalOptions["board"] };

/** An app in TypeScript is checked before it is optimized, so that a mistake is reported soon. */
async function compileChecked(
  options: PinnedOptions,
  path: string,
  manifest: Manifest,
): Promise<{ compiled: Compiled & Partial<Translated>; rehearsed: Rehearsed }> {
  const addedFlags = options.hasLargeTables ? ["--use", "LARGE_TABLES=1"] : [];
  const all = { ...options, ...appOptions(manifest), addedFlags };
  if (manifest.language !== "typescript") {
    const flags = [
      ...addedFlags,
      ...(manifest.recorderBytes ? ["--memoryBase", `${RECORDER_AT.appData}`] : []),
    ];
    const compiled = await compileApp(
      path,
      options.path,
      { ...all, addedFlags: flags },
      clockExportOf(manifest),
    );
    return { compiled, rehearsed: await checkApp(options, manifest, compiled) };
  }
  let rehearsed: Rehearsed | undefined;
  const compiled = await compileTypeScript({
    ...all,
    path,
    manifest,
    checkPins: (named) => checkCertainPins(named, options.pins),
    check: async (code) => {
      rehearsed = await checkApp(options, manifest, code);
    },
  });
  return { compiled, rehearsed: rehearsed as Rehearsed };
}

/** Runs the app's setup(). Throws BUILD_* or OtherForm. */
async function checkApp(
  options: PinnedOptions,
  manifest: Manifest,
  code: Unoptimized & Partial<Translated & Pick<Compiled, "wasm">>,
): Promise<Rehearsed> {
  const { path: shown, hasLargeTables = false } = options;
  const pins = { ...options.pins, hasLargeTables };
  const lacksHeap = code.heapBytes === 0;
  const rehearsed = await checkDeclarations({
    form: code.rehearsal,
    board: pins,
    layout: manifest.layout,
    system: (await buildSystem(pins)).wasm,
    dataEnd: code.dataEnd,
    shown,
  }).catch(async (error) => {
    if (hasFullTable(error) && !hasLargeTables && allowsLargeTables(pins.name, manifest.layout))
      throw new OtherForm(() => buildApp({ ...options, hasLargeTables: true }));
    if (!isTooLarge(error) || manifest.language !== "typescript") {
      // A feature that the board lacks may be the cause, and has the better message.
      const module = await WebAssembly.compile(code.wasm?.length ? code.wasm : code.rehearsal.wasm);
      checkModule({ module, listing: code.text, originOf: code.originOf, shown }, pins);
      throw error;
    }
    // Most of what setup() allocates may be garbage, which an app with a heap collects.
    if (lacksHeap)
      throw new OtherForm(() =>
        buildApp({ ...options, wantsHeap: true }).catch((again) => {
          throw isTooLarge(again) ? error : again;
        }),
      );
    throw options.savesFlash ? error : new OtherForm(() => buildApp({ ...options, savesFlash: true }));
  });
  // What setup() allocates can depend on what it reads. A heap has room for that.
  if (lacksHeap && rehearsed.allocationWarning)
    throw new OtherForm(() => buildApp({ ...options, wantsHeap: true }));
  checkWear(rehearsed.stored, shown);
  return rehearsed;
}

function isTooLarge(error: unknown): boolean {
  return isTardigradeError(error) && error.code === "BUILD_SIZE";
}

/** Returns the warnings about what the target may lack. Throws BUILD_IMPORT. */
function checkModule(code: CheckedCode, { name }: RehearsalOptions["board"]): readonly string[] {
  checkImports(code.module, code.shown);
  return checkFeatures(code, name);
}

async function checkDeclarations(options: RehearsalOptions): Promise<Rehearsed> {
  const rehearsed = await rehearse(options);
  checkRefusals(rehearsed);
  return rehearsed;
}

/** Tells the virtual board which pins and layout the app gets, unless they are those of a classic Pico. */
function withBoardFacts(watched: Uint8Array, board: string, { layout }: Manifest): Uint8Array<ArrayBuffer> {
  const sections = [
    ...(layout === "large" ? [customSection(LARGE_SECTION, new Uint8Array())] : []),
    ...(wifiBoard(board) ? [customSection(BOARD_SECTION, Buffer.from(board))] : []),
  ];
  return new Uint8Array(Buffer.concat([watched, ...sections]));
}

/** Warns where AssemblyScript builds something that a TypeScript programmer would not expect. */
function assemblyScriptWarnings({ pitfalls }: Compiled, { allocationWarning }: Rehearsed): readonly string[] {
  return allocationWarning === undefined ? pitfalls : [...pitfalls, allocationWarning];
}

/** What is declared when set-up is over is refused with a status that few look at. */
function lateDeclaration(listing: string): readonly string[] {
  const path = lateDeclarationPath(listing);
  if (path === undefined) return [];
  const own = path.findLast((name) => !name.startsWith("$~lib") && !name.includes("firmware/sdk/")) ?? "";
  const call =
    path.find((name) => name.includes("firmware/sdk/") && !/dispatch|\/call[A-Z]/.test(name)) ?? "";
  return [
    `${own.slice(1)} calls ${call.split("/").at(-1)}() after setup(), where it does nothing (SETUP_ONLY). Call it in setup(), and let the callback return early while it has nothing to do.`,
  ];
}

/** An Arduino's sketch has a loop() that its system calls; ours calls what it was given. */
function uncalledLoop(path: string, shown: string): readonly string[] {
  const source = readFileSync(path, "utf8");
  if (!/^\s*export\s+function\s+loop\b/m.test(source) || (source.match(/\bloop\b/g) ?? []).length > 1)
    return [];
  return [`${shown}: nothing calls loop(). Write every(100, loop) in setup() to run it ten times a second.`];
}

/** The entry is on no disk. Its text is made for each app. */
function appOptions({ layout }: Manifest): CompileOptions {
  const root = process.cwd();
  return {
    root,
    entry: join(root, "tardigrade-entry.ts"),
    isWatched: true,
    memoryBytes: appMemoryBytes(layout),
  };
}

async function compileApp(
  path: string,
  shown: string,
  options: CompileOptions,
  moreExports: string,
): Promise<Compiled> {
  const { root, entry } = options;
  const imported = `./${relative(root, path).replaceAll("\\", "/").replace(/\.ts$/, "")}`;
  const text = `export { setup } from "${imported}";\nexport { on_command, on_shadow, on_timer } from "tardigrade/firmware/sdk/dispatch";\n${moreExports}`;
  const compiled = await compile({ ...options, virtual: new Map([[entry, text]]) });
  const errors = withoutEchoes(compiled.diagnostics.filter((diagnostic) => diagnostic.isError).map(explain));
  if (errors.length > 0) throw refused(shown, errors);
  const allocation = allocationPath(compiled.text);
  const place = allocation && lastOwnPlace(compiled.text, allocation);
  if (allocation) throw allocates(place ? `${place.file}:${place.line}` : shown, allocation);
  return compiled;
}

export function refused(shown: string, errors: readonly Explained[]): TardigradeError {
  const noSetup = errors.find((error) => error.code !== 0 && error.file.includes("tardigrade-entry"));
  const lines = noSetup
    ? [`${shown} must export a function setup(): \`export function setup(): void { … }\``]
    : errors.map(formatExplained);
  const specific = noSetup ? undefined : errors.find((error) => error.error !== "BUILD_FAILED");
  const code = specific?.error ?? "BUILD_FAILED";
  return new TardigradeError(code, lines.join("\n"), {
    context: { component: "toolchain", errors: errors.length },
  });
}

/** Names of the app's own functions on the way, and what the library does there. */
function allocates(shown: string, path: readonly string[]): TardigradeError {
  const own = path.filter((name) => !name.startsWith("$~lib") && !name.includes("firmware/sdk/"));
  const culprit = path.find(
    (name) => name.startsWith("$~lib") && !name.startsWith("$~lib/tardigrade") && !/rt\//.test(name),
  );
  const what = culprit?.includes("string")
    ? 'It builds a string; write into the log\'s fixed buffer with line("text ").number(value, 1), or into a Text made in setup().'
    : culprit?.includes("array")
      ? "It makes or grows an array; make a StaticArray in setup() and reuse it."
      : "It creates an object; create it at top level or in setup() and reuse it.";
  const where = (own.at(-1) ?? path[0] ?? "").replace(/^\$/, "");
  return new TardigradeError(
    "BUILD_ALLOCATION",
    `${shown}: ${where} allocates memory after setup(). ${what}`,
    { context: { component: "toolchain", path: path.map((name) => name.replace(/^\$/, "")).join(" > ") } },
  );
}

/** The compiler turns some globals of the web into imports; a board has none of them. */
export function checkImports(module: WebAssembly.Module, shown: string): void {
  const foreign = WebAssembly.Module.imports(module).filter((entry) => entry.module !== SYSTEM_MODULE);
  if (foreign.length === 0) return;
  const lines = foreign.map(
    ({ name }) => `${shown} uses ${name}, which no device has.\n  ${outsideAdvice(name)}`,
  );
  throw new TardigradeError("BUILD_IMPORT", lines.join("\n"), {
    context: { component: "toolchain", errors: foreign.length },
  });
}
