/** Chooses the mutants of a request, tries each, and prints what became of it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { repositoryFiles } from "../../test/support/repository-files.ts";
import { buildWasm } from "../build-wasm.ts";
import { ROOT } from "../run-steps.ts";
import { partOf, type TestFile, testFiles } from "../testing/test-files.ts";
import { filesNamed, withoutMissing } from "../testing/test-plan.ts";
import { lackOf } from "../testing/test-programs.ts";
import { dependentsOf, importersIn, type Texts } from "./imports.ts";
import { type Mutant, mutantsOf } from "./operators.ts";
import { contains, isSource, type Place, placesChanged, placesNamed } from "./places.ts";
import { RelatedTests } from "./related.ts";
import type { Request } from "./request.ts";
import { Sandbox } from "./sandbox.ts";
import { Trials, type Verdict } from "./trial.ts";

const SHOWN_CHARACTERS_MAX = 70;

/** Returns the number of mutants that survived. */
export async function runCampaign(request: Request): Promise<number> {
  const paths = repositoryFiles();
  const code = paths.filter((path) => /\.tsx?$/.test(path));
  const texts: Texts = new Map(code.map((path) => [path, readFileSync(join(ROOT, path), "utf8")]));
  const waiting = mutantsIn(placesOf(request, code.filter(isSource)), texts);
  const count = Math.min(request.count ?? waiting.length, waiting.length);
  if (count === 0) {
    console.log("These lines have nothing to mutate.");
    return 0;
  }
  if (request.count !== undefined) {
    console.log(`Drawing ${count} of ${waiting.length} mutants with --seed ${request.seed}.`);
    shuffle(waiting, request.seed);
  }
  const tests = testsOf(request);
  const importers = importersIn(texts);
  const related = new RelatedTests(texts, importers, tests);
  if (request.onlyLists) {
    for (const mutant of waiting.slice(0, count))
      console.log(
        [
          describe(mutant),
          ...related
            .of(mutant)
            .slice(0, 3)
            .map(({ path }) => path),
        ].join("\n    "),
      );
    return 0;
  }

  await buildWasm();
  const names = [...new Set(paths.map((path) => path.replace(/\/.*/, ""))), ".gitignore"];
  const trials = new Trials(request.seconds);
  const verdicts = new Map<Mutant, Verdict>();
  let begun = 0;
  const work = async (sandbox: Sandbox): Promise<void> => {
    while (begun < count) {
      const mutant = waiting.shift();
      if (mutant === undefined) return;
      begun += 1;
      const runTest = await sandbox.prepare(
        mutant,
        texts.get(mutant.file) ?? "",
        dependentsOf(mutant.file, importers),
      );
      if (runTest === undefined) {
        begun -= 1;
        console.log(`skipped   ${describe(mutant)}\n    It does not compile.`);
        continue;
      }
      const verdict = await trials.judge(mutant, related.of(mutant), runTest);
      verdicts.set(mutant, verdict);
      const { caughtBy } = verdict;
      if (caughtBy === undefined) console.log(`SURVIVED  ${describe(mutant)}`);
      else console.log(`caught    ${describe(mutant)}\n    ${caughtBy.test}: ${caughtBy.reason}`);
    }
  };
  const sandboxes = Array.from({ length: Math.min(request.jobs, count) }, () => new Sandbox(names, tests));
  await Promise.all(sandboxes.map((sandbox) => work(sandbox).finally(() => sandbox.close())));
  return report(verdicts, trials.unusable, texts, request);
}

function placesOf({ places, since, count }: Request, sources: readonly string[]): readonly Place[] {
  if (places.length > 0) return places.flatMap((place) => placesNamed(place, ROOT, sources));
  if (count !== undefined && since === undefined) return placesNamed(".", ROOT, sources);
  const changed = placesChanged(since ?? "HEAD", ROOT);
  if (changed.length > 0) return changed;
  throw new Error(
    `No source has changed since ${since ?? "the last commit"}. Name a file, or use --since or --count.`,
  );
}

function mutantsIn(places: readonly Place[], texts: Texts): Mutant[] {
  return [...Map.groupBy(places, ({ file }) => file)].flatMap(([file, own]) =>
    mutantsOf(file, texts.get(file) ?? "").filter((mutant) => own.some((place) => contains(place, mutant))),
  );
}

function shuffle(mutants: Mutant[], seed: number): void {
  const random = seededRandom(seed);
  const keys = new Map(mutants.map((mutant) => [mutant, random.u32()]));
  mutants.sort((a, b) => (keys.get(a) ?? 0) - (keys.get(b) ?? 0));
}

/** The repository's own tests read the sources as text, so they could fail for a mutant without running it. */
function testsOf(request: Request): readonly TestFile[] {
  const all = testFiles("all");
  const chosen =
    request.tests.length > 0
      ? filesNamed(request.tests, all)
      : all.filter(({ path }) => partOf(path) !== "repository");
  const { runnable } = withoutMissing(chosen, lackOf);
  const missing = chosen.length - runnable.length;
  if (missing > 0) console.log(`${missing} test files are left out, because programs are missing.`);
  return runnable;
}

function report(
  verdicts: ReadonlyMap<Mutant, Verdict>,
  unusable: ReadonlyMap<string, string>,
  texts: Texts,
  { repeated }: Request,
): number {
  const survivors = [...verdicts].filter(([, { caughtBy }]) => caughtBy === undefined);
  for (const [mutant, { passed }] of survivors) {
    console.log(`\nSurvivor: ${describe(mutant)}`);
    console.log(`  line:   ${texts.get(mutant.file)?.split("\n")[mutant.line - 1]?.trim()}`);
    console.log(`  passed: ${passed.join("\n          ") || "No usable test reaches this file."}`);
    console.log(`  repeat: npm run mutants -- ${[placeOf(mutant), ...repeated].join(" ")}`);
  }
  for (const [test, reason] of unusable) console.log(`\n${test} was not counted. ${reason}`);
  const hasResult = [...verdicts.values()].some(({ caughtBy, passed }) => caughtBy || passed.length > 0);
  if (!hasResult && unusable.size > 0) throw new Error("No related test passes without a mutant.");
  console.log(`\n${verdicts.size - survivors.length} of ${verdicts.size} mutants were caught.`);
  return survivors.length;
}

function describe(mutant: Mutant): string {
  const shown = (code: string): string => {
    const line = code.trim().replaceAll(/\s+/g, " ");
    return line.length > SHOWN_CHARACTERS_MAX ? `${line.slice(0, SHOWN_CHARACTERS_MAX)}…` : line;
  };
  return `${placeOf(mutant)}  ${shown(mutant.from)}  →  ${mutant.to === ";" ? "(removed)" : shown(mutant.to)}`;
}

function placeOf({ file, line, column }: Mutant): string {
  return `${file}:${line}:${column}`;
}
