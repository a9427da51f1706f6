/** The first pass: TypeScript parses the app, resolves its imports and checks its types. */
import ts from "typescript";
import { withAdvice } from "./advice.ts";
import { Declarations } from "./declarations.ts";
import type { Edits, KeptSources } from "./kept-sources.ts";
import { isCommonJs, isJavaScript, moduleNameOf } from "./module-syntax.ts";
import type { Problem } from "./problems.ts";
import { type Resolved, resolveProgram, type TreeOf } from "./resolution.ts";

export interface Program {
  readonly checker: ts.TypeChecker;
  readonly entry: ts.SourceFile;
  /** The app's files and those of its packages. A file comes after those that it imports. */
  readonly modules: readonly ts.SourceFile[];
  /** The files that run at the start, in their order. The others run when they are required. */
  readonly imported: readonly ts.SourceFile[];
  /** Whether a package is written in JavaScript, whose values need not be of their declared types. */
  readonly hasUntypedCode: boolean;
  readonly savesFlash: boolean;
  /** The files of our implementation of JavaScript's library. */
  readonly library: readonly ts.SourceFile[];
  /** TypeScript's declarations of JavaScript's library. */
  readonly standard: readonly ts.SourceFile[];
  readonly problems: readonly Problem[];
  /** What has changed since an earlier build, if this one can go on from there. */
  readonly edits: Edits | undefined;
  readonly isSmallest: boolean;
  readonly hasStorage: boolean;
  readonly canSleep: boolean;
  /** Returns the file for the module name in an import or a `require`. */
  fileOf(name: ts.Node): ts.SourceFile | undefined;
  originOf(node: ts.Node): Origin;
  /** Whether a node belongs to `tardigrade/app` or `tardigrade/policy`, which are compiled as a part of the library. */
  isAppApi(node: ts.Node): boolean;
  /** Returns the declaration that a name refers to, following imports. */
  declarationOf(name: ts.Node): ts.Declaration | undefined;
  /** Returns the values that a module or a namespace exports. */
  exportsOf(module: ts.Declaration): ReadonlyMap<string, ts.Declaration>;
  /** Returns what the app's main file exports under this name. */
  exportOf(name: string): ts.Declaration | undefined;
  /** Returns what the library exports under this name. */
  libraryExport(name: string): ts.Declaration | undefined;
}

/** `standard` is TypeScript's declarations of JavaScript's library, and our declarations of globals. */
export type Origin = "app" | "library" | "primitive" | "sdk" | "standard";

export interface ProgramOptions {
  readonly entry: string;
  /** Gives up speed, and trusts the declared types, so that the app fits its slot. */
  readonly isSmallest?: boolean;
  /** The app has the capability `storage`. */
  readonly hasStorage?: boolean;
  /** The app has the capability `sleep`. */
  readonly canSleep?: boolean;
  /** The folder firmware/typescript of this package. */
  readonly supportFolder: string;
  readonly read: (path: string) => string | null;
  /** Leaves out what makes unknown numbers quick, because it takes flash (economy.ts). */
  readonly savesFlash?: boolean;
}

/** TypeScript's errors for a module that it cannot find. */
const MISSING_MODULE = [2307, 2882];

