/** Waits for a change of some files. It watches their folders, since editors save by replacing a file. */
import { existsSync, type FSWatcher, watch } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { systemClock } from "../io/clock.ts";

/** One save is several events. */
const SETTLE_MS = 25;

export class SourceWatch {
  readonly #files = new Set<string>();
  readonly #folders = new Map<string, FSWatcher>();
  #changed = Promise.withResolvers<void>();
  #cancel = (): void => {};

  /** An absolute path; the file need not be there yet. */
  readonly add = (file: string): void => {
    const folder = dirname(file);
    if (folder === file) return;
    // TypeScript writes forward slashes on Windows too.
    this.#files.add(normalize(file));
    if (this.#folders.has(folder)) return;
    if (!existsSync(folder)) return this.add(folder);
    const watcher = watch(folder, (_event, name) => {
      if (name === null || this.#files.has(join(folder, name))) this.#note();
    });
    this.#folders.set(
      folder,
      watcher.on("error", () => this.#note()),
    );
  };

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
    this.#changed = Promise.withResolvers();
  }

  #note(): void {
    this.#cancel();
    this.#cancel = systemClock().alarm(SETTLE_MS, this.#changed.resolve);
  }
}
