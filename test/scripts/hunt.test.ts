// @module-tag slow
/** What the hunt draws, and how it runs and stops its pieces. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { seededRandom } from "../../host/simulation/machine/random.ts";
import { judgeFailure, readKnownFailures } from "../../scripts/hunt/known-failures.ts";
import { isFailure, runHunt, summaryOf } from "../../scripts/hunt/run-hunt.ts";
import { drawPieces, invocationOf, KINDS, type Piece, workOf } from "../../scripts/hunt/work.ts";
import { testFiles } from "../../scripts/testing/test-files.ts";
import { scratchFolder } from "../support/command-line.ts";
import { until } from "../support/until.ts";

const folder = scratchFolder();
const files = testFiles("hunt");
const work = workOf(files);

test("a file that `--all` leaves out is work of the hunt, and no kind of work is empty", () => {
  const hunted = new Set(work.map(({ path }) => path));
  expect(files.filter(({ path, tags }) => tags.includes("hunt") && !hunted.has(path))).toEqual([]);
  expect(new Set(work.map(({ kind }) => kind))).toEqual(new Set(Object.keys(KINDS)));
  expect(work).toContainEqual({ kind: "seeds", path: "test/host/store/log-crash.test.ts" });
  // This file gets its seed through a module in test/support.
  expect(work).toContainEqual({ kind: "seeds", path: "test/fuzz/gateway.test.ts" });
  expect(work).toContainEqual({ kind: "mutants", path: "host/store" });
  expect(hunted).not.toContain("test/manual.test.ts");
});

test("every kind starts first, and no work comes twice before the rest of its kind", () => {
  const random = seededRandom(1);
  const pieces = drawPieces(work, (below) => random.below(below));
  const drawn = Array.from({ length: 3000 }, () => pieces.next().value);
  const kinds = Object.keys(KINDS);
  expect(new Set(drawn.slice(0, kinds.length).map(({ kind }) => kind))).toEqual(new Set(kinds));
  for (const [kind, all] of Map.groupBy(work, (one) => one.kind)) {
    const first = drawn.filter((piece) => piece.kind === kind).slice(0, all.length);
    expect(new Set(first.map(({ path }) => path)).size, kind).toBe(all.length);
  }
  expect(new Set(drawn.map(({ seed }) => seed)).size).toBe(drawn.length);
});

test("a test gets the seed of its piece, and the checking build runs the short form", () => {
  const envOf = (kind: Piece["kind"]) => invocationOf({ kind, path: "a.test.ts", seed: 7 }).env;
  expect(envOf("seeds")).toEqual({ TARDIGRADE_TIER: "hunt", TARDIGRADE_HUNT_SEED: "7" });
  expect(envOf("checked")).toEqual({ TARDIGRADE_CHECK_INFERENCE: "high", TARDIGRADE_HUNT_SEED: "7" });
});

/** Runs a hunt whose pieces are small programs, and which ends when the last of them is drawn. */
function huntOf(programs: [Piece["kind"], string][], options = {}) {
  const end = new AbortController();
  const logFolder = join(folder, expect.getState().currentTestName?.slice(0, 10) ?? "");
  let seed = 0;
  const results = runHunt({
    pieces: {
      next: () => ({ value: { kind: programs[seed]?.[0] ?? "seeds", path: "a.test.ts", seed: ++seed } }),
    },
    invocationOf: (piece) => ({ args: ["-e", programs[piece.seed - 1]?.[1] ?? ""], env: {} }),
    known: [],
    jobs: 1,
    end: end.signal,
    pieceMsMax: 600_000,
    logFolder,
    print: (line) => void (seed === programs.length && !line.startsWith("started") && end.abort()),
    ...options,
  });
  return { results, end, logFolder };
}

