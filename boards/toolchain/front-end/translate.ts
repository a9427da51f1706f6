/**
 * Translates an app in TypeScript to AssemblyScript. README.md explains the
 * passes: program.ts, scopes.ts, lower.ts, roots.ts, suspension.ts and print.ts.
 */

import { relative } from "node:path";
import type ts from "typescript";
import type { HostEntry } from "../../../protocols/host-contract.ts";
import type { Diagnostic } from "../assemblyscript/compile.ts";
import type { LiteralPin } from "../rehearsal/literal-pins.ts";
import type { Declared } from "../wasm/source-map.ts";
import { hostContractOf } from "./analyse/host-contract.ts";
import { KeptSources } from "./analyse/kept-sources.ts";
import { literalArgumentsOf } from "./analyse/literal-arguments.ts";
import type { Problem } from "./analyse/problems.ts";
import { loadProgram, type Program, type ProgramOptions } from "./analyse/program.ts";
import { packageOf } from "./analyse/resolution.ts";
import { commentOf, placeOf } from "./analyse/syntax.ts";
import type { DebugFacts } from "./emit/debug-facts.ts";
import { addDebugFacts } from "./emit/debugging.ts";
import { withFinishedCode } from "./emit/finish.ts";
import { type PrintOptions, printProgram } from "./emit/print.ts";
import { closeModule, type KeptParts } from "./incremental/last-build.ts";
import { mayGrow } from "./infer/economy.ts";
import type { Unit } from "./infer/unit.ts";
import { isRecursive, lowerProgram } from "./lower/lower.ts";

export interface TranslateOptions extends ProgramOptions, PrintOptions {
  readonly hasLargeStack?: boolean;
  /** Makes the checking build (assertions.ts). */
  readonly checksInference?: boolean;
  /** Paths in the result are relative to this folder. */
  readonly root: string;
  /** Gives the app a heap even if it does not allocate after setup(). */
  readonly wantsHeap: boolean;
  /** Gives the debug facts of the variables that outlast a call, and leaves the functions as they are. */
  readonly showsVariables?: boolean;
  readonly checkPins?: (pins: readonly LiteralPin[]) => void;
}

export interface Translation {
  /** This is empty if there is a diagnostic. */
  readonly text: string;
  readonly diagnostics: readonly Diagnostic[];
  /** Each begins with its file and line. */
  readonly warnings: readonly string[];
  /** For each line of `text`: the file, line and column that it is from, counted from 0. */
  readonly origins: readonly (readonly [string, number, number] | null)[];
  /** The functions of the source, by their names in `text`. */
  readonly functions: Readonly<Record<string, Declared>>;
  /** The functions that may grow for the sake of speed, by their names in `text`. */
  readonly growing: readonly string[];
  /** Whether a function of the app can call itself. */
  readonly isRecursive: boolean;
  /** Whether the app calls a function of `tardigrade/app` or its relatives that has the tag `@deep`. */
  readonly isDeep: boolean;
  readonly pins: readonly LiteralPin[];
  /** The functions and events of a C program that the source names. */
  readonly host: readonly HostEntry[];
  /** The size of the heap, or 0 if the app does not allocate after setup(). */
  readonly heapBytes: number;
  /** The app's files with their numbers of lines, in the order in which sites count them (world.ts). */
  readonly siteFiles: readonly (readonly [string, number])[];
  readonly debugFacts?: DebugFacts | undefined;
}

const EXCERPT_MAX = 160;

