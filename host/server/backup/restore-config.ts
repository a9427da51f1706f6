/**
 * Puts a backup's configuration and its files in place. It replaces no file, and the paths in a backup cannot
 * make it write outside the current folder. What cannot go to its place stays in the data folder.
 */

import { existsSync } from "node:fs";
import {
  constants,
  copyFile,
  lchown,
  link,
  mkdir,
  mkdtemp,
  readFile,
  rm,
  stat,
  writeFile,
} from "node:fs/promises";
import { dirname, join, normalize, resolve, sep, win32 } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { ignoring } from "../../../protocols/dropped-errors.ts";
import { readConfigText } from "../../config/config-file.ts";
import { CONFIG_FILES, configFilesHere } from "../../config/file-names.ts";
import { isSection, valueAt } from "../../config/overrides.ts";
import { filesNamedIn, settingsIn, withPaths } from "../../config/references.ts";
import { withoutRemovedKeys } from "../../config/removed-keys.ts";
import { replacePrivateFile, syncPath } from "../../io/durable-files.ts";
import { restrictOnWindows } from "../../io/machine/windows-acl.ts";
import { rewriteYaml } from "../../io/yaml/rewrite.ts";
import { LOG_FOLDER } from "./backup.ts";
import { CONFIG_COPY, copyPathOf, FILE_LIST } from "./backup-config.ts";
import { adviceForMachine } from "./restore-advice.ts";

export interface RestoredConfig {
  /** The value for --config, if the gateway needs that option. */
  readonly config: string | undefined;
  readonly notes: readonly string[];
}

export interface SavedConfig {
  readonly text: string;
  readonly paths: readonly string[];
}

const NO_CONFIG =
  "This backup has no configuration. If its gateway had one, put that file and its certificates here before " +
  "you start. Without it, the gateway runs with the defaults: as the site home, and without TLS.";

/** Reads the configuration of an unpacked backup, and removes the list so that it is used only once. */
export async function takeSavedConfig(root: string): Promise<SavedConfig | undefined> {
  if (!existsSync(join(root, FILE_LIST))) return undefined;
  const paths: unknown = JSON.parse(await readFile(join(root, FILE_LIST), "utf8"));
  if (!Array.isArray(paths)) throw new Error(`${FILE_LIST} is not a list of paths`);
  await rm(join(root, FILE_LIST));
  return { text: await readFile(join(root, CONFIG_COPY), "utf8"), paths: paths.map(String) };
}

/** `named` is the value of --config. */
export async function restoreConfig(
  saved: SavedConfig | undefined,
  data: string,
  named: string | undefined,
): Promise<RestoredConfig> {
  const target = named ?? configFilesHere()[0] ?? CONFIG_FILES[0];
  if (saved === undefined) return { config: named, notes: existsSync(target) ? [] : [NO_CONFIG] };
  const present = textAt(target);
  // The user's file counts, unless it only happens to be in this folder and describes another site.
  const own = named !== undefined || siteIn(present ?? "") === siteIn(saved.text) ? present : undefined;
  // A new file would also take over a gateway that runs here with the defaults.
  const hasOtherData = existsSync(join("data", LOG_FOLDER)) && resolve("data") !== resolve(data);
  // And if the data goes elsewhere, this folder may have nothing to do with the site.
  const isElsewhere = !(resolve(data) + sep).startsWith(process.cwd() + sep);
  const isForeign =
    named === undefined && own === undefined && (present !== undefined || hasOtherData || isElsewhere);
  // A gateway whose configuration is elsewhere, such as a service, does not run in this folder.
  const isHere = !isForeign && dirname(resolve(target)) === process.cwd();
  const wanted = isHere ? filesNamedIn(settingsIn(own ?? saved.text, data)) : [];
  const moved = await placeFiles(saved.paths, wanted, data);
  const text = withPaths(migrated(saved.text), isHere ? data : resolve(data), moved);
  const copy = join(data, CONFIG_COPY);
  await replacePrivateFile(copy, Buffer.from(text));
  const isWritten = !isForeign && (await createFile(target, Buffer.from(text), data));

  const notes: string[] = [];
  if (isWritten) notes.push(`Wrote the configuration to ${target}.`);
  else if (isForeign)
    notes.push(
      `The configuration is in ${copy}, because the current folder is not that of the restored gateway.`,
    );
  else if (present === undefined)
    notes.push(`${target} cannot be written, so the configuration is in ${copy}.`);
  else if (present !== saved.text && present !== text)
    notes.push(
      `${target} differs from the backup's configuration, and was not changed. The backup's is in ${copy}.`,
    );
  const settings = settingsIn(own ?? text, data);
  notes.push(...notesOnFiles(filesNamedIn(settings), moved), ...adviceForMachine(settings, data));
  return { config: isWritten || own !== undefined ? named : copy, notes };
}

