/**
 * Finds out which file of a project has changed since its tests began. It compares contents, because tests also
 * write files, and a file that is the same as before must not start them again.
 */
import { hash } from "node:crypto";
import { type Dirent, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { SourceWatch } from "../source-watch.ts";

/** A stamp of each file's content, by its absolute path. */
export type Stamps = ReadonlyMap<string, string>;

/** Other JSON and data files are often the reports of tests, which differ after each run. */
const SOURCE = /^[^.].*\.([cm]?[jt]sx?|ya?ml)$|^app\.json$/i;
const SKIPPED_FOLDER = /^(\..*|node_modules|build|coverage)$/;
/** Beyond this, the deepest folders are not watched. */
export const FOLDERS_MAX = 2000;
const ABSENT = "";

export function stampOf(path: string): string {
  try {
    return hash("sha1", readFileSync(path));
  } catch {
    return ABSENT;
  }
}

export class ProjectFiles {
  readonly #roots: readonly string[];
  readonly #watch = new SourceWatch();
  #before: Stamps = new Map();
  hasTooManyFolders = false;

  /** Takes the absolute paths of folders. */
  constructor(roots: readonly string[]) {
    this.#roots = roots;
  }

  /** Call this before the tests run. `inputs` are files that count wherever they are, and whatever their names. */
  note(inputs: Stamps): void {
    this.#before = new Map([...this.#sources(), ...inputs.keys()].map((path) => [path, stampOf(path)]));
  }

  /**
   * Resolves with a file that differs from the note, or from `inputs` if the tests have only just found it.
   * Resolves with undefined as soon as `other` does.
   */
  async changed(inputs: Stamps, other: Promise<void>): Promise<string | undefined> {
    const expected = new Map([...inputs, ...this.#before]);
    const watch = this.#watch;
    const isOver = other.then(() => true);
    try {
      do {
        watch.clear();
        // Each file is watched before it is read, so that no save is missed.
        for (const path of expected.keys()) watch.add(path);
        const sources = this.#sources((folder) => watch.addFolder(folder, SOURCE));
        const path = [...expected.keys(), ...sources].find(
          (one) => stampOf(one) !== (expected.get(one) ?? ABSENT),
        );
        if (path !== undefined) return path;
      } while (!(await Promise.race([isOver, watch.changed])));
      return undefined;
    } finally {
      watch.clear();
    }
  }

  #sources(beforeList?: (folder: string) => void): readonly string[] {
    const folders = new Set(this.#roots);
    const sources: string[] = [];
    for (const folder of folders) {
      beforeList?.(folder);
      for (const entry of entriesOf(folder)) {
        const path = join(folder, entry.name);
        if (!entry.isDirectory()) {
          if (SOURCE.test(entry.name)) sources.push(path);
        } else if (folders.size >= FOLDERS_MAX) this.hasTooManyFolders = true;
        else if (!SKIPPED_FOLDER.test(entry.name)) folders.add(path);
      }
    }
    return sources;
  }
}

/** A folder may be another user's, or may just have been removed. */
function entriesOf(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}
