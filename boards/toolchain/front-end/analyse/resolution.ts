/**
 * Finds and parses the files that an app imports. A package has code, and may have declarations beside it.
 */
import { dirname, join } from "node:path";
import ts from "typescript";

export type Read = (path: string) => string | null;
/** Returns the syntax tree of a file that the caller keeps itself. */
export type TreeOf = (path: string, text: string, parse: () => ts.SourceFile) => ts.SourceFile | undefined;

export interface Sources {
  /** The first is the app's main file. */
  readonly roots: readonly string[];
  /** The main files of `tardigrade/app` and its relatives, by their names. Each is loaded only if it is imported. */
  readonly ownModules: ReadonlyMap<string, string>;
}

export interface Resolved {
  readonly program: ts.Program;
  /** The file for each module name in an import or a `require`. */
  readonly files: ReadonlyMap<ts.Node, ts.SourceFile | undefined>;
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
  maxNodeModuleJsDepth: 64,
  allowImportingTsExtensions: true,
  skipLibCheck: true,
};
/** With this option, a package's code is found instead of its declarations. */
const CODE_FIRST = { ...OPTIONS, customConditions: ["source"], noDtsResolution: true };
const UNRESOLVED = { resolvedModule: undefined };

/** Files that were parsed before, so that a build after a save parses only what has changed. */
const parsed = new Map<string, ts.SourceFile>();

/** For "types", a package without declarations stays unresolved, so that its exports have the type `any`. */
export function resolveProgram(
  { roots, ownModules }: Sources,
  read: Read,
  wanted: "code" | "types",
  treeOf?: TreeOf,
): Resolved {
  const host = hostOf(read, treeOf);
  const codeHost = (isRequire: boolean) => ({
    ...host,
    readFile: (path: string) => manifestForCode(path, read, isRequire),
  });
  let aliases: ts.CompilerOptions | undefined;
  const aliasesFor = (name: string, from: string): ts.CompilerOptions => {
    if (name.startsWith(".") || from.includes("/node_modules/")) return {};
    aliases ??= aliasesAt(dirname(roots[0] as string), read);
    return aliases;
  };
  const resolve = (name: ts.StringLiteralLike, from: string): ts.ResolvedModuleWithFailedLookupLocations => {
    const own = ownModules.get(name.text);
    if (own !== undefined) return { resolvedModule: { resolvedFileName: own, extension: ts.Extension.Ts } };
    // The SDK's modules are declared in sdk.generated.d.ts.
    if (name.text.startsWith("tardigrade/")) return UNRESOLVED;
    const isRequire = ts.isCallExpression(name.parent) || ts.isExternalModuleReference(name.parent);
    const mode = isRequire ? ts.ModuleKind.CommonJS : ts.ModuleKind.ESNext;
    const find = (options: ts.CompilerOptions, files: ts.ModuleResolutionHost) =>
      ts.resolveModuleName(
        name.text,
        from,
        { ...options, ...aliasesFor(name.text, from) },
        files,
        undefined,
        undefined,
        mode,
      );
    const code = wanted === "code" ? find(CODE_FIRST, codeHost(isRequire)) : UNRESOLVED;
    if (code.resolvedModule) return code;
    const types = find(OPTIONS, host);
    const isUntyped =
      types.resolvedModule?.isExternalLibraryImport && types.resolvedModule.extension.endsWith("js");
    return isUntyped ? UNRESOLVED : types;
  };
  const paths = new Map<ts.Node, string>();
  host.resolveModuleNameLiterals = (names, from) =>
    names.map((name) => {
      const found = resolve(name, from);
      if (found.resolvedModule) paths.set(name, found.resolvedModule.resolvedFileName);
      return found;
    });
  const program = ts.createProgram(roots, OPTIONS, host);
  // A second copy of a package stands for the first, to which its nodes belong.
  const fileAt = (path: string) => program.getSourceFile(path)?.endOfFileToken.getSourceFile();
  return { program, files: new Map([...paths].map(([name, path]) => [name, fileAt(path)])) };
}

/** Returns the name of the package that a file belongs to. */
export function packageOf({ fileName }: ts.SourceFile): string | undefined {
  return /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(fileName)?.[1];
}

/** Returns `paths` and `baseUrl` of the nearest tsconfig.json. The build takes no other option from that file. */
function aliasesAt(folder: string, read: Read): ts.CompilerOptions {
  const fileExists = (path: string): boolean => read(path) !== null;
  const readFile = (path: string): string | undefined => read(path) ?? undefined;
  const file = ts.findConfigFile(folder, fileExists);
  if (file === undefined) return {};
  const host = { fileExists, readFile, readDirectory: () => [], useCaseSensitiveFileNames: true };
  const { config = {} } = ts.readConfigFile(file, readFile);
  // TypeScript notes the folder that `paths` is relative to as `pathsBasePath`.
  const { paths, baseUrl, pathsBasePath } = ts.parseJsonConfigFileContent(
    config,
    host,
    dirname(file),
  ).options;
  return { ...(paths && { paths, pathsBasePath }), ...(baseUrl && { baseUrl }) };
}

/** TypeScript ignores `module` in a package.json, and follows `typesVersions` even when it looks for code. */
function manifestForCode(path: string, read: Read, isRequire: boolean): string | undefined {
  const text = read(path) ?? undefined;
  if (text === undefined || !/"(module|typesVersions)"/.test(text)) return text;
  const { config } = ts.parseConfigFileTextToJson(path, text);
  const module: unknown = isRequire ? undefined : config?.module;
  const isPresent =
    typeof module === "string" &&
    ["", ".js", "/index.js"].some((end) => read(join(dirname(path), module + end)) !== null);
  return JSON.stringify({ ...config, typesVersions: undefined, ...(isPresent && { main: module }) });
}

function hostOf(read: Read, treeOf: TreeOf | undefined): ts.CompilerHost {
  const standardFolder = dirname(ts.getDefaultLibFilePath(OPTIONS));
  const isStandard = (path: string): boolean => dirname(path) === standardFolder;
  return {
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
      const parse = (): ts.SourceFile => ts.createSourceFile(path, text, version, true);
      const kept = treeOf?.(path, text, parse);
      if (kept !== undefined) return kept;
      const file = known?.text === text ? known : parse();
      parsed.set(path, file);
      return file;
    },
    getDefaultLibFileName: () => join(standardFolder, "lib.es2023.d.ts"),
  };
}
