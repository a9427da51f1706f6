/** Cells in shared memory as one thread has them: its engine, and sleeping until they change. */

import { SharedEvent } from "../../concurrency/event.ts";
import { exportsOf, modelsSpace } from "../../concurrency/models-space.ts";
import { type Handle, Space } from "../../concurrency/space.ts";
import { argument } from "../../concurrency/waiting.ts";
import { sleepClockMs } from "../../io/thread-sleep.ts";
import { THREAD_ID } from "../../io/threads.ts";
import { Engine } from "./engine.ts";

export const COMMITS_EVENT = 192;
export const TURNS_EVENT = 256;
export const TURN_MS = 100;
const CELLS_MAX = 2 ** 22;
const SETBACKS_MAX = 8;
/** A sleeper looks by itself so often: a thread may be killed between its commit and the wake-up. */
const LOOK_MS = 1000;

interface Detail<Layout> {
  readonly cells: number;
  readonly writesMax: number;
  readonly turnMs: number;
  /** What the cells mean. Plain data. */
  readonly layout: Layout;
}

export function createRegion<Of>(kind: string, detail: Detail<unknown>): Handle<Of> {
  const { cells, writesMax } = detail;
  if (cells > CELLS_MAX)
    throw argument(
      `This takes ${cells} cells of shared memory, and ${CELLS_MAX} are allowed; ask for fewer or smaller values.`,
    );
  const space = modelsSpace((raw) => raw.stmBytes(cells, writesMax));
  const at = space.allocate(exportsOf(space).stmBytes(cells, writesMax));
  exportsOf(space).stmInit(at, cells, writesMax);
  return space.handle(kind, at, detail);
}

export class Region<Layout> {
  readonly engine: Engine;
  readonly layout: Layout;
  readonly #space: Space;
  readonly #at: number;
  readonly #commits: SharedEvent;

  constructor(kind: string, handle: Handle) {
    if (handle?.kind !== kind || !(handle.memory instanceof WebAssembly.Memory))
      throw argument(
        `This is not a handle of shared ${kind}; pass on their \`handle\` unchanged, by postMessage or workerData.`,
      );
    const { cells, writesMax, turnMs, layout } = handle.detail as Detail<Layout>;
    this.layout = layout;
    this.#space = Space.of(handle);
    this.#at = handle.at;
    this.#commits = new SharedEvent(this.#space, handle.at + COMMITS_EVENT);
    const turns = new SharedEvent(this.#space, handle.at + TURNS_EVENT);
    this.engine = new Engine({
      raw: exportsOf(this.#space),
      at: handle.at,
      thread: THREAD_ID + 1,
      cells,
      writesMax,
      setbacksMax: SETBACKS_MAX,
      awaitTurn: (isOver) => turns.waitSync(isOver, turnMs),
    });
  }

  /** `isReady` is asked after commits, and after wake(). */
  async until(isReady: () => boolean): Promise<void> {
    while (!(await this.#commits.wait(isReady, LOOK_MS)));
  }

  /** False at the deadline, which is a time of sleepClockMs(). */
  untilSync(isReady: () => boolean, deadlineMs: number): boolean {
    while (sleepClockMs() < deadlineMs)
      if (this.#commits.waitSync(isReady, Math.min(LOOK_MS, deadlineMs - sleepClockMs()))) return true;
    return false;
  }

  wake(): void {
    this.#commits.wake();
  }

  abandon(threadId: number): void {
    exportsOf(this.#space).stmAbandon(this.#at, threadId + 1);
  }
}
