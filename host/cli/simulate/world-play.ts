/** Prints the result of `tardi world run`: the sums, or a violation and how to reproduce it. */
import { systemClock } from "../../io/clock.ts";
import { codeVersion } from "../../server/process/code-version.ts";
import type { FaultRates } from "../../simulation/machine/fault-rates.ts";
import { type Played, playJob, type Seeds } from "../../simulation/workloads/seeds/play-seeds.ts";
import type { ReportOf, WorldJob } from "../../simulation/workloads/seeds/world-job.ts";
import { bold, dim, green, print, printJson, progress, red, yellow } from "../../terminal/output.ts";

export interface PlayOptions extends Seeds {
  /** Virtual seconds with faults. */
  readonly for: number;
  readonly faultEvery?: FaultRates;
  readonly trace?: boolean;
  readonly json?: boolean;
}

type Rows = readonly (readonly [name: string, value: number])[];

export const SECOND_MS = 1000;

/**
 * Exit code 1 when one is violated: of several the one of the lowest seed is shown, and no more are begun.
 */
export async function playWorlds<Job extends WorldJob>(
  options: PlayOptions,
  world: {
    readonly job: Job;
    /** What is counted in all of them together. */
    rows(sum: (of: (report: ReportOf<Job>) => number) => number): Rows;
    /** Why they may have tested next to nothing. */
    doubts(sum: (of: (report: ReportOf<Job>) => number) => number): readonly string[];
    /** Options that, with the seed and the time, make that world again. */
    again(report: ReportOf<Job>): string;
  },
): Promise<number> {
  const { seeds, json, trace } = options;
  const commit = codeVersion();
  const line =
    json || trace ? undefined : progress(`Running ${seeds === 1 ? "a simulation" : `${seeds} simulations`}`);
  const clock = systemClock();
  const beganMs = clock.monotonicMs();
  const onDone = (done: number): void => line?.update(`${done} done`);
  const ran = await playJob(world.job, options, onDone, trace ? print : undefined).catch((error: unknown) => {
    line?.done(red("it could not be run"));
    throw error;
  });
  const violated = ran.find(({ report }) => (report as Played).violation !== undefined);
  if (violated !== undefined) {
    const report = violated.report as ReportOf<Job> & Played;
    line?.done(red(`seed ${report.seed} violates a guarantee`));
    if (json) printJson({ commit, ...report });
    else showViolation(violated.events, report, `at ${commit}`, `${timesOf(options)} ${world.again(report)}`);
    return 1;
  }
  line?.done("no violation");
  const reports = ran.map(({ report }) => report as ReportOf<Job> & Played);
  const seconds = (clock.monotonicMs() - beganMs) / SECOND_MS;
  const sum = (of: (report: ReportOf<Job>) => number): number =>
    reports.reduce((total, report) => total + of(report), 0);
  const warnings = world.doubts(sum);
  if (json) {
    printJson({ commit, ...(seeds === 1 ? reports[0] : { seconds, worlds: reports }), warnings });
    return 0;
  }
  const virtualMs = reports.reduce((total, report) => total + report.virtualMs, 0);
  const virtual = `${Math.round(virtualMs / SECOND_MS)} s in ${seconds.toFixed(1)} s`;
  for (const [name, value] of [["virtual time", virtual] as const, ...world.rows(sum)])
    print(`${name.padEnd(26)}${String(value).padStart(12)}`);
  if (reports.length === 1)
    print(dim(`digest ${reports[0]?.digest}: the same seed and code always give this digest`));
  print(green("No guarantee was violated."));
  if (warnings.length > 0) print(yellow(["But this run tested almost nothing:", ...warnings].join("\n  ")));
  return 0;
}

function timesOf({ for: seconds, faultEvery = {} }: PlayOptions): string {
  const rates = Object.entries(faultEvery).map(([kind, ms]) => ` --fault-every ${kind}=${ms}ms`);
  return `--for ${seconds}s${rates.join("")}`;
}

function showViolation(
  events: readonly string[],
  { seed, violation }: Played,
  where: string,
  again: string,
): void {
  for (const event of events) print(dim(event));
  const seconds = ((violation?.atMs ?? 0) / SECOND_MS).toFixed(3);
  print(red(bold(`Seed ${seed}, ${seconds} s: ${violation?.what}`)));
  print(`To reproduce it, ${where}:`);
  print(`  tardi world run --seed ${seed} ${again} --trace`);
}
