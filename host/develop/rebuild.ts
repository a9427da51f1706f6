/**
 * Builds an app for new simulated boards at each save. The compiler stays loaded, and for a virtual board
 * it does not optimize, and compiles only what has changed.
 */

import { dirname, resolve } from "node:path";
import { buildApp } from "../../boards/toolchain/build.ts";
import { debugForm } from "../../boards/toolchain/debug/debug-form.ts";
import { LastBuild } from "../../boards/toolchain/front-end/incremental/last-build.ts";
import { isTardigradeError, type TardigradeError } from "../../protocols/error.ts";
import { systemClock } from "../io/clock.ts";
import { collectGarbageEarly } from "../io/machine/small-heap.ts";
import { usableWiring } from "../simulation/tools/firmware/image-folder.ts";
import { wiringFileOf } from "../simulation/tools/firmware/wiring-file.ts";
import type { Ending } from "../terminal/ending.ts";
import { findGroup } from "./find-group.ts";
import { type LocalBoard, wiredBoard } from "./local-board.ts";
import { type LocalGroup, localGroup, whyNoGroup } from "./local-group.ts";
import { SourceWatch } from "./source-watch.ts";

const BESIDE = ["app.json", "wiring.yaml", "wiring.yml"];

export interface RebuildOptions {
  readonly board: string;
  readonly inspect?: boolean;
  onWarning(text: string): void;
}

/** There is one board, unless the app has a group. */
export interface BuiltBoards {
  readonly boards: readonly LocalBoard[];
  readonly group?: LocalGroup;
}

/** A build gives either boards or the error in the source. */
export type Rebuild = { readonly isFirst: boolean; readonly beganMs: number } & (
  | BuiltBoards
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
        (boards) => ({ isFirst, beganMs, ...boards }),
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
): Promise<BuiltBoards> {
  watch.clear();
  watch.add(resolve(path));
  for (const name of BESIDE) watch.add(resolve(dirname(path), name));
  watch.add(resolve(wiringFileOf(path) ?? path));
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
  const runnable = inspect ? { ...app, watched: debugForm(app) } : app;
  const wiring = usableWiring(path, onWarning);
  const declared = await findGroup(app);
  const obstacle = declared && whyNoGroup(declared, wiring);
  if (obstacle !== undefined) onWarning(obstacle);
  if (declared === undefined || obstacle !== undefined)
    return { boards: [await wiredBoard(runnable, wiring)] };
  const group = await localGroup(runnable, wiring, declared);
  return { boards: group.boards, group };
}
