/** Finds the package's own files, in a clone and in an installed bundle alike. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { TardigradeError } from "../protocols/error.ts";

export const PACKAGE = "tardigrade";
/** The package that has everything except the compilers for TypeScript and AssemblyScript. */
export const GATEWAY_PACKAGE = "tardigrade-gateway";

let ownRoot: string | undefined;

/** Nearest folder above this file that is the package: its sources are what apps compile against. */
export function packageRoot(): string {
  ownRoot ??= findPackageRoot();
  return ownRoot;
}

export const prebuiltPath = (file: string): string => join(packageRoot(), "firmware/prebuilt", file);

/** Imports a package that may be missing beside this one. `beside` imports the same specifier as usual. */
export type Importer = <Module>(specifier: string, beside: () => Promise<Module>) => Promise<Module>;
export const importBeside: Importer = (_specifier, beside) => beside();

export function hasCompiler(): boolean {
  return packageNameAt(packageRoot()) === PACKAGE;
}

export function requireCompiler(): void {
  if (hasCompiler()) return;
  throw new TardigradeError(
    "DEPENDENCY_MISSING",
    `This command needs the compiler, which ${GATEWAY_PACKAGE} does not contain. Run it with the package ${PACKAGE}.`,
  );
}

function packageNameAt(folder: string): string {
  const file = join(folder, "package.json");
  return existsSync(file) ? JSON.parse(readFileSync(file, "utf8")).name : "";
}

function findPackageRoot(): string {
  for (let folder = import.meta.dirname; ; folder = dirname(folder)) {
    if ([PACKAGE, GATEWAY_PACKAGE].includes(packageNameAt(folder))) return folder;
    if (folder === dirname(folder)) {
      throw new TardigradeError(
        "DEPENDENCY_MISSING",
        `No package.json of ${PACKAGE} above ${import.meta.dirname}.`,
      );
    }
  }
}
