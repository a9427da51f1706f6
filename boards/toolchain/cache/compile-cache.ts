/**
 * The cache of the compilers' results. A compiler finds its own input files, so the first compilation lists
 * every path that it has looked for, including the absent ones. The result is reused while those files, the
 * options and the toolchain's own code are unchanged.
 */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { mkdir, readdir, rename, rm, writeFile } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import { COMPILER_INPUTS, cached, cachedFiles, cacheFolder, digestOf, KEY, removeOldest } from "./cache.ts";
import { TOOLCHAIN_DIGEST } from "./own-digest.ts";

export interface Cacheable<Result> {
  /** The options that the result depends on. */
  readonly key: readonly string[];
  /** Paths are stored relative to this folder, so that a moved or copied project finds its entries. */
  readonly root: string;
  /** Text of a file as the compiler gets it, null where there is none. */
  readonly read: (path: string) => string | null;
  readonly make: (read: (path: string) => string | null) => Promise<Result>;
  readonly encode: (result: Result) => ReadonlyMap<string, Uint8Array | string>;
  readonly decode: (files: readonly Uint8Array<ArrayBuffer>[]) => Result;
  /** Files of an entry, as `decode` gets them. */
  readonly names: readonly string[];
  readonly isKept: (result: Result) => boolean;
  /** The cache is neither read nor written. */
  readonly isBypassed?: boolean;
}

export async function fromCache<Result>(options: Cacheable<Result>): Promise<Result> {
  const key = digestOf([TOOLCHAIN_DIGEST, ...options.key]);
  const index = join(cacheFolder(), COMPILER_INPUTS, `${key}.json`);
  // Each file is read once. Otherwise a save during the build would store the old code under the new text.
  const texts = new Map<string, string | null>();
  const read = (path: string): string | null => {
    const file = resolve(options.root, path);
    if (!texts.has(file)) texts.set(file, options.read(file));
    return texts.get(file) ?? null;
  };
  if (options.isBypassed) return options.make(read);
  const entryOf = (paths: readonly string[]): string =>
    digestOf([key, ...paths.flatMap((path) => [path, read(path) ?? "\0absent"])]);
  const known = pathsIn(index);
  if (known !== undefined) {
    const files = await cachedFiles(entryOf(known), options.names);
    if (files !== undefined) return options.decode(files);
  }
  const asked = new Set<string>();
  const result = await options.make((path) => {
    asked.add(relative(options.root, path));
    return read(path);
  });
  if (!options.isKept(result)) return result;
  const paths = [...asked];
  await cached(entryOf(paths), [], async (folder) => {
    for (const [name, content] of options.encode(result)) await writeFile(join(folder, name), content);
  });
  const folder = join(cacheFolder(), COMPILER_INPUTS);
  await mkdir(folder, { recursive: true });
  const draft = `${index}.${randomUUID()}`;
  await writeFile(draft, JSON.stringify(paths));
  // Windows refuses while another build reads the list. The next build then compiles again.
  await rename(draft, index).catch(() => rm(draft, { force: true }));
  // A list has an entry or more, so that there need be no more lists than entries.
  await removeOldest(
    folder,
    (await readdir(folder)).filter((name) => KEY.test(name.split(".")[0] ?? "")),
  );
  return result;
}

function pathsIn(index: string): string[] | undefined {
  try {
    return JSON.parse(readFileSync(index, "utf8")) as string[];
  } catch {
    return undefined;
  }
}
