/** The logs and databases of a simulated node. They lie on a disk that can fill up and lose unsynced data. */

import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join, posix, relative } from "node:path";
import { crc32 } from "../../../../protocols/crc.ts";
import { ignoring } from "../../../../protocols/dropped-errors.ts";
import { replaceFile } from "../../../io/replace-file.ts";
import type { Clock, Disk } from "../../../io/seams.ts";
import { ALERTS_RESERVE, BOOT_MARK, CONTROL_RESERVE, UNSTORED_READINGS } from "../../../model/ports.ts";
import type { Machine } from "../../../server/machine/machine.ts";
import { HISTORY_FOLDER } from "../../../store/files/file-reader.ts";
import { openLmdbState } from "../../../store/lmdb-state.ts";
import type { StateStore } from "../../../store/state-store.ts";
import { SimulatedDisk } from "../../machine/disk.ts";
import type { SeededRandom } from "../../machine/random.ts";
import { SimulatedState } from "../../machine/state.ts";
import type { NodeUsage } from "./types.ts";

const STATE = "state";

export class Storage {
  readonly disk: SimulatedDisk;
  readonly #data: string;
  readonly #clock: Clock;
  readonly #random: SeededRandom;
  /** The checksums of the files that load() has taken from the real folder. */
  readonly #loaded = new Map<string, number>();
  readonly #databases = new Map<string, SimulatedState>();

  /** `data` is the node's real folder, which has only its small files. */
  constructor(data: string, clock: Clock, random: SeededRandom) {
    this.#data = data;
    this.#clock = clock;
    this.#random = random;
    this.disk = new SimulatedDisk({ clock, random });
  }

  /** Returns the storage as one process sees it, until crash() ends that process. */
  mount(): Pick<Machine, "disk" | "openDatabase"> {
    const disk = this.disk.mount();
    const inside = (path: string): string => relative(this.#data, path).replaceAll("\\", "/");
    return {
      disk: (folder) => folderOf(disk, inside(folder)),
      openDatabase: async (path) => {
        const store = this.#database(inside(path)).mount();
        return { store, close: () => store.flush() };
      },
    };
  }

  crash({ hasPower }: { readonly hasPower: boolean }): void {
    if (hasPower) this.disk.kill();
    else this.disk.powerCut();
    for (const database of this.#databases.values()) database.crash(hasPower);
  }

  /** As on a copy-on-write file system, not even the space that a log has reserved can then be written. */
  setFull(isFull: boolean): void {
    this.disk.capacityBytes = isFull ? 0 : Number.POSITIVE_INFINITY;
    // The logs then stop at once, although they have space set aside.
    this.disk.isCopyOnWrite = isFull;
    for (const file of [CONTROL_RESERVE, ALERTS_RESERVE, BOOT_MARK, UNSTORED_READINGS])
      this.disk.inPlace.add(file);
  }

  /** The gateway's own database. */
  get state(): SimulatedState {
    return this.#database(STATE);
  }

  /** The next start must rebuild the gateway's database from the log. */
  loseState(): void {
    this.#databases.delete(STATE);
  }

  async measure(): Promise<Omit<NodeUsage, "timers">> {
    const bytesOf = async (path: string): Promise<number> => {
      let bytes = (await this.disk.open(path).catch(ignoring("NOT_FOUND")))?.sizeBytes() ?? 0;
      for (const name of await this.disk.list(path)) bytes += await bytesOf(posix.join(path, name));
      return bytes;
    };
    const fileBytes: Record<string, number> = {};
    for (const name of await this.disk.list(".")) if (name !== STATE) fileBytes[name] = await bytesOf(name);
    const entries = [...this.state.mount().range({ from: "", to: "\uffff" })];
    const stateBytes = entries.reduce(
      (sum, [key, value]) => sum + key.length + value.length,
      await bytesOf(STATE),
    );
    return { fileBytes, stateKeys: entries.length, stateBytes };
  }

  /** Writes the files and the gateway's database into a real folder, for a command such as `tardi backup`. */
  async saveTo(folder: string): Promise<void> {
    const save = async (path: string): Promise<void> => {
      if (await this.disk.open(path).then(Boolean, () => false)) {
        const bytes = this.disk.peek(path);
        // The real folder has that file too, and small files such as the settings change only there.
        return this.#loaded.get(path) === crc32(bytes) ? undefined : writeFileSync(join(folder, path), bytes);
      }
      mkdirSync(join(folder, path), { recursive: true });
      for (const name of await this.disk.list(path)) await save(posix.join(path, name));
    };
    await save(".");
    const real = await openLmdbState({ path: join(folder, STATE) });
    await copyEntries(this.state.mount(), real);
    await real.close();
  }

  /** Takes over what a command such as `tardi restore` has written into the node's real folder. */
  async load(): Promise<void> {
    const state = join(this.#data, STATE);
    if (existsSync(state)) {
      const real = await openLmdbState({ path: state });
      await copyEntries(real, this.state.mount());
      await real.close();
      for (const name of readdirSync(state))
        if (name !== HISTORY_FOLDER) await rm(join(state, name), { recursive: true });
    }
    const load = async (path: string): Promise<void> => {
      const real = join(this.#data, path);
      if (statSync(real).isFile()) {
        const bytes = new Uint8Array(readFileSync(real));
        this.#loaded.set(path, crc32(bytes));
        return replaceFile(this.disk, path, bytes);
      }
      await this.disk.makeFolder(path);
      for (const name of readdirSync(real)) await load(posix.join(path, name));
      await this.disk.syncFolder(path);
    };
    await load(".");
    await rm(state, { recursive: true, force: true });
  }

  #database(path: string): SimulatedState {
    const database =
      this.#databases.get(path) ??
      new SimulatedState({ clock: this.#clock, random: this.#random.fork(path) });
    this.#databases.set(path, database);
    return database;
  }
}

async function copyEntries(from: StateStore, to: StateStore): Promise<void> {
  const entries = Array.from(
    from.range({ from: "", to: "\uffff" }),
    ([key, value]) => [key, Uint8Array.from(value)] as const,
  );
  await to.transaction((transaction) => {
    for (const [key, value] of entries) transaction.put(key, value);
  });
  await to.flush();
}

function folderOf(disk: Disk, folder: string): Disk {
  const at = (path: string): string => posix.join(folder, path);
  const { readNow } = disk;
  return {
    ...(readNow && { readNow: (path, offset, length) => readNow(at(path), offset, length) }),
    open: (path, options) => disk.open(at(path), options),
    list: (path) => disk.list(at(path)),
    makeFolder: async (path) => {
      await disk.makeFolder(at(path));
      // Like nodeDisk(), this makes the name of its own root durable.
      if (folder !== "") await disk.syncFolder(posix.dirname(folder));
    },
    syncFolder: (path) => disk.syncFolder(at(path)),
    rename: (from, to) => disk.rename(at(from), at(to)),
    remove: (path) => disk.remove(at(path)),
    lock: (path) => disk.lock(at(path)),
  };
}
