/**
 * Finds the data folder that a configuration names. A relative path starts at the file's folder, so every command
 * finds the same one, wherever it runs.
 *
 * Up to version 0.5.0 the path started at the current folder. So a gateway that was started with `--config` from
 * another folder has its data there, and must keep it. That folder wins if more speaks for it than for the one
 * beside the file. Its gateway then leaves a pointer beside the file, which commands in any folder follow.
 */
import {
  accessSync,
  constants,
  existsSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
} from "node:fs";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { replaceWithoutSync } from "../io/durable-files.ts";
import { configFilesHere } from "./file-names.ts";

/** The note in a data folder that says how its gateway was last started. */
export const ORIGIN_FILE = "started-with.json";
const POINTER_ENDING = ".data-path";
/** A gateway or an embedded database that has run has one of the first, and a command may leave the others. */
const SIGNS = { ofRun: ["log", "database"], ofCommand: ["access.json", "settings.json"] };
/** What speaks for a folder being the file's data folder, from the weakest to the strongest. */
const EVIDENCE = { none: 0, empty: 1, ofAnotherFile: 2, prepared: 3, used: 4, started: 5 } as const;

export interface Origin {
  readonly config?: string;
  /** The current folder of that start. */
  readonly folder?: string;
  /** The data folder's own full path. */
  readonly data?: string;
}

export interface DataFolder {
  readonly path: string;
  /** What the user should know about the choice. */
  readonly remark?: string;
}

/** `given` is the value of `data` in the file `source`. */
export function findDataFolder(given: string, source: string): DataFolder {
  // The defaults have no file, and a pipe has no folder of its own.
  if (isAbsolute(given) || !isFile(source)) return { path: given };
  const beside = resolve(dirname(source), given);
  const here = resolve(given);
  const isInFolder =
    realPathOf(dirname(source)) === realPathOf(".") || realPathOf(beside) === realPathOf(here);
  const own = isInFolder ? given : beside;
  const [former, evidence] = findFormer(given, source, isInFolder);
  const ownEvidence = evidenceBeside(beside, source);
  const remedy = (path: string): string => `write "data: ${path}" into ${source}`;
  if (former === undefined || realPathOf(former) === realPathOf(beside)) return { path: own };
  // Of two folders in which gateways have run, the one of earlier versions stays.
  if (evidence > ownEvidence || (evidence === ownEvidence && evidence >= EVIDENCE.used)) {
    const other = ownEvidence >= EVIDENCE.used ? ` ${beside} has data too, which is not used.` : "";
    return {
      path: former,
      remark: `The data folder is ${former}, which is not beside its configuration.${other} To make sure that every command finds it, ${remedy(former)}.`,
    };
  }
  if (evidence >= EVIDENCE.prepared)
    return {
      path: own,
      remark: `The data folder is ${beside}. ${former} is not used; if that is the right one, ${remedy(former)}.`,
    };
  if (ownEvidence > EVIDENCE.none) return { path: own };
  const path = canCreate(beside) ? beside : here;
  return {
    path,
    remark: `${source} has no data folder yet, so a new one would be ${path}. If its data is elsewhere, ${remedy("FULL-PATH")}.`,
  };
}

/** Lets commands in other folders find data that is not beside its file. That file's folder may be read-only. */
export function leavePointer(given: string, source: string, data: string): void {
  if (isAbsolute(given) || !isFile(source)) return;
  const isBeside = realPathOf(data) === realPathOf(resolve(dirname(source), given));
  if (isBeside || realPathOf(data) !== realPathOf(given)) return;
  try {
    replaceWithoutSync(source + POINTER_ENDING, `${process.cwd()}\n`);
  } catch {
    // The remark of findDataFolder() has told the user what to do instead.
  }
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

/** Returns the folder that an earlier version would have used: the one that the pointer names, or the one here. */
function findFormer(given: string, source: string, isInFolder: boolean): [string | undefined, number] {
  const pointer = source + POINTER_ENDING;
  const pointed = isFile(pointer) ? resolve(readFileSync(pointer, "utf8").trim(), given) : undefined;
  // A pointer that was copied together with its file must not lead to the original's data.
  if (pointed !== undefined && evidenceOf(pointed, source) === EVIDENCE.started)
    return [pointed, EVIDENCE.started];
  if (isInFolder) return [undefined, EVIDENCE.none];
  const evidence = evidenceOf(given, source);
  const isOfFileHere = evidence > EVIDENCE.ofAnotherFile && configFilesHere().length > 0;
  return [resolve(given), isOfFileHere && evidence < EVIDENCE.started ? EVIDENCE.ofAnotherFile : evidence];
}

/** Several files in one folder may share its data, so whatever exists beside the file counts. */
function evidenceBeside(data: string, source: string): number {
  const evidence = evidenceOf(data, source);
  if (evidence === EVIDENCE.ofAnotherFile) return EVIDENCE.used;
  return existsSync(data) ? Math.max(evidence, EVIDENCE.empty) : EVIDENCE.none;
}

function evidenceOf(data: string, source: string): number {
  const { config, data: noted } = readOrigin(data);
  if (noted !== undefined)
    return config !== undefined && realPathOf(config) === realPathOf(source)
      ? EVIDENCE.started
      : EVIDENCE.ofAnotherFile;
  try {
    const names = readdirSync(data).filter((name) => name !== "lost+found");
    if (SIGNS.ofRun.some((name) => names.includes(name))) return EVIDENCE.used;
    if (SIGNS.ofCommand.some((name) => names.includes(name))) return EVIDENCE.prepared;
    // An empty folder may be a container's volume.
    return names.length === 0 ? EVIDENCE.empty : EVIDENCE.none;
  } catch (error) {
    // A gateway's folder is private, so another account cannot look into it.
    return Object(error).code === "EACCES" ? EVIDENCE.used : EVIDENCE.none;
  }
}

function canCreate(path: string): boolean {
  if (!existsSync(path)) return path !== dirname(path) && canCreate(dirname(path));
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

function realPathOf(path: string): string {
  return existsSync(path) ? realpathSync(path) : resolve(path);
}
