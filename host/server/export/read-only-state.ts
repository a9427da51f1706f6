/** Reads a gateway's state and the history's files from another process, while the gateway may be running. */
import { setTimeout as sleep } from "node:timers/promises";
import { nodeDisk } from "../../io/disk.ts";
import { FileReader } from "../../store/files/file-reader.ts";
import { FiledState } from "../../store/files/filed-state.ts";
import { isDamage } from "../../store/history/damage.ts";
import { openLmdbState } from "../../store/lmdb-state.ts";
import type { StateStore } from "../../store/state-store.ts";

const TRIES_MAX = 3;
/** LMDB shows the gateway's newer commits after a turn of the event loop. */
const PAUSE_MS = 20;

export async function openReadOnlyState(path: string): Promise<StateStore> {
  return new FiledState(await openLmdbState({ path, readOnly: true }), new FileReader(nodeDisk(path)));
}

/**
 * Repeats a read that meets damage, because a file that the gateway has just replaced looks like a lost one.
 */
export async function readBesideGateway<Result>(read: () => Result | Promise<Result>): Promise<Result> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await read();
    } catch (error) {
      if (!isDamage(error) || tries === TRIES_MAX) throw error;
      await sleep(PAUSE_MS);
    }
  }
}
