/** A gateway fits models on a thread of the task pool, whose memory goes when nobody asks. */
import type { TaskPool } from "../../concurrency/tasks/types.ts";
import { codeFile } from "../../io/code-file.ts";
import type { Learning } from "../../model/service/insight.ts";
import type * as tasks from "./learning-tasks.ts";

const POOL = { threads: 1, pendingMax: 8 };
const RUN = { timeoutMs: 120_000 };

export function pooledLearning(): Learning {
  let started: Promise<TaskPool<typeof tasks>> | undefined;
  const pool = () => {
    started ??= import("../../concurrency/tasks/pool.ts").then(({ taskPool }) =>
      taskPool<typeof tasks>(codeFile("learning-tasks", import.meta.url), POOL),
    );
    return started;
  };
  return {
    forecast: async (job) => (await pool()).run("forecast", job, RUN),
    oddOnes: async (job) => (await pool()).run("oddOnes", job, RUN),
  };
}