/** Drops the keys that were removed after the backup's release. The gateway reports any other mistake. */
function migrated(text: string): string {
  const given = settingsIn(text);
  if (!isSection(given)) return text;
  const wanted = withoutRemovedKeys(given);
  return isDeepStrictEqual(wanted, given) ? text : (rewriteYaml(text, wanted, settingsIn) ?? text);
}

/** Returns the copy of each file that is not at its path afterwards. */
async function placeFiles(
  paths: readonly string[],
  wanted: readonly string[],
  data: string,
): Promise<Map<string, string>> {
  const moved = new Map<string, string>();
  for (const [index, path] of paths.entries()) {
    const copy = resolve(data, copyPathOf(path, index));
    const bytes = await bytesAt(copy);
    if (bytes === undefined || (await bytesAt(path))?.equals(bytes)) continue;
    // A leading dot also rules out the files that other programs obey, such as those in .ssh and .git.
    const isBelow = win32.parse(path).root === "" && !/(^|[\\/])\./.test(normalize(path));
    if (!(isBelow && wanted.includes(path) && (await createFile(path, bytes, data)))) moved.set(path, copy);
  }
  return moved;
}

function notesOnFiles(needed: readonly string[], moved: ReadonlyMap<string, string>): string[] {
  return needed.flatMap((path) => {
    const copy = moved.get(path);
    const [before] = [...moved].find(([, to]) => to === path) ?? [];
    if (before !== undefined)
      return `The configuration now names ${path} instead of ${before}. If a program renews that file, change the path back once it runs here.`;
    if (copy === undefined)
      return existsSync(path) ? [] : `The backup lacks ${path}. Put that file there before you start.`;
    return existsSync(path)
      ? `${path} differs from the backup's file, and was not changed. The backup's is ${copy}.`
      : `Copy ${copy} to ${path} before you start.`;
  });
}

/**
 * Writes a private file whole, for the owner of the data folder. Returns false if the name is taken or its
 * folder cannot be written.
 */
async function createFile(path: string, bytes: Uint8Array, data: string): Promise<boolean> {
  const { uid, gid } = await stat(data);
  const settle = async (made: string): Promise<void> => {
    if (process.getuid?.() === 0) await lchown(made, uid, gid);
    await syncPath(made);
    await syncPath(dirname(made));
  };
  const makeFolder = async (folder: string): Promise<void> => {
    if (existsSync(folder) || folder === dirname(folder)) return;
    await makeFolder(dirname(folder));
    await mkdir(folder, { mode: 0o700 });
    await settle(folder);
  };
  let work: string | undefined;
  try {
    await makeFolder(dirname(path));
    work = await mkdtemp(`${path}.partial-`);
    const partial = join(work, "file");
    await writeFile(partial, bytes, { mode: 0o600 });
    restrictOnWindows(partial);
    await settle(partial);
    // Unlike a rename, a link fails if the name is taken. FAT has no links.
    await link(partial, path).catch(() => copyFile(partial, path, constants.COPYFILE_EXCL));
    await settle(path);
    return true;
  } catch {
    return false;
  } finally {
    if (work !== undefined) await rm(work, { recursive: true, force: true });
  }
}

function bytesAt(path: string): Promise<Buffer | undefined> {
  return stat(path)
    .then((found) => (found.isFile() ? readFile(path) : undefined))
    .catch(ignoring("ENOENT", "ENOTDIR"));
}

function textAt(path: string): string | undefined {
  try {
    return readConfigText(path).text;
  } catch {
    return undefined;
  }
}

function siteIn(text: string): unknown {
  return valueAt(settingsIn(text), ["site"]) ?? "home";
}
