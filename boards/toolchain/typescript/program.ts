/** The first pass: TypeScript parses the app, resolves its imports and checks its types. */
import { dirname, join } from "node:path";
import ts from "typescript";
import { withAdvice } from "./advice.ts";
import { type Problem, problemAt } from "./problems.ts";

export interface Program {
  readonly checker: ts.TypeChecker;
  readonly entry: ts.SourceFile;
  /** The app's files and those of its packages, in the order in which their top levels run. */
  readonly modules: readonly ts.SourceFile[];
  /** The files of our implementation of JavaScript's library. */
  readonly library: readonly ts.SourceFile[];
  readonly problems: readonly Problem[];
  originOf(node: ts.Node): Origin;
  /** Returns the declaration that a name refers to, following imports. */
  declarationOf(name: ts.Node): ts.Declaration | undefined;
  /** Returns what the app's main file exports under this name. */
  exportOf(name: string): ts.Declaration | undefined;
  /** Returns what the library exports under this name. */
  libraryExport(name: string): ts.Declaration | undefined;
}

/** `standard` is TypeScript's declarations of JavaScript's library, and our declarations of globals. */
export type Origin = "app" | "library" | "primitive" | "sdk" | "standard";

export interface ProgramOptions {
  readonly entry: string;
  /** The folder firmware/typescript of this package. */
  readonly supportFolder: string;
  readonly read: (path: string) => string | null;
}

const OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  lib: ["lib.es2023.d.ts"],
  module: ts.ModuleKind.Preserve,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  moduleDetection: ts.ModuleDetectionKind.Force,
  types: [],
  strict: true,
  noEmit: true,
  allowJs: true,
  maxNodeModuleJsDepth: 16,
  allowImportingTsExtensions: true,
  skipLibCheck: true,
};
/** With this option, a package's code is found instead of its declarations. */
const CODE_FIRST = { ...OPTIONS, customConditions: ["source"], noDtsResolution: true };

/** Files that were parsed before, so that a build after a save parses only what has changed. */
const parsed = new Map<string, ts.SourceFile>();

export function loadProgram({ entry, supportFolder, read }: ProgramOptions): Program {
  const folder = supportFolder.replaceAll("\\", "/");
  const libraryIndex = `${folder}/library/index.ts`;
  const roots = [entry, libraryIndex, `${folder}/globals.d.ts`, `${folder}/sdk.generated.d.ts`];
  const program = ts.createProgram(roots, OPTIONS, hostOf(read));
  const checker = program.getTypeChecker();
  const originOf = (node: ts.Node): Origin => {
    const file = node.getSourceFile();
    if (file.fileName === `${folder}/sdk.generated.d.ts`) return "sdk";
    if (file.fileName.startsWith(`${folder}/library/`))
      return file.isDeclarationFile ? "primitive" : "library";
    return program.isSourceFileDefaultLibrary(file) || file.fileName.startsWith(folder) ? "standard" : "app";
  };
  const resolved = (symbol: ts.Symbol | undefined): ts.Declaration | undefined => {
    const target = symbol && symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    // Of a function's overloads, the last has the body.
    return (
      target?.declarations?.find((one) => ts.isFunctionLike(one) && "body" in one && one.body) ??
      target?.valueDeclaration
    );
  };
  const declarations = new Map<ts.Node, ts.Declaration | undefined>();
  const declarationOf = (name: ts.Node): ts.Declaration | undefined => {
    if (!declarations.has(name)) {
      const isShorthand = ts.isShorthandPropertyAssignment(name.parent) && name.parent.name === name;
      const symbol = isShorthand
        ? checker.getShorthandAssignmentValueSymbol(name.parent)
        : checker.getSymbolAtLocation(name);
      declarations.set(name, resolved(symbol));
    }
    return declarations.get(name);
  };
  const index = program.getSourceFile(libraryIndex) as ts.SourceFile;
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(index) as ts.Symbol);
  const library = new Map(exported.map((symbol) => [symbol.name, symbol]));
  const entryFile = program.getSourceFile(entry) as ts.SourceFile;
  const { modules, problems } = modulesOf(entryFile, checker, originOf);
  return {
    checker,
    entry: entryFile,
    modules,
    library: program.getSourceFiles().filter((file) => originOf(file) === "library"),
    problems: [...problems, ...modules.flatMap((file) => typeProblems(program, file))],
    originOf,
    declarationOf,
    exportOf: (name) => {
      const module = checker.getSymbolAtLocation(entryFile);
      return resolved(module && checker.tryGetMemberInModuleExports(name, module));
    },
    libraryExport: (name) => resolved(library.get(name)),
  };
}

