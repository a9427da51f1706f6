/**
 * Finds the data folder that a configuration names. A relative path starts at the file's folder, so every command
 * finds the same one, wherever it runs.
 *
 * A gateway that was first started with version 0.5.0 or earlier can have its data below the folder from which it
 * was started. To begin an empty folder beside the file would hide that data, so such a file is refused.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { configFilesHere } from "./file-names.ts";

/** The note in a data folder that says how its gateway was last started. */
export const ORIGIN_FILE = "started-with.json";
/** Versions 0.6.0 and 0.7.0 left this file beside a configuration whose data was below another folder. */
const POINTER_ENDING = ".data-path";
/** A gateway or an embedded database that has run leaves one of these. */
const SIGNS_OF_RUN = ["log", "database"];
/** A folder that waits for its first run is an empty volume, or has what a command has prepared. */
const SIGNS_OF_COMMAND = ["access.json", "settings.json"];

export interface Origin {
  readonly config?: string;
  /** The current folder of that start. */
  readonly folder?: string;
  /** The data folder's own full path. */
  readonly data?: string;
}

/** `given` is the value of `data` in the file `source`. Throws CONFIG_INVALID if it can mean two folders. */
export function findDataFolder(given: string, source: string): string {
  // The defaults have no file, and a pipe has no folder of its own.
  if (isAbsolute(given) || !isFile(source)) return given;
  const beside = resolve(dirname(source), given);
  const pointer = source + POINTER_ENDING;
  const starts = isFile(pointer) ? [readFileSync(pointer, "utf8").trim(), "."] : ["."];
  const other = starts
    .map((start) => resolve(start, given))
    .find((one) => !isSame(one, beside) && mayBelongTo(source, one, beside) && mayBeMeant(one, beside));
  if (other !== undefined)
    throw new TardigradeError(
      "CONFIG_INVALID",
      `The data folder of ${source} could be ${other} or ${beside}. Write the full path into that file, as in this line:\ndata: ${JSON.stringify(other)}`,
    );
  return isSame(given, beside) ? given : beside;
}

export function readOrigin(data: string): Origin {
  try {
    const origin = JSON.parse(readFileSync(join(data, ORIGIN_FILE), "utf8"));
    // In a folder that was copied or moved, the note is about another gateway.
    return origin.data === realpathSync(data) ? origin : {};
  } catch {
    return {};
  }
}

/** A folder's note says whose it is. One without a note is no rival of a folder with a note, or of a file here. */
function mayBelongTo(source: string, data: string, beside: string): boolean {
  const isOwn = ({ config }: Origin): boolean => config !== undefined && isSame(config, source);
  const origin = readOrigin(data);
  if (origin.data !== undefined) return isOwn(origin);
  return configFilesHere().length === 0 && !isOwn(readOrigin(beside));
}

function mayBeMeant(data: string, beside: string): boolean {
  try {
    const names = readdirSync(data).filter((name) => name !== "lost+found");
    const has = (signs: readonly string[]): boolean => signs.some((name) => names.includes(name));
    return has(SIGNS_OF_RUN) || (!existsSync(beside) && (names.length === 0 || has(SIGNS_OF_COMMAND)));
  } catch (error) {
    // A gateway's folder is private, so another account cannot look into it.
    return Object(error).code === "EACCES";
  }
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

function isSame(one: string, other: string): boolean {
  return realPathOf(one) === realPathOf(other);
}

/** Resolves the links in the part of the path that exists. */
function realPathOf(path: string): string {
  const full = resolve(path);
  if (existsSync(full)) return realpathSync(full);
  return dirname(full) === full ? full : join(realPathOf(dirname(full)), basename(full));
}
