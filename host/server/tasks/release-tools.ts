/**
 * A gateway reads releases on the task pool, so that devices are served meanwhile. A release of 0.7.0 or before must
 * also be compiled and analysed, and the memory for that goes with the idle thread.
 */
import type { TaskPool } from "../../concurrency/tasks/types.ts";
import { codeFile } from "../../io/code-file.ts";
import type { ReleaseTools } from "../../model/service/rollouts.ts";
import type * as tasks from "./release-tasks.ts";

const POOL = { threads: 2, pendingMax: 32 };
const RUN = { timeoutMs: 120_000, idempotent: true };
/** Somebody waits for the rollout to begin. */
const COMPARE = { ...RUN, timeoutMs: 15_000 };

export function releaseTools(): ReleaseTools {
  let started: Promise<TaskPool<typeof tasks>> | undefined;
  const pool = () => {
    started ??= import("../../concurrency/tasks/pool.ts").then(({ taskPool }) =>
      taskPool<typeof tasks>(codeFile("release-tasks", import.meta.url), POOL),
    );
    return started;
  };
  return {
    read: async (file) => (await pool()).run("read", file, RUN),
    prepare: async (file, board, revision, running) =>
      (await pool()).run("prepare", { file, board, revision, running }, RUN),
    changes: async (files) => (await pool()).run("changes", files, COMPARE),
    inspect: async (file, revision) => (await pool()).run("inspectRevision", { file, revision }, RUN),
    crashFrames: async (crashes) => (await pool()).run("crashFrames", crashes, RUN),
  };
}
