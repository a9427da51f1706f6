/** Waits for a change of some files. It watches their folders, since editors save by replacing a file. */
import { type FSWatcher, watch } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { systemClock } from "../io/clock.ts";

/** One save is several events. */
const SETTLE_MS = 25;
const UNREADABLE = ["ENOENT", "ENOTDIR", "EACCES", "EPERM"];

export class SourceWatch {
  readonly #files = new Set<string>();
  readonly #folders = new Map<string, FSWatcher>();
  readonly #names = new Map<string, RegExp>();
  #changed = Promise.withResolvers<void>();
  #cancel = (): void => {};

  /** An absolute path; the file need not be there yet. */
  readonly add = (file: string): void => {
    const folder = dirname(file);
    if (folder === file) return;
    // TypeScript writes forward slashes on Windows too.
    this.#files.add(normalize(file));
    if (!this.#watch(folder)) this.add(folder);
  };

  /** Counts each file of a folder whose name matches, and whatever appears in the folder or leaves it. */
  addFolder(folder: string, names: RegExp): void {
    this.#names.set(folder, names);
    this.#watch(folder);
  }

  /** Resolves at the first change of a file since it was added. */
  get changed(): Promise<void> {
    return this.#changed.promise;
  }

  /** Forgets all files. */
  clear(): void {
    this.#cancel();
    for (const watcher of this.#folders.values()) watcher.close();
    this.#folders.clear();
    this.#files.clear();
    this.#names.clear();
    this.#changed = Promise.withResolvers();
  }

  /** Returns false if the folder is absent, or is not ours to read. */
  #watch(folder: string): boolean {
    if (this.#folders.has(folder)) return true;
    try {
      const watcher = watch(folder, (event, name) => {
        const names = this.#names.get(folder);
        if (name === null || this.#files.has(join(folder, name))) this.#note();
        else if (names !== undefined && (event === "rename" || names.test(name))) this.#note();
      });
      this.#folders.set(
        folder,
        watcher.on("error", () => this.#note()),
      );
      return true;
    } catch (error) {
      if (UNREADABLE.includes((error as NodeJS.ErrnoException).code ?? "")) return false;
      throw error;
    }
  }

  #note(): void {
    this.#cancel();
    this.#cancel = systemClock().alarm(SETTLE_MS, this.#changed.resolve);
  }
}
