/**
 * Plays generated stories through the last release and today's code, and prints those in which they differ (test/README.md).
 *
 *   node test/released/behaviour/compare.ts --minutes 20
 */
import { randomInt } from "node:crypto";
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { InvalidArgumentError, Option, program } from "commander";
import { stringify } from "yaml";
import { builtRelease } from "../built-release.ts";
import { LAST_VERSION } from "../versions.ts";
import { CORRECTIONS } from "./corrections.ts";
import { type Difference, describeDifference, judge, topicOf } from "./judge.ts";
import { play } from "./play.ts";
import { drawStory, type Story } from "./story.ts";
import { drawTheme, THEMES } from "./themes.ts";
import { loadVersion } from "./version.ts";

const ROOT = join(import.meta.dirname, "../../..");
const KINDS = ["site", ...THEMES] as const;

type Kind = (typeof KINDS)[number];

const options = program
  .description(
    "Plays generated settings and stories through the last release and today's code, and fails if they differ.",
  )
  .addOption(new Option("--kind <kind>", "play only this kind of story (default: each)").choices(KINDS))
  .option("--minutes <number>", "begin new stories for so long; without it, play one", positive)
  .option("--stories <number>", "play at least so many stories", positive, 1)
  .option("--seed <number>", "the first story's seed (default: a random one)", positive)
  .parse()
  .opts<{
    kind?: Kind;
    minutes?: number;
    stories: number;
    seed?: number;
  }>();

enableCompileCache(join(ROOT, "build/compile-cache"));
await (await import("../../../scripts/build-wasm.ts")).buildWasm();
const older = await loadVersion(builtRelease(LAST_VERSION, console.log));
const newer = await loadVersion(ROOT);
const kinds: readonly Kind[] = options.kind ? [options.kind] : KINDS;
const endMs = performance.now() + (options.minutes ?? 0) * 60_000;
let seed = options.seed ?? randomInt(100_000, 100_000_000);
const counts = { passed: 0, failed: 0 };
do {
  const failures: string[] = [];
  for (const kind of kinds)
    failures.push(
      ...(await failuresOf(kind, seed).catch((error: Error) => [`Seed ${seed} failed: ${error.stack}`])),
    );
  counts[failures.length === 0 ? "passed" : "failed"] += 1;
  console.log(failures.join("\n") || `Seed ${seed} passed.`);
  seed += 1;
} while (performance.now() < endMs || counts.passed + counts.failed < options.stories);
console.log(`${counts.passed} passed, ${counts.failed} failed, 0 skipped`);
process.exitCode = counts.failed === 0 ? 0 : 1;

async function failuresOf(kind: Kind, seed: number): Promise<readonly string[]> {
  const story = kind === "site" ? drawStory(seed) : drawTheme(kind, seed);
  const played = { story, older: await play(story, older), newer: await play(story, newer) };
  const differences = judge(played, CORRECTIONS);
  return differences.length === 0 ? [] : [reportOf(kind, story, differences)];
}

/** A run of many stories shows the first difference of each topic. A single story shows more, and its steps. */
function reportOf(kind: Kind, story: Story, differences: readonly Difference[]): string {
  const isSingle = options.minutes === undefined && options.stories === 1;
  const shown = [...Map.groupBy(differences, (one) => `${one.only} ${topicOf(one)}`).values()]
    .flatMap((same) => same.slice(0, isSingle ? 6 : 1))
    .sort((a, b) => a.atMs - b.atMs);
  const steps = story.steps
    .filter((step) => step.kind !== "measure" || step.lateMs !== undefined)
    .map(({ atMs, ...step }) => `${new Date(atMs).toISOString().slice(8, 19)} ${JSON.stringify(step)}`);
  return [
    `Seed ${story.seed} has ${differences.length} differences. To repeat it:`,
    `  npm run compare -- --kind ${kind} --seed ${story.seed}`,
    ...shown.map((one) => `Seed ${story.seed} differs: ${describeDifference(one)}`),
    ...steps,
    ...(story.imports ?? [])
      .filter(({ name }) => differences.some(({ device }) => device === name))
      .map(
        ({ name, text, options }) =>
          `${name} ${JSON.stringify(options)}\n${isSingle ? text : text.split(/\r?\n/)[0]}`,
      ),
    stringify(story.settings, { collectionStyle: "flow", lineWidth: 160 }),
  ].join("\n");
}

function positive(text: string): number {
  if (Number(text) > 0) return Number(text);
  throw new InvalidArgumentError("Give a number above 0.");
}
