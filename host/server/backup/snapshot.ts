/**
 * Copies the data folder of a running gateway so that the copy looks like one whose power failed, which a
 * start copes with. What points at something is read before it:
 *
 *   state, journals (offsets in the log)  ─►  log  ─►  stamps (a bound above the log's)
 *
 * and within a log the newest bytes first, since each batch vouches for those before it.
 */

import { existsSync, readSync } from "node:fs";
import { copyFile, type FileHandle, link, mkdir, open, readdir, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { HISTORY_FOLDER } from "../../store/files/file-reader.ts";
import { filesKeepChanging, historyDamaged } from "../../store/history/damage.ts";
import { allFiles, MARKS, nameOf } from "../../store/history/periods.ts";
import { copyLmdb, DATABASE, openLmdbState, READER_TABLE } from "../../store/lmdb-state.ts";
import { guardReading, mustNotBeShrinking } from "../data/state-database.ts";

const CHUNK_BYTES = 256 * 1024;
const LAST = ["log", "stamps"];
const TRIES_MAX = 20;
/** After an import, the gateway replaces files for minutes. A backup waits for ten at least, and then fails. */
const COPIES = { max: 3000, pauseMs: 200 };

export async function snapshot(
  data: string,
  { into, skips }: { readonly into: string; readonly skips: (path: string) => boolean },
): Promise<void> {
  const state = join(data, "state");
  mustNotBeShrinking(state);
  if (existsSync(join(state, DATABASE))) {
    const held = await openLmdbState({ path: state, readOnly: true });
    await using _held = { [Symbol.asyncDispose]: () => held.close() };
    const mustBeUndisturbed = guardReading(state);
    await copyState(state, join(into, "state"));
    mustBeUndisturbed();
  }
  const copyFolder = async (folder: string): Promise<void> => {
    await mkdir(join(into, folder), { recursive: true });
    const { files, folders } = await openAll(
      join(data, folder),
      (name) => `${folder}${name}` === "state" || skips(folder + name),
    );
    try {
      for (const [name, file] of files.toReversed()) await copyBackwards(file, join(into, folder, name));
    } finally {
      await Promise.all(files.map(([, file]) => file.close()));
    }
    for (const name of folders.sort((a, b) => LAST.indexOf(a) - LAST.indexOf(b)))
      await copyFolder(`${folder}${name}/`);
  };
  await copyFolder("");
}

/**
 * Copies the database, and the files that the copy names. If one was replaced meanwhile, it begins again. A file is
 * lost only if the next copy still names it.
 */
async function copyState(from: string, to: string): Promise<void> {
  await mkdir(to);
  let missing: string[] = [];
  for (let tries = 1; tries <= COPIES.max; tries += 1) {
    await rm(join(to, DATABASE), { force: true });
    await copyLmdb({ from, to });
    const copy = await openLmdbState({ path: to, readOnly: true });
    const paths = allFiles(copy).map((file) => join(HISTORY_FOLDER, nameOf(file)));
    await copy.close();
    await rm(join(to, READER_TABLE), { force: true });
    const take = (path: string): Promise<boolean> => linkOrCopy(join(from, path), join(to, path));
    const lost = paths.find((path) => missing.includes(path));
    if (lost !== undefined) throw historyDamaged(`the file ${join(from, lost)} is missing`);
    missing = [];
    for (const path of paths)
      if (!((await take(path)) || (await take(path + MARKS.expired)) || (await take(path + MARKS.suspect))))
        missing.push(path);
    if (missing.length === 0) return;
    await sleep(COPIES.pauseMs);
  }
  throw filesKeepChanging();
}

/**
 * The history's files never change, so a link is as good as a copy. Resolves with false for a missing file.
 */
async function linkOrCopy(from: string, to: string): Promise<boolean> {
  try {
    await mkdir(dirname(to), { recursive: true });
    if (!existsSync(to)) await link(from, to).catch(() => copyFile(from, to));
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

/** An open file outlives its removal. One that went before may have a successor that the list lacks. */
async function openAll(
  folder: string,
  skips: (name: string) => boolean,
): Promise<{ files: [string, FileHandle][]; folders: string[] }> {
  for (let tries = 1; ; tries += 1) {
    const files: [string, FileHandle][] = [];
    const folders: string[] = [];
    try {
      for (const name of (await readdir(folder)).filter((one) => !skips(one)).sort()) {
        const kind = await stat(join(folder, name));
        if (kind.isDirectory()) folders.push(name);
        if (kind.isFile()) files.push([name, await open(join(folder, name))]);
      }
      return { files, folders };
    } catch (error) {
      await Promise.all(files.map(([, file]) => file.close()));
      if ((error as NodeJS.ErrnoException).code !== "ENOENT" || tries === TRIES_MAX) throw error;
    }
  }
}

async function copyBackwards(file: FileHandle, path: string): Promise<void> {
  const { size, mode } = await file.stat();
  await using copy = await open(path, "w", mode);
  const [first, second] = [Buffer.alloc(CHUNK_BYTES), Buffer.alloc(CHUNK_BYTES)];
  for (let end = size; end > 0; end -= CHUNK_BYTES) {
    const at = Math.max(0, end - CHUNK_BYTES);
    const read = (buffer: Buffer): Buffer => buffer.subarray(0, readSync(file.fd, buffer, 0, end - at, at));
    // A read goes forwards, and a writer may overtake it.
    let chunk = read(first);
    while (!chunk.equals(read(second))) chunk = read(first);
    for (let done = 0; done < chunk.length;)
      done += (await copy.write(chunk, done, undefined, at + done)).bytesWritten;
  }
}