test("a failure keeps its output and prints the command that repeats it, and the hunt goes on", async () => {
  const removeOwnFolder = "fs.rmSync(os.tmpdir(), { recursive: true });";
  const { results, logFolder } = huntOf([
    ["seeds", `${removeOwnFolder} console.log('wrong sum'); process.exit(2)`],
    ["mutants", `${removeOwnFolder} process.exit(2)`],
    ["seeds", ""],
  ]);
  expect(summaryOf(await results)).toEqual([
    "seeds: 1 failed, 1 passed",
    "mutants: 1 survived",
    "failed: npm run hunt -- --kind seeds --seed 1 a.test.ts",
    "survived: npm run hunt -- --kind mutants --seed 2 a.test.ts",
  ]);
  expect(readdirSync(logFolder)).toEqual(["a-1.log", "a-2.log"]);
  expect(readFileSync(join(logFolder, "a-1.log"), "utf8")).toBe("wrong sum\n");
});

const KNOWN = readKnownFailures(
  "## `a.test.ts`\n\n| command | message | cause |\n|---|---|---|\n| `run 7` | `seed * is late (1 s).` | The clock steps. |",
);
const LATE = "seed 12 is late (1 s).";

test.each([
  ["a listed message on another seed", "a", [LATE, LATE], true],
  ["another error beside it", "a", [LATE, "seed 13 is lost"], false],
  ["another line in the same error", "a", [`${LATE}\nseed 12 is lost`], false],
  ["an error without a message beside it", "a", [LATE, ""], false],
  ["a longer line", "a", [`${LATE} It is also lost.`], false],
  ["the same message in another file", "b", [LATE], false],
  ["a crash without a message", "a", [], false],
])("a failure is known only if all of it is: %s", (_, name, errors, isKnown) => {
  expect(judgeFailure(`${name}.test.ts`, errors, KNOWN).isKnown).toBe(isKnown);
});

test("only a new failure fails the hunt", async () => {
  const failsWith = (...errors: string[]): [Piece["kind"], string] => [
    "seeds",
    `fs.rmSync(os.tmpdir(), { recursive: true });
    fs.writeFileSync(process.env.TARDIGRADE_ERRORS, '${JSON.stringify(errors)}'); process.exit(1)`,
  ];
  const results = await huntOf([failsWith(LATE), failsWith(LATE, "lost")], { known: KNOWN }).results;
  expect(results.map(({ outcome }) => isFailure(outcome))).toEqual([false, true]);
  expect(summaryOf(results)[0]).toBe("seeds: 1 known, 1 failed");
});

test("each known failure belongs to work of the hunt, and a row needs its message", () => {
  for (const { path } of readKnownFailures()) expect(work.map((one) => one.path)).toContain(path);
  expect(() => readKnownFailures("## `a.test.ts`\n| `run 7` | The clock steps. |")).toThrow(
    "needs a command, a message",
  );
});

const WAITS = "setTimeout(() => {}, 600_000)";

test("a piece that exceeds its time is a failure", async () => {
  const { results } = huntOf([["seeds", WAITS]], { pieceMsMax: 50 });
  expect(await results).toMatchObject([{ outcome: "too long" }]);
});

test.runIf(process.platform === "linux")(
  "the end stops a piece's servers, and removes its files",
  async () => {
    const note = join(folder, "server.json");
    const program = `const { pid } = child_process.spawn(process.execPath, ["-e", "${WAITS}"], { detached: true });
    fs.writeFileSync("${note}.new", JSON.stringify([pid, os.tmpdir()]));
    fs.renameSync("${note}.new", "${note}");`;
    const { results, end } = huntOf([["seeds", program]]);
    await until("the server has started", () => existsSync(note));
    end.abort();
    expect(await results).toMatchObject([{ outcome: "unfinished" }]);
    const [pid, temporary] = JSON.parse(readFileSync(note, "utf8"));
    expect(existsSync(temporary)).toBe(false);
    // A process that has ended has no program, even while nobody has collected its status.
    await until("the server has ended", () => !existsSync(`/proc/${pid}/exe`));
  },
);