export function loadProgram(options: ProgramOptions, kept?: KeptSources): Program {
  const { entry, supportFolder, read, savesFlash = false, isSmallest = false } = options;
  const folder = supportFolder.replaceAll("\\", "/");
  const libraryIndex = `${folder}/library/index.ts`;
  const roots = [entry, libraryIndex, `${folder}/globals.d.ts`, `${folder}/sdk.generated.d.ts`];
  const ownModules = new Map([
    ["tardigrade/app", `${folder}/app/index.ts`],
    ["tardigrade/policy", `${folder}/app/policy/index.ts`],
  ]);
  const sources = { roots, ownModules };
  const isAppApi = (node: ts.Node): boolean => node.getSourceFile().fileName.startsWith(`${folder}/app/`);
  const treeOf: TreeOf = (path, text, parse) =>
    /(?<!\.d)\.ts$/.test(path) && !path.startsWith(folder) ? kept?.treeOf(path, text, parse) : undefined;
  const code = resolveProgram(sources, read, "code", treeOf);
  const { program, files } = code;
  const checker = program.getTypeChecker();
  const originOfFile = (file: ts.SourceFile): Origin => {
    if (file.fileName === `${folder}/sdk.generated.d.ts`) return "sdk";
    if (file.fileName.startsWith(`${folder}/library/`) || isAppApi(file))
      return file.isDeclarationFile ? "primitive" : "library";
    return program.isSourceFileDefaultLibrary(file) || file.fileName.startsWith(folder) ? "standard" : "app";
  };
  const origins = new Map(program.getSourceFiles().map((file) => [file, originOfFile(file)]));
  const originOf = (node: ts.Node): Origin => {
    const file = node.getSourceFile();
    return origins.get(file) ?? originOfFile(file);
  };
  const { edits, declarations = new Declarations(checker, files) } = kept?.compare(code) ?? {};
  const index = program.getSourceFile(libraryIndex) as ts.SourceFile;
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(index) as ts.Symbol);
  const library = new Map(exported.map((symbol) => [symbol.name, declarations.ofSymbol(symbol)]));
  const entryFile = program.getSourceFile(entry) as ts.SourceFile;
  const isCode = (file: ts.SourceFile): boolean => !file.isDeclarationFile && originOf(file) === "app";
  const imported = importedBy(entryFile, files, isCode);
  const required = program.getSourceFiles().filter((file) => isCommonJs(file) && !imported.includes(file));
  const modules = [...required, ...imported];
  const withDeclarations = (): ts.Program => resolveProgram(sources, read, "types", treeOf).program;
  const problems = checkTypes(code, { modules, edits }, withDeclarations);
  if (problems.length === 0) kept?.accept(code, declarations);
  return {
    checker,
    entry: entryFile,
    savesFlash,
    modules,
    library: program.getSourceFiles().filter((file) => originOf(file) === "library" && !isAppApi(file)),
    standard: program.getSourceFiles().filter((file) => program.isSourceFileDefaultLibrary(file)),
    imported,
    hasUntypedCode: modules.some(
      (file) => isJavaScript(file) && program.isSourceFileFromExternalLibrary(file),
    ),
    problems,
    edits,
    originOf,
    isAppApi,
    fileOf: (name) => files.get(name),
    isSmallest,
    hasStorage: options.hasStorage === true,
    canSleep: options.canSleep === true,
    declarationOf: (name) => declarations.ofName(name),
    exportsOf: (module) => {
      const symbol = checker.getSymbolAtLocation(ts.getNameOfDeclaration(module) ?? module);
      const values = (symbol ? checker.getExportsOfModule(symbol) : []).flatMap((one) => {
        const declaration = declarations.ofSymbol(one);
        return declaration ? [[one.name, declaration] as const] : [];
      });
      return new Map(values);
    },
    exportOf: (name) => {
      const module = checker.getSymbolAtLocation(entryFile);
      return declarations.ofSymbol(module && checker.tryGetMemberInModuleExports(name, module));
    },
    libraryExport: (name) => library.get(name),
  };
}

/** A module's imports run before the module itself, in the order in which they are written. */
function importedBy(
  entry: ts.SourceFile,
  files: Resolved["files"],
  isCode: (file: ts.SourceFile) => boolean,
): readonly ts.SourceFile[] {
  const modules: ts.SourceFile[] = [];
  const seen = new Set<ts.SourceFile>();
  const visit = (file: ts.SourceFile): void => {
    seen.add(file);
    for (const statement of file.statements) {
      const name = moduleNameOf(statement);
      const imported = name && files.get(name);
      if (imported && isCode(imported) && !seen.has(imported)) visit(imported);
    }
    modules.push(file);
  };
  visit(entry);
  return modules;
}

/** Checks the app against the declarations of its packages. Their own types were checked by their authors. */
function checkTypes(
  { program, files }: Resolved,
  { modules, edits }: Pick<Program, "modules" | "edits">,
  withDeclarations: () => ts.Program,
): readonly Problem[] {
  const syntax = modules.flatMap((file) => problemsOf(file, program.getSyntacticDiagnostics(file)));
  if (syntax.length > 0) return syntax;
  const own = modules.filter((file) => !program.isSourceFileFromExternalLibrary(file));
  const check = (checked: ts.Program, only?: Edits["files"]): readonly Problem[] =>
    own
      .filter((file) => only?.has(file) ?? true)
      .filter((file) => checked.getSourceFile(file.fileName) === file)
      .flatMap((file) => problemsOf(file, checked.getSemanticDiagnostics(file)));
  if (!modules.some(isJavaScript)) return check(program, edits?.files);
  const isUntypedImport = ({ file, position, code = 0 }: Problem): boolean =>
    MISSING_MODULE.includes(code) &&
    [...files.keys()].some((name) => name.getSourceFile() === file && name.getStart() === position);
  return check(withDeclarations()).filter((problem) => !isUntypedImport(problem));
}

function problemsOf(file: ts.SourceFile, diagnostics: readonly ts.Diagnostic[]): readonly Problem[] {
  return diagnostics
    .filter(({ category }) => category === ts.DiagnosticCategory.Error)
    .map(({ start, messageText, code }) => ({
      file,
      position: start ?? 0,
      message: withAdvice(ts.flattenDiagnosticMessageText(messageText, "\n  "), file, start ?? 0),
      code,
    }));
}
