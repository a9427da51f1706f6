/** Runs the simulations of consecutive seeds, several at a time, until one violates a guarantee. */
import { availableParallelism } from "node:os";
import type { ReportOf, WorldJob } from "./world-job.ts";
import { inThisThread, inThreads, type RanWorld, type WorldRunner } from "./world-threads.ts";

export interface Seeds {
  readonly seed: number;
  /** Worlds of seed, seed + 1, … */
  readonly seeds: number;
  /** Worlds at a time; as many as there are processors by default. */
  readonly jobs?: number;
}

export interface Played {
  readonly seed: number;
  readonly violation?: { readonly atMs: number; readonly what: string };
  readonly virtualMs: number;
  readonly digest: string;
}

/** With `onEvent`, the simulations run one after the other in this thread. */
export function playJob<Job extends WorldJob>(
  job: Job,
  options: Seeds,
  onDone: (done: number) => void,
  onEvent?: (event: string) => void,
): Promise<RanWorld<ReportOf<Job>>[]> {
  const width = onEvent === undefined ? Math.min(options.jobs ?? availableParallelism(), options.seeds) : 1;
  const runner = width === 1 ? inThisThread(job, (event) => onEvent?.(event)) : inThreads(job, width);
  return playSeeds(runner, options, onDone).finally(() => runner.close());
}

/** In the order of the seeds; after a violation no more are begun, and those before it are there. */
export async function playSeeds<Report>(
  runner: WorldRunner<Report>,
  { seed: first, seeds }: Seeds,
  onDone: (done: number) => void,
): Promise<RanWorld<Report>[]> {
  const ran: RanWorld<Report>[] = [];
  let [next, done] = [0, 0];
  let isOver = false;
  const lane = async (): Promise<void> => {
    while (!isOver && next < seeds) {
      const at = next;
      next += 1;
      const one = await runner.run(first + at);
      ran[at] = one;
      done += 1;
      onDone(done);
      isOver ||= (one.report as Played).violation !== undefined;
    }
  };
  await Promise.all(Array.from({ length: runner.width }, lane));
  return ran;
}
