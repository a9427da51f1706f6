// Searches a year of readings on all cores, to find out how long a freezer was too warm.
import { isMainThread } from "node:worker_threads";
import { type Task, taskPool } from "tardigrade/tasks";

export async function countWarm([from, to]: [number, number], task: Task<Float32Array>): Promise<number> {
  if (to - from <= 50_000) return task.shared.subarray(from, to).filter((celsius) => celsius > -18).length;
  const middle = Math.floor((from + to) / 2);
  const earlier = task.fork(countWarm, [from, middle], { idempotent: true });
  const later = task.fork(countWarm, [middle, to], { idempotent: true });
  return (await earlier) + (await later);
}

if (isMainThread) {
  const year = new Float32Array(new SharedArrayBuffer(4 * 365 * 24 * 60));
  year.fill(-21).fill(-9, 300_000, 300_090);

  const pool = taskPool<{ countWarm: typeof countWarm }>(import.meta.url, { shared: year });
  const minutes = await pool.run("countWarm", [0, year.length], { idempotent: true, timeoutMs: 60_000 });
  console.log(`The freezer was too warm for ${minutes} minutes.`);
}
