/**
 * Notes in a data folder which configuration its gateway was started with. So a backup finds that file and
 * its relative paths, from whichever folder it is made.
 */
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { dataOf } from "../../config/config-file.ts";
import { configFilesHere } from "../../config/file-names.ts";
import { replaceWithoutSync } from "../../io/durable-files.ts";

export const ORIGIN_FILE = "started-with.json";

export interface ConfigOrigin {
  readonly config: string | undefined;
  /** The folder at which the configuration's relative paths start. */
  readonly folder: string;
}

/** Each start writes the note again, so it needs no sync. Throws the errors of the disk. */
export function noteOrigin(data: string, config: string | undefined = configFilesHere()[0]): void {
  const origin = { config: config && resolve(config), folder: process.cwd(), data: realpathSync(data) };
  replaceWithoutSync(join(data, ORIGIN_FILE), JSON.stringify(origin));
}

/** Takes the named file, or the one of the last start, or the one here if that names this data folder. */
export function findOrigin(data: string, named: string | undefined): ConfigOrigin {
  const { config, folder = process.cwd() } = readOrigin(data);
  if (named !== undefined) return { config: named, folder };
  if (config !== undefined && existsSync(config)) return { config, folder };
  return { config: isNamedHere(data) ? configFilesHere()[0] : undefined, folder };
}

/** Returns the data folder of a configuration whose gateway may have been started in that file's folder. */
export function findData(config: string): string {
  const data = dataOf({ config });
  const beside = resolve(dirname(config), data);
  const isBeside = existsSync(data) ? readOrigin(beside).config === resolve(config) : existsSync(beside);
  return isBeside ? beside : data;
}

function readOrigin(data: string): Partial<ConfigOrigin> {
  try {
    const origin = JSON.parse(readFileSync(join(data, ORIGIN_FILE), "utf8"));
    // In a folder that was copied or moved, the note is about another gateway.
    return origin.data === realpathSync(data) ? origin : {};
  } catch {
    return {};
  }
}

function isNamedHere(data: string): boolean {
  try {
    return realpathSync(dataOf({})) === realpathSync(data);
  } catch {
    return false;
  }
}
