/**
 * A member with an empty folder may be new, or it may have lost its disk, and with it the writes that it had
 * acknowledged. It cannot know which, so it serves nothing until it has asked the others.
 *
 * Each folder gets a random name. If all members are empty at one moment, the group is new, and their folders
 * are its founders. A founder has forgotten nothing, so it may serve as soon as any member names it as one.
 * Every other folder is first filled from all other members, because any one of them may hold the only other
 * copy of a write.
 *
 * A mode whose reads may be stale must work without the others. It waits only for the members that answer.
 */
import type { Dispose } from "../../io/seams.ts";
import type { Calls, Verb } from "./calls.ts";
import { type Parts, quorumMissed } from "./replicated.ts";
import { Rows } from "./rows.ts";

interface Folder {
  readonly name: string;
  readonly isCaughtUp: boolean;
  /** The names of the folders with which the group began, if this is one of them. */
  readonly founders: readonly string[];
}

export interface Source {
  /** Whether the member also waits for members that do not answer. */
  readonly needsAll: boolean;
  /** Fetches all that these members have. Rejects with QUORUM_MISSED. */
  fetch(members: readonly number[]): Promise<unknown>;
}

const FOLDER: Verb<null, Folder> = { kind: "folder" };
/** The pause after a round that has failed, as a share of the timeout. */
const PAUSE = 1 / 8;
/** A call waits for this many timeouts, because it takes a whole one to find that a member is silent. */
const WAIT_TIMEOUTS = 2;

export class CatchUp {
  readonly #parts: Parts;
  readonly #folders: Rows<Folder>;
  readonly #others: readonly number[];
  readonly #waiting = new Set<() => void>();
  /** The members that did not answer when they were last asked. */
  readonly #silent = new Set<number>();
  /** This repeats what is on the disk, so that a call need not parse it. */
  #own: Folder;
  #stopPause: Dispose | undefined;
  #isClosed = false;

  private constructor(parts: Parts, folders: Rows<Folder>) {
    this.#parts = parts;
    this.#folders = folders;
    this.#own = folders.get("own") as Folder;
    this.#others = parts.members.filter((member) => member !== parts.id);
  }

  /** Must be called before the member takes any row, so that a folder that is half filled stays marked. */
  static async open(parts: Parts, hasRows: boolean): Promise<CatchUp> {
    const { id, random, store } = parts;
    const folders = await Rows.open<Folder>(store, "folder/");
    const name = (): string => `${id}.${random.u32().toString(36)}${random.u32().toString(36)}`;
    await folders.change("own", (own) => own ?? { name: name(), isCaughtUp: hasRows, founders: [] });
    return new CatchUp(parts, folders);
  }

  start(calls: Calls, source: Source): void {
    calls.serve(FOLDER, () => this.#own);
    const attempt = async (): Promise<void> => {
      try {
        await this.#round(calls, source);
      } finally {
        if (!this.#own.isCaughtUp && !this.#isClosed)
          this.#stopPause = this.#parts.clock.alarm(PAUSE * this.#parts.timeoutMs, () =>
            calls.background(attempt()),
          );
      }
    };
    if (!this.#own.isCaughtUp) calls.background(attempt());
  }

  /** Resolves when the member has caught up. Rejects with QUORUM_MISSED if that takes too long. */
  async wait(): Promise<void> {
    if (this.#own.isCaughtUp) return;
    const { id, clock, timeoutMs } = this.#parts;
    if (!this.#isClosed)
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          stop();
          this.#waiting.delete(wake);
          resolve();
        };
        const stop = clock.alarm(WAIT_TIMEOUTS * timeoutMs, wake);
        this.#waiting.add(wake);
      });
    if (this.#own.isCaughtUp) return;
    const silent = [...this.#silent].join(" and member ");
    throw quorumMissed(
      `Member ${id} began with an empty folder, and serves nothing until it has caught up with the others` +
        (silent === "" ? "; try again." : `; start member ${silent}.`),
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#stopPause?.();
    for (const wake of this.#waiting) wake();
  }

  async #round(calls: Calls, { needsAll, fetch }: Source): Promise<void> {
    let folders = await this.#askAll(calls);
    const names = this.#namesIfAllEmpty(folders);
    if (names !== undefined && !this.#own.isCaughtUp) {
      // The answers are from different moments. If they come again, all were empty between the two rounds.
      folders = await this.#askAll(calls);
      if (this.#namesIfAllEmpty(folders)?.join() === names.join()) return this.#finish(names);
    }
    if (this.#own.isCaughtUp || this.#isClosed) return;
    const filled = this.#others.filter((_, at) => folders[at]?.isCaughtUp);
    if (needsAll && filled.length === 0) return;
    await fetch(needsAll ? this.#others : filled);
    await this.#finish([]);
  }

  /** Asks the others for their folders, and finishes at once if one of them names this one as a founder. */
  #askAll(calls: Calls): Promise<(Folder | undefined)[]> {
    const ask = async (other: number): Promise<Folder | undefined> => {
      const folder = await calls.ask(other, FOLDER, null);
      if (folder === undefined) this.#silent.add(other);
      else this.#silent.delete(other);
      if (folder?.founders.includes(this.#own.name)) await this.#finish(folder.founders);
      return folder;
    };
    return Promise.all(this.#others.map(ask));
  }

  #namesIfAllEmpty(folders: readonly (Folder | undefined)[]): string[] | undefined {
    const names = folders.flatMap((folder) => (folder?.isCaughtUp === false ? folder.name : []));
    return names.length === folders.length ? [this.#own.name, ...names] : undefined;
  }

  async #finish(founders: readonly string[]): Promise<void> {
    if (this.#isClosed) return;
    const { name } = this.#own;
    this.#own = await this.#folders.change("own", (own) =>
      own?.isCaughtUp ? own : { name, isCaughtUp: true, founders },
    );
    for (const wake of this.#waiting) wake();
  }
}
