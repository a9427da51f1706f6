/**
 * Remembers which work has succeeded on a commit, so that a release can continue after an interruption.
 *
 * A line has a commit and a name. It is appended as soon as the work ends, because the process may be killed at any
 * moment. Work proves something about a commit only if the files are that commit's, so nothing is noted while one differs.
 */
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { ROOT } from "../run-steps.ts";

export class Journal {
  readonly #path: string;
  readonly #readCommit: () => string | undefined;
  readonly #commit: string;
  /** The commit's lines from earlier runs. */
  readonly #earlier: readonly string[];
  readonly #added = new Set<string>();

  constructor(path: string, readCommit: () => string | undefined = unchangedCommit) {
    const commit = readCommit();
    if (commit === undefined)
      throw new Error("Only a run of committed files can be continued. Commit what `git status` lists.");
    this.#path = path;
    this.#readCommit = readCommit;
    this.#commit = commit;
    this.#earlier = this.#keep((line) => line.startsWith(`${commit} `));
  }

  /** Returns whether an earlier run has done this work. */
  has(name: string): boolean {
    return this.#earlier.includes(`${this.#commit} ${name}`);
  }

  add(name: string): void {
    if (this.#readCommit() !== this.#commit) return;
    const line = `${this.#commit} ${name}`;
    this.#added.add(line);
    appendFileSync(this.#path, `${line}\n`);
  }

  /** What another run has noted meanwhile stays. */
  forgetThisRun(): void {
    this.#keep((line) => !this.#added.has(line));
  }

  /** Removes all other lines from the file, and returns those that are left. */
  #keep(isKept: (line: string) => boolean): readonly string[] {
    // What follows the last line break was cut off while it was written.
    const lines = existsSync(this.#path) ? readFileSync(this.#path, "utf8").split("\n").slice(0, -1) : [];
    const kept = lines.filter(isKept);
    mkdirSync(dirname(this.#path), { recursive: true });
    writeFileSync(this.#path, kept.map((line) => `${line}\n`).join(""));
    return kept;
  }
}

/** Returns the present commit, unless a file differs from it. */
export function unchangedCommit(): string | undefined {
  return git("--no-optional-locks", "status", "--porcelain") === "" ? git("rev-parse", "HEAD") : undefined;
}

/**
 * Stands for the commit in a journal of test files. It is a digest of all files but the tests themselves, so
 * correcting one test does not repeat hours of others.
 */
export function unchangedSources(): string | undefined {
  if (unchangedCommit() === undefined) return undefined;
  const files = git("ls-tree", "-r", "HEAD").split("\n");
  return hash("sha256", files.filter((line) => !line.endsWith(".test.ts")).join("\n"));
}

function git(...args: string[]): string {
  return execFileSync("git", args, { cwd: ROOT, encoding: "utf8", maxBuffer: 2 ** 26 }).trim();
}
