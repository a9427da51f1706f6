/**
 * Notes in a data folder which configuration its gateway was started with. So a backup finds that file and
 * its relative paths, from whichever folder it is made.
 */
import { existsSync, realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { dataOf } from "../../config/config-file.ts";
import { ORIGIN_FILE, readOrigin } from "../../config/data-folder.ts";
import { configFilesHere } from "../../config/file-names.ts";
import { replaceWithoutSync } from "../../io/durable-files.ts";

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

function isNamedHere(data: string): boolean {
  try {
    return realpathSync(dataOf({})) === realpathSync(data);
  } catch {
    return false;
  }
}
