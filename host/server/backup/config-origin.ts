/**
 * Notes in a data folder which configuration its gateway was started with. So a backup finds that file and
 * its relative paths, from whichever folder it is made.
 */
import { existsSync, realpathSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { dataOf, readConfigText } from "../../config/config-file.ts";
import { leavePointer, ORIGIN_FILE, readOrigin } from "../../config/data-folder.ts";
import { configFilesHere } from "../../config/file-names.ts";
import { loadPlace } from "../../config/load.ts";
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

/** Call it when a gateway has started on the data folder that its file names. */
export function pointToData(data: string, config: string): void {
  if (statSync(config).isFile())
    leavePointer(loadPlace(readConfigText(config).text, config).data, config, data);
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
