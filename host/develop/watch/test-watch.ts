/**
 * Runs a project's tests at each save, with a compiler that stays loaded.
 *
 *   thread of the scenarios ──┐
 *                             ├── socket ──► this thread ──► thread of the compiler
 *   the user's test command ──┘
 */
import { statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { codeFile } from "../../io/code-file.ts";
import { collectGarbageEarly } from "../../io/machine/small-heap.ts";
import { COMPILER_SOCKET } from "../../simulation/tools/firmware/test-builds.ts";
import type { ScenarioResult } from "../../simulation/tools/scenarios/junit.ts";
import { JobThread } from "./job-thread.ts";
import { FOLDERS_MAX, ProjectFiles } from "./project-files.ts";
import type { ScenarioJob, ScenarioRun } from "./scenario-thread.ts";
import { runTestCommand } from "./test-process.ts";
import { WarmCompiler } from "./warm-compiler.ts";

export interface TestWatchOptions extends ScenarioJob {
  onResult(result: ScenarioResult): void;
  onWarning(text: string): void;
}

/** A process that is larger after a run gets new threads. An app of 2,000 lines needs 0.9 GB. */
const MEMORY_BYTES_MAX = 1.5 * 2 ** 30;

export class TestWatch {
  readonly #options: TestWatchOptions;
  readonly #compiler: WarmCompiler;
  readonly #scenarios: JobThread<ScenarioJob, ScenarioResult, ScenarioRun>;
  readonly #files: ProjectFiles;
  readonly #over = new AbortController();

  constructor(options: TestWatchOptions) {
    this.#options = options;
    this.#files = new ProjectFiles([".", ...options.paths.map(folderOf)].map((path) => resolve(path)));
    this.#scenarios = new JobThread(codeFile("scenario-thread", import.meta.url), options.onResult);
    this.#compiler = new WarmCompiler(options.onWarning);
  }

  async open(): Promise<void> {
    collectGarbageEarly();
    await this.#compiler.open();
    process.env[COMPILER_SOCKET] = this.#compiler.socketPath;
  }

  get hasIncrementalBuild(): boolean {
    return this.#compiler.hasIncrementalBuild;
  }

  /** With `isWhole`, the tests of this run get no incremental build. */
  beginRun(options: { readonly isWhole: boolean }): void {
    const hadTooMany = this.#files.hasTooManyFolders;
    this.#files.note(this.#compiler.inputs);
    if (this.#files.hasTooManyFolders && !hadTooMany)
      this.#options.onWarning(
        `Only ${FOLDERS_MAX} of the folders below this one are watched. Run the command in your project's folder.`,
      );
    this.#compiler.beginRun(options);
  }

  async runScenarios(): Promise<readonly ScenarioResult[]> {
    const { paths, options } = this.#options;
    const { results, hasUserCode } = await this.#scenarios.run({ paths, options });
    if (hasUserCode) await this.#scenarios.replace();
    return results;
  }

  runCommand(command: string): ReturnType<typeof runTestCommand> {
    this.#over.signal.throwIfAborted();
    return runTestCommand(command, this.#over.signal);
  }

  async endRun(): Promise<void> {
    this.#compiler.endRun();
    const bytes = process.memoryUsage.rss();
    if (bytes <= MEMORY_BYTES_MAX) return;
    await this.#scenarios.replace();
    await this.#compiler.replace();
    this.#options.onWarning(
      `This command had grown to ${Math.round(bytes / 2 ** 20)} MB, so it loads its compiler again.`,
    );
  }

  /** Resolves with a file that has changed since the run began, or with undefined as soon as `other` does. */
  changed(other: Promise<void>): Promise<string | undefined> {
    return this.#files.changed(this.#compiler.inputs, other);
  }

  /** Ends a run that is under way, which then rejects. */
  async close(): Promise<void> {
    this.#over.abort();
    await this.#scenarios.close();
    await this.#compiler.close();
  }
}

function folderOf(path: string): string {
  return statSync(path).isDirectory() ? path : dirname(path);
}
