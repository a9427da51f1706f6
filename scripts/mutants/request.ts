/** Reads the arguments of `npm run mutants`. */
import { randomInt } from "node:crypto";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";

export const USAGE = `Usage: npm run mutants -- [PLACE ...] [options]

Plants small bugs in a copy of the sources, one at a time, and runs the related tests until one fails.
Without a place, it mutates the lines that you have changed and not yet committed.

A place is a FOLDER, FILE, FILE:LINE, FILE:FROM-TO or FILE:LINE:COLUMN. The sources are in assembly, boards,
firmware/typescript/app, host and protocols.

  --since REF   mutates the lines that have changed since this commit or branch
  --count N     draws N mutants at random, from all sources unless there is a place or --since
  --seed S      repeats a draw
  --test PATH   runs only the test files with this in their path, and can be repeated
  --seconds N   limits the time of one mutant's tests, as on an idle machine (60)
  --jobs N      tries N mutants at a time (one for each core, and at most 4)
  --list        lists the mutants with their likeliest tests, and runs nothing

The exit code is 0 if all mutants were caught, 2 if some survived, and 1 if the command could not run.`;

export interface Request {
  readonly places: readonly string[];
  readonly since: string | undefined;
  readonly count: number | undefined;
  readonly seed: number;
  readonly tests: readonly string[];
  readonly seconds: number;
  readonly jobs: number;
  readonly onlyLists: boolean;
  /** The options that a command needs to try one of the mutants in the same way. */
  readonly repeated: readonly string[];
}

export function requestOf(args: readonly string[]): Request {
  const text = { type: "string" } as const;
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      since: text,
      count: text,
      seed: text,
      test: { type: "string", multiple: true, default: [] },
      seconds: text,
      jobs: text,
      list: { type: "boolean", default: false },
    },
  });
  const numberOf = (name: "count" | "seed" | "seconds" | "jobs", least = 1): number | undefined => {
    const given = values[name];
    if (given === undefined) return undefined;
    if (/^\d{1,9}$/.test(given) && Number(given) >= least) return Number(given);
    throw new Error(`--${name} needs a whole number from ${least} to 999999999, and got "${given}".`);
  };
  if (values.since !== undefined && positionals.length > 0) throw new Error("Give either places or --since.");
  if (values.seed !== undefined && values.count === undefined) throw new Error("--seed needs --count.");
  return {
    places: positionals,
    since: values.since,
    count: numberOf("count"),
    seed: numberOf("seed", 0) ?? randomInt(1, 100_000_000),
    tests: values.test,
    seconds: numberOf("seconds") ?? 60,
    jobs: numberOf("jobs") ?? Math.min(availableParallelism(), 4),
    onlyLists: values.list,
    repeated: [
      ...values.test.map((path) => `--test ${path}`),
      ...(values.seconds === undefined ? [] : [`--seconds ${values.seconds}`]),
    ],
  };
}
