/** Lets the other cores make the machine code of some of a release's processors, while this thread makes the rest. */

import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import { boardImage } from "../../../boards/toolchain/release/board-image.ts";
import { makeRelease, type ReleaseOptions } from "../../../boards/toolchain/release/make.ts";
import { isProcessor, UPDATABLE_BOARDS } from "../../../boards/toolchain/release/targets.ts";
import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { codeFile } from "../../io/code-file.ts";
import { coreCount } from "../../io/threads.ts";
import type * as tasks from "./image-tasks.ts";

/** A new thread must load and warm the compiler, which takes as long as the machine code for so much WebAssembly. */
const START_BYTES = 64 * 1024;
/** Five processors give no more threads enough work. */
const THREADS_MAX = 3;

interface Job {
  readonly processor: string;
  readonly app: BuiltApp;
}

/** Works like `makeRelease()`, and gives the same bytes. By default, it starts only the threads that save time. */
export async function makeReleaseOnCores(
  apps: readonly BuiltApp[],
  options: ReleaseOptions,
  threadsFor: (jobs: readonly Job[]) => number = helpfulThreads,
): ReturnType<typeof makeRelease> {
  const { boards = UPDATABLE_BOARDS } = options;
  const processors = [...new Set(boards.filter(isProcessor))];
  const jobs = apps.flatMap((app) => processors.map((processor) => ({ processor, app })));
  const threads = threadsFor(jobs);
  if (threads < 1) return makeRelease(apps, options);
  const { taskPool } = await import("../../concurrency/tasks/pool.ts");
  await using pool = taskPool<typeof tasks>(codeFile("image-tasks", import.meta.url), { threads });
  // This thread begins with the first targets, so it needs the last ones last.
  const given = jobs.slice(Math.ceil(jobs.length / (threads + 1))).map((job) => {
    const image = pool.run("image", job);
    // An earlier target may fail, and then nobody waits for this one.
    image.catch(handledElsewhere);
    return { ...job, image };
  });
  return await makeRelease(apps, {
    ...options,
    makeImage: (board, app, firmware) =>
      given.find((one) => one.app === app && one.processor === board.name)?.image ??
      boardImage(board, app, firmware),
  });
}

function helpfulThreads(jobs: readonly Job[]): number {
  const bytes = jobs.reduce((sum, { app }) => sum + app.wasm.length, 0);
  return Math.min(coreCount() - 1, THREADS_MAX, Math.floor(bytes / START_BYTES) - 1);
}
