/** Writes a new project. It overwrites nothing, and adds to a package.json that is there. */
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { packageRoot, requireCompiler } from "../../boards/package-files.ts";
import { TardigradeError } from "../../protocols/error.ts";
import { savedText } from "../../protocols/saved-text.ts";
import { LIMITS } from "../../protocols/table.ts";
import { DRIVER_PACKAGE, driverFiles } from "./driver-template.ts";
import type { ExampleName } from "./example-names.ts";
import { exampleTemplate } from "./example-template.ts";
import { writeMissingFiles } from "./missing-files.ts";
import { isInstalledFor, packUnlessLinkable } from "./own-package.ts";
import { appFiles, SCRIPTS, surroundings, type Template } from "./project-template.ts";

type Package = Partial<Record<"scripts" | "dependencies" | "devDependencies", Record<string, string>>>;

export interface CreatedProject {
  /** The files that were written, beside package.json. */
  readonly files: readonly string[];
  /** Whether package.json named this package already. */
  readonly isDeclared: boolean;
  /** Whether the project has installed this package already. */
  readonly isInstalled: boolean;
  /** The command that runs the template's tests, also if package.json has another test script. */
  readonly testCommand: string;
}

interface ProjectOptions {
  readonly isDriver?: boolean;
  readonly board?: string;
  readonly example?: ExampleName | undefined;
}

export function createProject(folder: string, options: ProjectOptions = {}): CreatedProject {
  requireCompiler();
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new TardigradeError("ARGUMENT", `${folder} is a file. Name a folder for the project.`);
  const name = nameOf(folder);
  const isThere = (file: string) => existsSync(join(folder, file));
  const template = chooseTemplate(name, options);
  const taken = Object.keys(template.own).filter(isThere);
  if (taken.length > 0)
    throw new TardigradeError(
      "ARGUMENT",
      `${resolve(folder)} already contains ${taken.join(", ")}. Name a new folder, such as: tardi init lamp`,
    );
  const path = join(folder, "package.json");
  const found = isThere("package.json") ? readPackage(path) : undefined;
  const manifest: Package = Object(
    options.isDriver
      ? { name, ...DRIVER_PACKAGE, ...found }
      : (found ?? { name, private: true, type: "module" }),
  );
  // What `npm init` writes as a test only fails.
  const scripts = Object.entries(manifest.scripts ?? {}).filter(
    ([, text]) => !/no test specified/.test(text),
  );
  manifest.scripts = { ...template.scripts, ...Object.fromEntries(scripts) };
  const isDeclared = "tardigrade" in { ...manifest.dependencies, ...manifest.devDependencies };
  for (const [needed, version] of Object.entries(template.devDependencies ?? {}))
    if (manifest.dependencies?.[needed] === undefined)
      manifest.devDependencies = { [needed]: version, ...manifest.devDependencies };
  const files = writeMissingFiles(folder, { ...template.own, ...template.surroundings });
  if (!isDeclared) {
    const tarball = packUnlessLinkable(folder);
    if (tarball !== undefined) files.push(tarball);
    manifest.devDependencies = {
      ...manifest.devDependencies,
      tardigrade: `file:${tarball ?? packageRoot()}`,
    };
  }
  writeFileSync(path, `${JSON.stringify(manifest, null, 2)}\n`);
  return {
    files,
    isDeclared,
    isInstalled: isInstalledFor(folder),
    testCommand:
      manifest.scripts.test === template.scripts.test
        ? "npm test"
        : template.scripts.test.replace(/^tardi/, "npx tardi"),
  };
}

function chooseTemplate(name: string, { isDriver, board = "pico", example }: ProjectOptions): Template {
  if (example !== undefined) return exampleTemplate(example);
  const own = isDriver ? driverFiles(name) : appFiles(name, board);
  return { own, surroundings: surroundings(board), scripts: SCRIPTS };
}

/** The folder's name, as far as an app may have it. */
function nameOf(folder: string): string {
  const words = basename(resolve(folder))
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .toLowerCase()
    .match(/[a-z0-9]+/g);
  return words?.join("-").slice(0, LIMITS.NAME_BYTES_MAX) ?? "app";
}

function readPackage(path: string): Package {
  const text = savedText(readFileSync(path), { name: path });
  try {
    return { ...JSON.parse(text) };
  } catch (cause) {
    throw new TardigradeError("FILE_UNREADABLE", `${path} is not valid JSON. Correct or remove it.`, {
      cause,
    });
  }
}
