/** The core's growing delay, and the rule that the host computes none by hand. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { growingDelayMs } from "../../../../host/core/policy/growing-delay.ts";

const HOST = join(import.meta.dirname, "../../../../host");
/** The dashboard has no core, and the simulator models other people's systems. */
const UNCHECKED = /^(ui|world)\//;
const TIME = String.raw`[\w.#]*(?:Ms|_MS|\bms|[dD]elay|[pP]ause|[wW]ait|[tT]imeout)\b[\w.]*`;
const POWER = String.raw`(?:[\d.]+ \*\* [a-z(][^*]*|Math\.pow\([^*]*|\(1 << [^*]*)`;
/** A time is multiplied by a power, or it is replaced by a multiple of itself. */
const GROWING = [
  String.raw`${TIME} (?:\* ${POWER}|\*= |<<)`,
  String.raw`${POWER} \* ${TIME}`,
  String.raw`${TIME} = .*\d \* ${POWER}`,
  String.raw`(?<![\w.#])(${TIME}) = .*(?:\d \* (?:\w+\.)?\1\b|\b\1 \* \d)`,
].map((source) => new RegExp(source));
const isGrowing = (line: string): boolean => GROWING.some((pattern) => pattern.test(line));

test.each([
  { first: 5, most: 200 },
  { first: 4500, most: 3_600_000 },
  { first: 50, most: 0.5 },
  { first: 50, most: 2 ** 32 - 1 },
])("a delay doubles from $first ms, and stops at $most ms", (limits) => {
  for (const step of [...Array(70).keys(), 1e9])
    expect(growingDelayMs(limits, step)).toBe(Math.min(limits.first * 2 ** step, limits.most));
});

test.each([
  "Math.min(RETRY_MS.first * 4 ** this.#retries, RETRY_MS.most)",
  "sleep(2 ** attempt * baseMs)",
  "const waitMs = 100 * Math.pow(2, failures);",
  "this.#waitMs = Math.min(2 * this.#waitMs, WAIT_MS_MAX);",
  "const pauseMs = Math.min(told.pauseMs * 2, PAUSE_MS_MAX);",
  "delay *= 2;",
])("the rule recognises %s", (line) => {
  expect(isGrowing(line)).toBe(true);
});

test("the host doubles no delay by hand", () => {
  const found = globSync("**/*.ts", { cwd: HOST })
    .map((path) => path.replaceAll("\\", "/"))
    .filter((path) => !UNCHECKED.test(path))
    .flatMap((path) =>
      readFileSync(join(HOST, path), "utf8")
        .split("\n")
        .filter((line) => /^\s*[^\s/*].*(\*|<<)/.test(line) && isGrowing(line))
        .map((line) => `${path}: ${line.trim()}`),
    );
  expect(found.sort(), "Use growingDelayMs() or createBackoff() from host/core/policy.").toEqual([
    // This is the length of a range of the history, and no delay.
    "gateway/control/expressions/stored-samples.ts: if (piece.points.length < PIECE.fewPoints) pieceMs *= PIECE.growth;",
    // This is a limit on how long a computation runs, and nothing waits for it.
    "io/deadline.ts: for (let timeout = Math.ceil(cpuMs / 2); ; timeout *= 2) {",
  ]);
});
