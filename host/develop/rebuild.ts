/**
 * Builds an app for a new simulated board at each save. The compiler stays loaded, and for a virtual board
 * it does not optimize, and compiles only what has changed.
 */
import { dirname, resolve } from "node:path";
import { buildApp } from "../../boards/toolchain/build.ts";
import { debugForm } from "../../boards/toolchain/debug/debug-form.ts";
import { LastBuild } from "../../boards/toolchain/front-end/incremental/last-build.ts";
import { isTardigradeError, type TardigradeError } from "../../protocols/error.ts";
import { systemClock } from "../io/clock.ts";
import { collectGarbageEarly } from "../io/machine/small-heap.ts";
import type { Ending } from "../terminal/ending.ts";
import { type LocalBoard, localBoard } from "./local-board.ts";
import { SourceWatch } from "./source-watch.ts";

const BESIDE = ["app.json", "wiring.yaml", "wiring.yml"];

export interface RebuildOptions {
  readonly board: string;
  readonly inspect?: boolean;
  onWarning(text: string): void;
}

/** A build gives either a board or the error in the source. */
export type Rebuild = { readonly isFirst: boolean; readonly beganMs: number } & (
  | { readonly board: LocalBoard }
  | { readonly error: TardigradeError }
);

/** Yields the first build and then one for each save, until `ending` is over. */
export async function* rebuilds(
  path: string,
  options: RebuildOptions,
  ending: Ending,
): AsyncGenerator<Rebuild> {
  collectGarbageEarly();
  const watch = new SourceWatch();
  // The facts for a debugger are made in one piece.
  const lastBuild = options.board === "virtual" && !options.inspect ? new LastBuild() : undefined;
  try {
    for (let isFirst = true; !ending.isOver; isFirst = false) {
      const beganMs = systemClock().monotonicMs();
      yield await built(path, watch, lastBuild, options).then(
        (board) => ({ isFirst, beganMs, board }),
        (error: unknown) => {
          if (!isTardigradeError(error) || (isFirst && error.code === "FILE_UNREADABLE")) throw error;
          return { isFirst, beganMs, error };
        },
      );
      await Promise.race([watch.changed, ending.over]);
    }
  } finally {
    watch.clear();
    lastBuild?.close();
  }
}

/** Each file is watched before it is read, so that a save during the build is not missed. */
async function built(
  path: string,
  watch: SourceWatch,
  lastBuild: LastBuild | undefined,
  { board, inspect = false, onWarning }: RebuildOptions,
): Promise<LocalBoard> {
  watch.clear();
  watch.add(resolve(path));
  for (const name of BESIDE) watch.add(resolve(dirname(path), name));
  const build = () =>
    buildApp({
      path,
      board,
      isDraft: board === "virtual",
      isDebug: inspect,
      beforeRead: watch.add,
      lastBuild,
    });
  const app = await (lastBuild?.run(build) ?? build());
  for (const warning of app.warnings) onWarning(warning);
  return localBoard(inspect ? { ...app, watched: debugForm(app) } : app, path);
}
