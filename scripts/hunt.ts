/**
 * `npm run hunt` looks for faults that the fixed seeds of `npm test` cannot find (test/README.md). Like
 * TigerBeetle's continuous fuzzing orchestrator, it draws short pieces of work at random until its time is over.
 */
import { spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { InvalidArgumentError, Option, program } from "commander";
import buildForTests from "../test/support/global-setup.ts";
import { PIECE_MS_MAX } from "../test/support/timeout.ts";
import { KNOWN_FAILURES, readKnownFailures } from "./hunt/known-failures.ts";
import { isFailure, runAndJudge, runHunt, summaryOf } from "./hunt/run-hunt.ts";
import { drawPieces, invocationOf, KINDS, type Kind, type Work, workOf } from "./hunt/work.ts";
import { ROOT } from "./run-steps.ts";
import { cpuSeconds } from "./testing/cpu-time.ts";
import { allowInstalling, mayInstall, offerDebianPackages } from "./testing/debian.ts";
import { testFiles } from "./testing/test-files.ts";
import { filesNamed, withoutMissing } from "./testing/test-plan.ts";
import { ALL_PROGRAMS, lackOf, packagesOf } from "./testing/test-programs.ts";

interface Options {
  readonly kind?: Kind;
  readonly seed?: number;
  readonly jobs: number;
  readonly list?: boolean;
  readonly install?: boolean;
}

const LOG_FOLDER = join(ROOT, "build/hunt");
const MINUTES_DEFAULT = 30;
/** This is a week. A timer of Node.js cannot wait much more than three. */
const MINUTES_MAX = 10_080;

program
  .name("npm run hunt --")
  .usage("[MINUTES] [AREA ...] [options]")
  .description(
    `Looks for new faults for MINUTES (default: ${MINUTES_DEFAULT}). An AREA is a part of the tests, such as store, ` +
      "or the path of a test folder or file. `npm test -- --list` names the parts.",
  )
  .argument("[words...]")
  .addOption(new Option("--kind <kind>", "draw only this kind of work").choices(Object.keys(KINDS)))
  .option("--seed <number>", "repeat one piece of work with this seed, and show its output", wholeFrom(0))
  .option("--jobs <number>", "pieces that run at the same time", wholeFrom(1), availableParallelism())
  .option("--list", "list the work, and run nothing")
  .option("--install", "install missing programs without asking")
  .addHelpText(
    "after",
    ["\nKinds:", ...Object.entries(KINDS).map(([kind, { summary }]) => `${kind.padEnd(10)}${summary}`)].join(
      "\n  ",
    ),
  )
  .action(async (words: readonly string[], options: Options) => {
    if (options.install) allowInstalling();
    const isFine = await (options.seed === undefined
      ? hunt(words, options)
      : repeat(words, options, options.seed));
    if (!isFine) process.exitCode = 1;
  });

await program.parseAsync().catch((error: Error) => program.error(error.message));

async function hunt(words: readonly string[], options: Options): Promise<boolean> {
  const hasMinutes = /^[\d.]/.test(words[0] ?? "") && !words[0]?.includes("/");
  const minutes = hasMinutes ? Number(words[0]) : MINUTES_DEFAULT;
  if (!(minutes > 0 && minutes <= MINUTES_MAX))
    throw new Error(
      `"${words[0]}" is no number of minutes up to ${MINUTES_MAX}. For example: npm run hunt -- 30`,
    );
  const wanted = workIn(words.slice(hasMinutes ? 1 : 0), options.kind);
  if (options.list) {
    for (const { kind, path } of wanted) console.log(`${kind.padEnd(10)}${path}`);
    return true;
  }
  const work = await possibleHere(wanted);
  // The builds count towards the time. Pieces that start together would otherwise both build.
  const timeIsOver = AbortSignal.timeout(Math.round(minutes * 60_000));
  await buildForTests();
  const results = await runHunt({
    pieces: drawPieces(work, (below) => randomInt(below)),
    invocationOf,
    jobs: options.jobs,
    end: AbortSignal.any([timeIsOver, interruption()]),
    pieceMsMax: PIECE_MS_MAX,
    logFolder: LOG_FOLDER,
    known: readKnownFailures(),
    print: console.log,
  });
  const failed = results.filter(({ outcome }) => isFailure(outcome)).length;
  const unfinished = results.filter(({ outcome }) => outcome === "unfinished").length;
  const used = `${Math.round(process.uptime())} s, and used ${Math.round(cpuSeconds())} CPU seconds`;
  console.log([`\nThe hunt took ${used}.`, ...summaryOf(results)].join("\n  "));
  const known = results.filter(({ outcome }) => outcome === "known").length;
  if (failed + known > 0)
    console.log(
      `Failures: ${failed} new, and ${known} listed in ${KNOWN_FAILURES}. Those listed count as skipped.`,
    );
  const skipped = unfinished + known;
  console.log(`${results.length - failed - skipped} passed, ${failed} failed, ${skipped} skipped`);
  return failed === 0;
}

async function repeat(words: readonly string[], { kind }: Options, seed: number): Promise<boolean> {
  const found = workOf(testFiles("hunt")).filter((work) => kind === undefined || work.kind === kind);
  const work = found.find(({ path }) => words.length === 1 && path === words[0]);
  if (work === undefined)
    throw new Error("With --seed, name exactly one path of the list: npm run hunt -- --list");
  const { outcome, notes } = await runAndJudge(
    { ...work, seed },
    { invocationOf, known: readKnownFailures(), end: interruption(), logFolder: LOG_FOLDER },
  );
  for (const note of notes) console.log(note);
  return outcome === "passed" || outcome === "known";
}

function workIn(areas: readonly string[], kind: Kind | undefined): readonly Work[] {
  const files = areas.length === 0 ? testFiles("hunt") : filesNamed(areas, testFiles("hunt"));
  const work = workOf(files).filter((one) => kind === undefined || one.kind === kind);
  if (work.length === 0)
    throw new Error("The hunt has no such work. To see all of it: npm run hunt -- --list");
  return work;
}

/** Leaves out the work that this machine cannot do, and says so. */
async function possibleHere(wanted: readonly Work[]): Promise<readonly Work[]> {
  // A file names only the programs of its short form, so its long variants may need any of the others.
  if (!(await offerDebianPackages(packagesOf(ALL_PROGRAMS))))
    console.log("The hunt goes on without them. A long variant may fail because it needs one.");
  const all = testFiles("hunt").filter((file) => wanted.some(({ path }) => path === file.path));
  const { runnable, reasons } = withoutMissing(all, lackOf);
  const canInstall = mayInstall() && spawnSync("micromamba", ["--version"]).status === 0;
  const work = wanted.filter(
    ({ kind, path }) =>
      kind === "mutants" ||
      (runnable.some((file) => file.path === path) && (kind !== "systems" || canInstall)),
  );
  for (const reason of reasons) console.log(`Left out: ${reason}`);
  if (!canInstall && wanted.some(({ kind }) => kind === "systems"))
    console.log("Left out: other systems, which need Debian, micromamba and the option --install.");
  if (work.length === 0) throw new Error("This machine can do none of that work.");
  return work;
}

/** The pieces have their own process groups, so Ctrl+C reaches them only through this signal. */
function interruption(): AbortSignal {
  const controller = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => controller.abort());
  return controller.signal;
}

function wholeFrom(least: number): (text: string) => number {
  return (text) => {
    if (/^\d{1,9}$/.test(text) && Number(text) >= least) return Number(text);
    throw new InvalidArgumentError(`Give a whole number from ${least} to 999999999.`);
  };
}
