/** Finds the lines to mutate, from the command's arguments or from the changes that Git sees. */
import { spawnSync } from "node:child_process";
import { relative, resolve } from "node:path";
import type { Mutant } from "./operators.ts";

export const SOURCE_FOLDERS = ["assembly", "boards", "firmware/typescript/app", "host", "protocols"] as const;

export interface Place {
  readonly file: string;
  readonly firstLine: number;
  readonly lastLine: number;
  readonly column?: number;
}

/** Plugins have no part in the core, so nothing here could compile their library. */
export function isSource(path: string): boolean {
  const isLeftOut = /\.(d|generated|test)\.ts$|^assembly\/plugin\//.test(path);
  return /\.tsx?$/.test(path) && SOURCE_FOLDERS.some((name) => path.startsWith(`${name}/`)) && !isLeftOut;
}

export function contains(place: Place, { line, column }: Mutant): boolean {
  return line >= place.firstLine && line <= place.lastLine && column === (place.column ?? column);
}

/** Reads FOLDER, FILE, FILE:LINE, FILE:FROM-TO or FILE:LINE:COLUMN. */
export function placesNamed(argument: string, root: string, sources: readonly string[]): readonly Place[] {
  const [, name = "", first, last = first, column] =
    /^(.*?)(?::(\d+)(?:-(\d+)|:(\d+))?)?$/s.exec(argument) ?? [];
  const path = relative(root, resolve(root, name));
  const files = sources.filter((file) => path === "" || file === path || file.startsWith(`${path}/`));
  if (name === "" || files.length === 0)
    throw new Error(`"${argument}" is no source file or folder in ${SOURCE_FOLDERS.join(", ")}.`);
  if (first === undefined) return files.map(wholeFile);
  if (files[0] !== path) throw new Error(`"${argument}" gives lines of a folder. Name a file.`);
  if (Number(last) < Number(first)) throw new Error(`The lines of "${argument}" end before they begin.`);
  const lines = { file: path, firstLine: Number(first), lastLine: Number(last) };
  return [column === undefined ? lines : { ...lines, column: Number(column) }];
}

/** Returns the lines that differ from the last commit shared with `ref`, and all files that Git does not know. */
export function placesChanged(ref: string, root: string): readonly Place[] {
  const git = (...args: string[]): string => {
    const { status, stdout, stderr, error } = spawnSync("git", args, { cwd: root, maxBuffer: 2 ** 28 });
    if (status === 0) return stdout.toString();
    const reason = error?.message ?? stderr.toString().trim();
    throw new Error(`Git cannot list the changes since ${ref}. Name the files instead.\n${reason}`);
  };
  const base = git("merge-base", "--end-of-options", ref, "HEAD").trim();
  const format = ["--unified=0", "--no-color", "--no-ext-diff", "--no-prefix", "--find-renames"];
  const changed = placesInDiff(git("diff", ...format, base, "--", ...SOURCE_FOLDERS));
  const added = git("ls-files", "--others", "--exclude-standard").split("\n").map(wholeFile);
  return [...changed, ...added].filter(({ file }) => isSource(file));
}

/** Lists the added lines of a diff that has no context lines and no prefixes before its paths. */
export function placesInDiff(diff: string): readonly Place[] {
  let file = "";
  return [...diff.matchAll(/^\+\+\+ (.+)|^@@ \S+ \+(\d+)(?:,(\d+))?/gm)].flatMap(
    ([, path, first, count = "1"]) => {
      file = path ?? file;
      if (first === undefined || count === "0") return [];
      return { file, firstLine: Number(first), lastLine: Number(first) + Number(count) - 1 };
    },
  );
}

function wholeFile(file: string): Place {
  return { file, firstLine: 1, lastLine: Number.POSITIVE_INFINITY };
}