export function translate(options: TranslateOptions, last?: KeptParts): Translation {
  if (last !== undefined) last.sources ??= new KeptSources();
  const program = loadProgram(options, last?.sources);
  const pathOf = memoized((file: ts.SourceFile): string =>
    program.originOf(file) === "app"
      ? relative(options.root, file.fileName).replaceAll("\\", "/")
      : `~lib/tardigrade/firmware/typescript/${relative(options.supportFolder, file.fileName).replaceAll("\\", "/")}`,
  );
  const refused = (problems: readonly Problem[]): Translation => {
    const all = problems.map((problem) => diagnosticOf(problem, pathOf(problem.file)));
    const distinct = new Map(all.map((one) => [`${one.file}:${one.line}:${one.column}`, one]));
    const diagnostics = [...distinct.values()].sort(
      (a, b) => a.file.localeCompare(b.file) || a.line - b.line,
    );
    return {
      text: "",
      diagnostics,
      warnings: [],
      origins: [],
      functions: {},
      growing: [],
      isRecursive: false,
      isDeep: false,
      pins: [],
      host: [],
      heapBytes: 0,
      siteFiles: [],
    };
  };
  if (program.problems.length > 0) return refused(program.problems);
  const setup = program.exportOf("setup");
  if (setup === undefined) {
    last?.lowerings.clear();
    return refused([
      {
        file: program.entry,
        position: 0,
        message: "The app must export a function setup(): `export function setup() { … }`",
      },
    ]);
  }
  const literals = literalArgumentsOf(program);
  const pins = literals.pins.map(({ node, ...pin }) => {
    const file = node.getSourceFile();
    return { ...pin, file: pathOf(file), line: file.getLineAndCharacterOfPosition(node.getStart()).line + 1 };
  });
  // What is kept must see every edit, so an incremental build goes on to the rehearsal.
  if (last === undefined) options.checkPins?.(pins);
  const inferred = lowerProgram(program, setup, options.checksInference ?? false, last);
  const lowered = { ...inferred, needsHeap: inferred.needsHeap || options.wantsHeap };
  const contract = hostContractOf(program);
  if (contract.problems.length > 0) return refused(contract.problems);
  if (lowered.problems.length > 0) return refused(lowered.problems);
  const { world, units } = lowered;
  // In another world, the same names stand for other functions.
  if (last !== undefined && last.world?.deref() !== world) {
    closeModule(last);
    last.world = new WeakRef(world);
  }
  const { debugFacts, text, origins } = withFinishedCode(lowered, options, (rootBytes) => ({
    debugFacts:
      options.isDebug || options.showsVariables ? addDebugFacts(lowered, pathOf, options) : undefined,
    ...printProgram(lowered, options, rootBytes),
  }));
  const warnings = [...literals.warnings, ...lowered.warnings, ...lowered.risks].map((problem) =>
    diagnosticOf(problem, pathOf(problem.file)),
  );
  return {
    text,
    debugFacts,
    diagnostics: [],
    warnings: [...new Set(warnings.map(({ file, line, message }) => `${file}:${line}: ${message}`))],
    origins: origins.map(
      memoized((node) => {
        if (node === undefined) return null;
        const file = node.getSourceFile();
        const { line, character } = file.getLineAndCharacterOfPosition(placeOf(node));
        return [pathOf(file), line, character] as const;
      }),
    ),
    functions: Object.fromEntries(
      lowered.units.map((unit) => [unit.name, declaredOf(program, unit, pathOf)]),
    ),
    growing: units.filter((unit) => mayGrow(program, unit)).map(({ name }) => name),
    pins,
    host: contract.entries,
    isRecursive: units.some((unit) => program.originOf(unit.node) === "app" && isRecursive(unit)),
    isDeep: units.some(({ node }) => program.isAppApi(node) && commentOf(node).includes("@deep")),
    heapBytes: lowered.needsHeap ? options.heapBytes : 0,
    siteFiles: [...world.siteCounts].map(([file, count]) => [pathOf(file), count]),
  };
}

function memoized<Key, Made>(make: (key: Key) => Made): (key: Key) => Made {
  const known = new Map<Key, Made>();
  return (key) => {
    if (!known.has(key)) known.set(key, make(key));
    return known.get(key) as Made;
  };
}

function declaredOf(
  program: Program,
  { node, title }: Unit,
  pathOf: (file: ts.SourceFile) => string,
): Declared {
  const source = node.getSourceFile();
  const file = pathOf(source);
  const lineAt = (position: number): number => source.getLineAndCharacterOfPosition(position).line + 1;
  const isPlaced = program.originOf(node) === "app" ? title !== "~start" : !title.startsWith("~lib/");
  const name = isPlaced ? `${file.replace(/\.[cm]?[jt]s$/, "")}/${title}` : title;
  return { name, file, first: lineAt(node.getStart()), last: lineAt(node.end) };
}

function diagnosticOf({ file, position, message, code = 0 }: Problem, path: string): Diagnostic {
  const { line, character } = file.getLineAndCharacterOfPosition(position);
  const text = file.text.slice(position - character).split(/\r?\n/, 1)[0] as string;
  const offset = Math.max(0, character - (text.length - text.trimStart().length));
  // A package can be minified into one line.
  const from = text.length > EXCERPT_MAX ? Math.max(0, offset - EXCERPT_MAX / 4) : 0;
  const owner = path.startsWith("~lib/") || !path.includes("node_modules/") ? undefined : packageOf(file);
  return {
    file: path,
    line: line + 1,
    column: character + 1,
    code,
    message: owner === undefined ? message : `In the package "${owner}": ${message}`,
    isError: true,
    excerpt: text.trim().slice(from, from + EXCERPT_MAX),
    offset: offset - from,
  };
}
