/** Reads a gateway's state and the history's files from another process, while the gateway may be running. */
import { setTimeout as sleep } from "node:timers/promises";
import { isTardigradeError } from "../../../protocols/error.ts";
import { nodeDisk } from "../../io/disk.ts";
import { FileReader } from "../../store/files/file-reader.ts";
import { FiledState } from "../../store/files/filed-state.ts";
import { filesKeepChanging, isDamage } from "../../store/history/damage.ts";
import { allFiles, nameOf } from "../../store/history/periods.ts";
import { openLmdbState } from "../../store/lmdb-state.ts";
import type { StateReader, StateStore } from "../../store/state-store.ts";

/** Each further try means that the gateway has replaced another file. Ten years have fewer files than this. */
const TRIES_MAX = 20_000;
/** LMDB shows the gateway's newer commits after a turn of the event loop. */
const PAUSE_MS = 20;

export async function openReadOnlyState(path: string): Promise<StateStore> {
  return new FiledState(await openLmdbState({ path, readOnly: true }), new FileReader(nodeDisk(path)));
}

/**
 * Repeats a read that has missed a file which the gateway has replaced meanwhile. A file is damaged only if the newest
 * `state` still names it. The new file does not fit the former state, so the whole read begins again.
 */
export async function readBesideGateway<Result>(
  state: StateReader,
  read: () => Result | Promise<Result>,
): Promise<Result> {
  for (let tries = 1; tries <= TRIES_MAX; tries += 1) {
    try {
      return await read();
    } catch (error) {
      const name = isTardigradeError(error) && isDamage(error) ? error.context.file : undefined;
      if (name === undefined) throw error;
      await sleep(PAUSE_MS);
      if (allFiles(state).some((file) => nameOf(file) === name)) throw error;
    }
  }
  throw filesKeepChanging();
}
