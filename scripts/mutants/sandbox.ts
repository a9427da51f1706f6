/**
 * A copy of the repository in build/mutants, which holds one mutant at a time. The working files are only read.
 * Each run copies them again, but to the same paths, so the compile caches stay valid.
 */
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { compileAssembly, flagsOf } from "../build-wasm.ts";
import { PROGRAMS, WASM_MODULES } from "../entry-points.ts";
import { ROOT } from "../run-steps.ts";
import type { TestFile } from "../testing/test-files.ts";
import { type Mutant, withMutant } from "./operators.ts";
import { Runner } from "./runner.ts";
import type { RunTest } from "./trial.ts";

/** The contents of the files that a mutant changes, by their paths. */
type Files = ReadonlyMap<string, string | Uint8Array>;

export class Sandbox {
  readonly #folder = claimFolder();
  readonly #runner: Runner;
  #mutated: Files = new Map();
  #original: Files = new Map();
  #written: Files = new Map();
  #changed = new Set<string>();

  /** `names` are the files and folders of the repository's root. The core must have been built. */
  constructor(names: readonly string[], tests: readonly TestFile[]) {
    const folder = this.#folder;
    for (const name of readdirSync(folder))
      if (name !== "build") rmSync(join(folder, name), { recursive: true, force: true });
    const modules = Object.keys(WASM_MODULES).map((name) => `build/${name}.wasm`);
    for (const name of [...names, ...modules])
      cpSync(join(ROOT, name), join(folder, name), { recursive: true });
    for (const name of ["node_modules", "build/debian"]) {
      rmSync(join(folder, name), { force: true });
      if (existsSync(join(ROOT, name))) symlinkSync(join(ROOT, name), join(folder, name));
    }
    // The tests' command line runs from the sources here. So it has the mutant, and nothing needs bundling.
    mkdirSync(join(folder, "build/programs"), { recursive: true });
    writeFileSync(join(folder, "build/programs/cli.js"), `import "../../${PROGRAMS.cli}";\n`);
    this.#buildPages();
    this.#runner = new Runner(folder, tests);
  }

  /**
   * Prepares the runs with a mutant. `dependents` are the files that import the mutated one. Returns undefined
   * if the mutant does not compile.
   */
  async prepare(
    mutant: Mutant,
    source: string,
    dependents: ReadonlySet<string>,
  ): Promise<RunTest | undefined> {
    const replaced = new Map([[mutant.file, withMutant(source, mutant)]]);
    const modules = await compileModules(replaced, dependents).catch(() => undefined);
    if (modules === undefined) return undefined;
    this.#write(this.#original);
    this.#mutated = new Map<string, string | Uint8Array>([...replaced, ...modules]);
    const paths = [...this.#mutated.keys()];
    this.#original = new Map(paths.map((path) => [path, readFileSync(join(this.#folder, path))]));
    this.#written = this.#original;
    return (test, wanted, secondsMax) => {
      this.#write(wanted === undefined ? this.#original : this.#mutated);
      const changed = [...this.#changed];
      this.#changed.clear();
      if (changed.some((path) => path.startsWith("host/ui/"))) this.#buildPages();
      return this.#runner.run({ test, changed }, secondsMax);
    };
  }

  async close(): Promise<void> {
    await this.#runner.close();
    rmSync(join(this.#folder, `build/owner-${process.pid}`));
  }

  #write(files: Files): void {
    if (files === this.#written) return;
    this.#written = files;
    for (const [path, contents] of files) {
      writeFileSync(join(this.#folder, path), contents);
      this.#changed.add(path);
    }
  }

  #buildPages(): void {
    execFileSync(process.execPath, ["scripts/build-ui.ts"], { cwd: this.#folder, stdio: "pipe" });
  }
}

/** Compiles only the modules that contain the mutant. -O1 takes half the time, and they behave the same. */
async function compileModules(
  replaced: ReadonlyMap<string, string>,
  dependents: ReadonlySet<string>,
): Promise<Files> {
  const modules = new Map<string, Uint8Array>();
  for (const [name, { source, isShared }] of Object.entries(WASM_MODULES)) {
    if (!dependents.has(source)) continue;
    const flags = flagsOf(name, isShared).map((flag) => (flag.startsWith("-O") ? "-O1" : flag));
    modules.set(`build/${name}.wasm`, await compileAssembly([source], flags, replaced));
  }
  return modules;
}

/**
 * Returns the first folder that no running process uses. Each process writes its name before it looks for
 * others, so two that start together may both pass a folder by, but cannot both take it.
 */
function claimFolder(): string {
  for (let number = 0; ; number += 1) {
    const build = join(ROOT, `build/mutants/${number}/build`);
    const own = `owner-${process.pid}`;
    if (existsSync(join(build, own))) continue;
    mkdirSync(build, { recursive: true });
    writeFileSync(join(build, own), "");
    const others = readdirSync(build).filter((name) => name.startsWith("owner-") && name !== own);
    const isTaken = others.some((name) => isRunning(Number(name.slice("owner-".length))));
    for (const name of isTaken ? [own] : others) rmSync(join(build, name), { force: true });
    if (!isTaken) return join(build, "..");
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return Object(error).code === "EPERM";
  }
}