function hostOf(read: ProgramOptions["read"]): ts.CompilerHost {
  const standardFolder = dirname(ts.getDefaultLibFilePath(OPTIONS));
  const isStandard = (path: string): boolean => dirname(path) === standardFolder;
  const host: ts.CompilerHost = {
    ...ts.createCompilerHost(OPTIONS),
    jsDocParsingMode: ts.JSDocParsingMode.ParseForTypeInfo,
    fileExists: (path) => read(path) !== null,
    // Every candidate for an import goes through `read`, so that a file which appears later is noticed.
    directoryExists: () => true,
    readFile: (path) => read(path) ?? undefined,
    getSourceFile: (path, version) => {
      const known = parsed.get(path);
      if (known !== undefined && isStandard(path)) return known;
      const text = isStandard(path) ? ts.sys.readFile(path) : read(path);
      if (text === null || text === undefined) return undefined;
      const file = known?.text === text ? known : ts.createSourceFile(path, text, version, true);
      parsed.set(path, file);
      return file;
    },
    getDefaultLibFileName: () => join(standardFolder, "lib.es2023.d.ts"),
    resolveModuleNameLiterals: (names, from) =>
      names.map(({ text }) => {
        // The SDK's modules are declared in sdk.generated.d.ts.
        if (text.startsWith("tardigrade/")) return { resolvedModule: undefined };
        const code = ts.resolveModuleName(text, from, CODE_FIRST, host);
        return code.resolvedModule ? code : ts.resolveModuleName(text, from, OPTIONS, host);
      }),
  };
  return host;
}

/** A module's imports run before the module itself, in the order in which they are written. */
function modulesOf(
  entry: ts.SourceFile,
  checker: ts.TypeChecker,
  originOf: Program["originOf"],
): Pick<Program, "modules" | "problems"> {
  const modules: ts.SourceFile[] = [];
  const problems: Problem[] = [];
  const seen = new Set<ts.SourceFile>();
  const visit = (file: ts.SourceFile): void => {
    if (seen.has(file)) return;
    seen.add(file);
    for (const statement of file.statements) {
      if (!ts.isImportDeclaration(statement) && !ts.isExportDeclaration(statement)) continue;
      const { moduleSpecifier } = statement;
      const clause = ts.isImportDeclaration(statement) ? statement.importClause : statement;
      const imported = moduleSpecifier && checker.getSymbolAtLocation(moduleSpecifier)?.valueDeclaration;
      if (!imported || !ts.isSourceFile(imported) || clause?.isTypeOnly || originOf(imported) !== "app")
        continue;
      if (imported.isDeclarationFile) continue;
      if (
        ts.isExternalModule(imported) &&
        !("commonJsModuleIndicator" in imported && imported.commonJsModuleIndicator)
      )
        visit(imported);
      else
        problems.push(
          problemAt(
            moduleSpecifier,
            "Only TypeScript and ES modules can be imported, not JSON or CommonJS. Copy what you need into a .ts file.",
          ),
        );
    }
    modules.push(file);
  };
  visit(entry);
  return { modules, problems };
}

/** A package's types were checked by its author, with options that may differ from ours. */
function typeProblems(program: ts.Program, file: ts.SourceFile): readonly Problem[] {
  const syntax = program.getSyntacticDiagnostics(file);
  const isPackage = program.isSourceFileFromExternalLibrary(file);
  const diagnostics = syntax.length > 0 || isPackage ? syntax : program.getSemanticDiagnostics(file);
  return diagnostics
    .filter(({ category }) => category === ts.DiagnosticCategory.Error)
    .map(({ start, messageText, code }) => ({
      file,
      position: start ?? 0,
      message: withAdvice(ts.flattenDiagnosticMessageText(messageText, "\n  ")),
      code,
    }));
}
