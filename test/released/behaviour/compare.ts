/**
 * Plays generated stories through two versions, and prints those in which they differ (test/README.md).
 *
 *   node test/released/behaviour/compare.ts --minutes 20
 */
import { randomInt } from "node:crypto";
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { InvalidArgumentError, Option, program } from "commander";
import { stringify } from "yaml";
import { builtRelease } from "../built-release.ts";
import { LAST_VERSION, type ReleasedVersion, releasedSince } from "../versions.ts";
import { CORRECTIONS } from "./corrections.ts";
import { type Difference, describeDifference, judge, topicOf } from "./judge.ts";
import { play } from "./play.ts";
import { drawStory, type Story } from "./story.ts";
import { loadVersion, type Version } from "./version.ts";

const ROOT = join(import.meta.dirname, "../../..");
const TODAY = "today";
const RELEASES = releasedSince("0.4.0");
const ORDER: readonly string[] = [...RELEASES, TODAY];

const options = program
  .description("Plays generated settings and stories through two versions, and fails if they differ.")
  .addOption(new Option("--older <version>", "a release").choices(RELEASES).default(LAST_VERSION))
  .addOption(new Option("--newer <version>", "a later one, or this folder").choices(ORDER).default(TODAY))
  .option("--minutes <number>", "begin new stories for so long; without it, play one", positive)
  .option("--stories <number>", "play at least so many stories", positive, 1)
  .option("--seed <number>", "the first story's seed (default: a random one)", positive)
  .parse()
  .opts<{
    older: ReleasedVersion;
    newer: ReleasedVersion | typeof TODAY;
    minutes?: number;
    stories: number;
    seed?: number;
  }>();

enableCompileCache(join(ROOT, "build/compile-cache"));
const older = await open(options.older);
const newer = await open(options.newer);
const between = ORDER.slice(ORDER.indexOf(options.older) + 1, ORDER.indexOf(options.newer) + 1);
const corrections = CORRECTIONS.filter(({ since }) =>
  between.includes(ORDER.includes(since) ? since : TODAY),
);
const endMs = performance.now() + (options.minutes ?? 0) * 60_000;
let seed = options.seed ?? randomInt(100_000, 100_000_000);
const counts = { passed: 0, failed: 0 };
do {
  const story = drawStory(seed, options.older);
  const failure = await failureOf(story).catch((error: Error) => `Seed ${seed} failed: ${error.stack}`);
  counts[failure === undefined ? "passed" : "failed"] += 1;
  console.log(failure ?? `Seed ${seed} passed.`);
  seed += 1;
} while (performance.now() < endMs || counts.passed + counts.failed < options.stories);
console.log(`${counts.passed} passed, ${counts.failed} failed, 0 skipped`);
process.exitCode = counts.failed === 0 ? 0 : 1;

async function failureOf(story: Story): Promise<string | undefined> {
  const played = { story, older: await play(story, older), newer: await play(story, newer) };
  const differences = judge(played, corrections, Math.max(older.lagMs, newer.lagMs));
  return differences.length === 0 ? undefined : reportOf(story, differences);
}

async function open(version: ReleasedVersion | typeof TODAY): Promise<Version> {
  if (version !== TODAY) return loadVersion(builtRelease(version, console.log));
  await (await import("../../../scripts/build-wasm.ts")).buildWasm();
  return loadVersion(ROOT);
}

/** A run of many stories shows the first difference of each topic. A single story shows more, and its steps. */
function reportOf(story: Story, differences: readonly Difference[]): string {
  const isSingle = options.minutes === undefined && options.stories === 1;
  const shown = [...Map.groupBy(differences, (one) => `${one.only} ${topicOf(one)}`).values()]
    .flatMap((same) => same.slice(0, isSingle ? 6 : 1))
    .sort((a, b) => a.atMs - b.atMs);
  const steps = story.steps
    .filter(({ kind }) => kind !== "measure")
    .map(({ atMs, ...step }) => `${new Date(atMs).toISOString().slice(8, 19)} ${JSON.stringify(step)}`);
  return [
    `Seed ${story.seed} has ${differences.length} differences. To repeat it:`,
    `  npm run compare -- --older ${options.older} --newer ${options.newer} --seed ${story.seed}`,
    ...shown.map((one) => `Seed ${story.seed} differs: ${describeDifference(one)}`),
    ...steps,
    stringify(story.settings, { collectionStyle: "flow", lineWidth: 160 }),
  ].join("\n");
}

function positive(text: string): number {
  if (Number(text) > 0) return Number(text);
  throw new InvalidArgumentError("Give a number above 0.");
}
