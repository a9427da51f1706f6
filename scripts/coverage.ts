/**
 * `npm run coverage`, before a release: at least 80 % of the lines of each room, in both languages. Counters
 * slow the tests several times, so `npm test` runs without them.
 *
 * The command line runs as processes of its own in its tests; Node writes down what each of them ran
 * (NODE_V8_COVERAGE), and a line counts as soon as one has run it. Node only blanks out the types, so that
 * positions are those of the source.
 */
import { globSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { installDebianPackages } from "./debian.ts";
import { ROOT, runStep } from "./run-steps.ts";

const PROCESSES = join(ROOT, "build/coverage-processes");
const ROOM = "host/{cli,client,config,demo,develop,server,terminal}";
const SHARE_MIN = 0.8;

interface Range {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly count: number;
}

interface ProcessCoverage {
  readonly result: readonly {
    readonly url: string;
    readonly functions: readonly { readonly ranges: readonly Range[] }[];
  }[];
}

/** Whether each line ran; undefined where there is nothing to run. */
function linesOf(source: string, ranges: readonly Range[]): (boolean | undefined)[] {
  const ran = new Uint8Array(source.length).fill(1);
  // Outer ranges come first, inner ones say it more exactly.
  for (const { startOffset, endOffset, count } of ranges) ran.fill(count > 0 ? 1 : 0, startOffset, endOffset);
  let at = 0;
  return source.split("\n").map((line) => {
    const from = at + line.length - line.trimStart().length;
    at += line.length + 1;
    return /^\s*($|\/\/|\/?\*|[)}\]]+[;,]?$|import |export type |export interface )/.test(line)
      ? undefined
      : ran[from] === 1;
  });
}

/** Whether the room of processes is covered well enough; says so for each file. */
function commandLine(): boolean {
  const files = new Map<string, (boolean | undefined)[]>();
  for (const path of globSync(`${ROOM}/**/*.ts`, { cwd: ROOT })) {
    const lines = linesOf(readFileSync(join(ROOT, path), "utf8"), []);
    // What no process has loaded counts too.
    files.set(
      path,
      lines.map((line) => line && false),
    );
  }
  for (const name of globSync("*.json", { cwd: PROCESSES })) {
    const { result } = JSON.parse(readFileSync(join(PROCESSES, name), "utf8")) as ProcessCoverage;
    for (const { url, functions } of result) {
      const path = [...files.keys()].find((one) => url === pathToFileURL(join(ROOT, one)).href);
      if (path === undefined) continue;
      const source = readFileSync(join(ROOT, path), "utf8");
      const lines = linesOf(
        source,
        functions.flatMap(({ ranges }) => ranges),
      );
      const before = files.get(path) ?? [];
      files.set(
        path,
        lines.map((line, at) => (line === undefined ? undefined : line || before[at] === true)),
      );
    }
  }
  let [hit, total] = [0, 0];
  for (const [path, lines] of files) {
    const known = lines.filter((line) => line !== undefined);
    const own = known.filter(Boolean).length;
    hit += own;
    total += known.length;
    const share = known.length === 0 ? 0 : own / known.length;
    console.log(`${(share * 100).toFixed(1).padStart(6)} %  ${path}`);
  }
  console.log(`${((hit / total) * 100).toFixed(1).padStart(6)} %  ${ROOM} (of what its processes ran)`);
  return hit / total >= SHARE_MIN;
}

if (!installDebianPackages()) process.exit(1);
rmSync(PROCESSES, { recursive: true, force: true });
const tests = runStep({
  name: "tests, with counters",
  args: ["node_modules/vitest/vitest.mjs", "run", "--coverage"],
  env: { TARDIGRADE_PROCESS_COVERAGE: PROCESSES },
});
const isCovered = commandLine();
if (!isCovered) console.error(`coverage: ${ROOM} is below ${SHARE_MIN * 100} %`);
const assembly = runStep({ name: "coverage of AssemblyScript", args: ["scripts/coverage-assembly.ts"] });
if (!tests || !isCovered || !assembly) process.exitCode = 1;
