/**
 * Cache of what the AssemblyScript compiler makes, which takes seconds for a board's system. The compiler
 * finds out itself what it needs, so the first compilation notes every path that it asked for, there or not;
 * as long as all of them say the same, so does the result.
 */
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { mkdir, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import { COMPILER_INPUTS, cached, cacheFolder, digestOf, ENTRIES_MAX } from "./cache.ts";

export interface Cacheable<Result> {
  /** Whatever decides beside the files. */
  readonly key: readonly string[];
  /** Paths are kept relative to it: a project that is moved, or checked out anew, stays known. */
  readonly root: string;
  /** Text of a file as the compiler gets it, null where there is none. */
  readonly read: (path: string) => string | null;
  readonly make: (read: (path: string) => string | null) => Promise<Result>;
  readonly encode: (result: Result) => ReadonlyMap<string, Uint8Array | string>;
  readonly decode: (files: readonly Uint8Array<ArrayBuffer>[]) => Result;
  /** Files of an entry, as `decode` gets them. */
  readonly names: readonly string[];
  readonly isKept: (result: Result) => boolean;
}

export async function fromCache<Result>(options: Cacheable<Result>): Promise<Result> {
  const key = digestOf(options.key);
  const index = join(cacheFolder(), COMPILER_INPUTS, `${key}.json`);
  const contents = (paths: readonly string[]): string =>
    digestOf([
      key,
      ...paths.flatMap((path) => [path, options.read(resolve(options.root, path)) ?? "\0absent"]),
    ]);
  const known = pathsIn(index);
  if (known !== undefined && existsSync(join(cacheFolder(), contents(known))))
    return options.decode(
      await cached(contents(known), options.names, () => Promise.reject(new Error("gone"))),
    );
  const asked = new Set<string>();
  const result = await options.make((path) => {
    asked.add(relative(options.root, path));
    return options.read(path);
  });
  if (!options.isKept(result)) return result;
  const paths = [...asked];
  await cached(contents(paths), [], async (folder) => {
    for (const [name, content] of options.encode(result)) await writeFile(join(folder, name), content);
  });
  const folder = join(cacheFolder(), COMPILER_INPUTS);
  await mkdir(folder, { recursive: true });
  const draft = `${index}.${randomUUID()}`;
  await writeFile(draft, JSON.stringify(paths));
  // Windows refuses while another build reads the list. The next build then compiles again.
  await rename(draft, index).catch(() => rm(draft, { force: true }));
  await forgetOldest(folder);
  return result;
}

/** A list has an entry or more, so that there need be no more lists than entries. */
async function forgetOldest(folder: string): Promise<void> {
  const names = await readdir(folder);
  if (names.length <= ENTRIES_MAX) return;
  const aged = await Promise.all(
    names.map(async (name) => ({
      path: join(folder, name),
      writtenMs: await stat(join(folder, name)).then(
        ({ mtimeMs }) => mtimeMs,
        () => 0,
      ),
    })),
  );
  aged.sort((a, b) => a.writtenMs - b.writtenMs);
  for (const { path } of aged.slice(0, names.length - ENTRIES_MAX)) await rm(path, { force: true });
}

function pathsIn(index: string): string[] | undefined {
  try {
    return JSON.parse(readFileSync(index, "utf8")) as string[];
  } catch {
    return undefined;
  }
}
