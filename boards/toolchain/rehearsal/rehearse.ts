/**
 * Checks an app's top-level code and setup() by running them during the build. This finds the declarations
 * that the board refuses, and measures the app's memory: nothing allocates after setup() (../wasm/call-graph.ts),
 * so what is taken by then is all that the app will ever take.
 */

import { existsSync, readFileSync } from "node:fs";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import type { ErrorCode } from "../../../protocols/table.ts";
import { appMemoryBytes, LARGE_ADVICE, type LayoutName } from "../../definitions/layouts.ts";
import { HungApp } from "../../simulators/virtual/running-app.ts";
import { failureOf, outOfRangeOf } from "../../simulators/virtual/traps.ts";
import type { SourceFrame } from "../wasm/source-map.ts";
import { ramWarningsOf } from "./chip-limits.ts";
import { FIRST_START, LATER_STARTS } from "./inputs.ts";
import { formerProblemsOf, type Needs } from "./needs.ts";
import type { Sampling } from "./outbox-room.ts";
import { type Run, runSetup, type Stage } from "./run.ts";
import type { StoredNumber } from "./wear.ts";

export interface RehearsalOptions extends Pick<Stage, "form" | "board"> {
  readonly system: Uint8Array<ArrayBuffer>;
  /** The address at which the static data ends. */
  readonly dataEnd: number;
  /** The app's path, for a message without a line. */
  readonly shown: string;
  readonly layout?: LayoutName | undefined;
}

export interface Rehearsed {
  readonly arenaBytes: number;
  readonly stored: readonly StoredNumber[];
  readonly sampling: Sampling;
  readonly needs: Needs;
  readonly hasSwitch: boolean;
  /** Declarations that the board refuses, each with its line. */
  readonly refusals: readonly string[];
  /** One of them has run into a limit that large tables raise. */
  readonly isTableFull?: boolean;
  /** What a build for a Pico 2 would refuse. A release is built once for all boards. */
  readonly pico2Refusals: readonly string[];
  readonly warnings: readonly string[];
  /** Set if the memory that setup() takes depends on what it reads. */
  readonly allocationWarning: string | undefined;
}

/** A native board keeps the app's globals in the same RAM. */
const GLOBALS_BYTES = 1024;
/** Marks a declaration whose status the app checks itself. */
const EXPECTED = "tardi-expect-refusal";
const SPARE_BYTES_MIN = 1024;
const ALIGN = 8;

const count = (value: number): string => value.toLocaleString("en");

/** Throws BUILD_FAILED if setup() traps or hangs, and BUILD_SIZE if it needs too much memory. */
export async function rehearse(options: RehearsalOptions): Promise<Rehearsed> {
  const { form, board, dataEnd, shown, layout } = options;
  const app = await WebAssembly.compile(form.wasm);
  if (!WebAssembly.Module.exports(app).some(({ name, kind }) => name === "setup" && kind === "function"))
    throw failed(
      "BUILD_FAILED",
      `${shown}: setup is not a function. Write \`export function setup(): void { … }\``,
    );
  const stage = { form, app, board, system: await WebAssembly.compile(options.system) };
  const where = (frame: SourceFrame | undefined) =>
    frame?.place ? `${frame.place.file}:${frame.place.line}` : shown;
  const first = runSetup(stage, FIRST_START);
  const full = first.problems.find(({ isTableFull, frame }) => isTableFull && !isExpected(frame?.place));
  // A declaration without room may be what has made setup() fail.
  if (first.failure !== undefined && full !== undefined)
    checkRefusals({ refusals: [`${where(full.frame)}: ${full.text}`], isTableFull: true });
  if (first.failure !== undefined) throw setupFailure(first, where(first.failure.frame), layout);
  const later = first.hasReadInput ? LATER_STARTS.map((inputs) => runSetup(stage, inputs)) : [];
  const finished = later.filter(({ failure }) => failure === undefined);
  // A declaration that is refused for some inputs only may be right for those that the device will read.
  const problems = first.problems.filter(
    ({ frame }) =>
      !isExpected(frame?.place) &&
      finished.every((run) => run.problems.some((other) => where(other.frame) === where(frame))),
  );
  const texts = (some: typeof problems) => [
    ...new Set(some.map((one) => `${where(one.frame)}: ${one.text}`)),
  ];
  const here = problems.filter(({ isOfPico2 }) => !isOfPico2 || board.name.startsWith("pico2"));
  const told = (isWarning: boolean) => texts(here.filter((one) => !!one.isWarning === isWarning));
  const most = Math.max(first.heapEnd, ...later.map(({ heapEnd }) => heapEnd));
  const other = later.findIndex((run) => isDifferent(run, first));
  const spareBytes = other < 0 ? 0 : Math.max(SPARE_BYTES_MIN, most - first.heapEnd);
  const end = Math.max(
    dataEnd,
    first.heapEnd,
    Math.min(most + spareBytes, appMemoryBytes(layout) - GLOBALS_BYTES),
  );
  const arenaBytes = Math.ceil(end / ALIGN) * ALIGN;
  return {
    arenaBytes,
    stored: first.stored,
    sampling: first.sampling,
    needs: first.needs,
    hasSwitch: [first, ...later].some(({ hasSwitch }) => hasSwitch),
    refusals: [...told(false), ...formerProblemsOf(first.needs).map((problem) => `${shown}: ${problem}`)],
    pico2Refusals: texts(problems.filter(({ isOfPico2 }) => isOfPico2)),
    isTableFull: problems.some(({ isTableFull }) => isTableFull),
    warnings: [...told(true), ...ramWarningsOf(shown, arenaBytes, board)],
    allocationWarning:
      other < 0
        ? undefined
        : `${where(firstDifference(stage, [first, later[other] as Run], other))}: the memory that setup() allocates here depends on what it reads. The build leaves ${count(arenaBytes - first.heapEnd)} spare bytes, and a start that needs more stops the app. Allocate the largest size every time, and write numbers with line("text ").number(value).`,
  };
}

/** Throws BUILD_DECLARATION. */
export function checkRefusals({ refusals, isTableFull }: Pick<Rehearsed, "refusals" | "isTableFull">): void {
  if (refusals.length === 0) return;
  const advice = `If the app checks the status of a declaration itself, write // ${EXPECTED} on its line.`;
  const context = { component: "toolchain", ...(isTableFull && { isTableFull }) };
  throw new TardigradeError("BUILD_DECLARATION", [...refusals, advice].join("\n"), { context });
}

export function hasFullTable(error: unknown): boolean {
  return isTardigradeError(error) && error.context.isTableFull === true;
}

/** Looks for the mark on the declaration's line, and in a comment directly above it. */
export function isExpected(place: { readonly file: string; readonly line: number } | undefined): boolean {
  if (place === undefined || !existsSync(place.file)) return false;
  const lines = readFileSync(place.file, "utf8").split("\n");
  const [above = "", own = ""] = [lines[place.line - 2], lines[place.line - 1]];
  return own.includes(EXPECTED) || (above.trimStart().startsWith("//") && above.includes(EXPECTED));
}

/** A run that trapped has allocated only a part of what it would have. */
function isDifferent(run: Run, first: Run): boolean {
  return run.failure === undefined ? run.heapEnd !== first.heapEnd : run.heapEnd > first.heapEnd;
}

/** Repeats the run that allocates more, to find the line of the first allocation that differs. */
function firstDifference(stage: Stage, [first, later]: readonly [Run, Run], index: number) {
  const [more, less] = later.heapEnd > first.heapEnd ? [later, first] : [first, later];
  const allocation = more.heapEnds.findIndex((end, at) => end !== less.heapEnds[at]);
  return runSetup(stage, (more === later && LATER_STARTS[index]) || FIRST_START, allocation).traced;
}

function setupFailure(
  { failure, heapEnds }: Run,
  place: string,
  layout: LayoutName | undefined,
): TardigradeError {
  const { error } = failure as NonNullable<Run["failure"]>;
  const stopped = failureOf(error);
  if (stopped?.message.startsWith("out of memory"))
    return failed(
      "BUILD_SIZE",
      `${stopped.place}: top level or setup() runs ${stopped.message}. Use smaller arrays or typed arrays such as Uint8Array, or raise heapBytes in app.json.`,
    );
  if (stopped !== undefined)
    return failed("BUILD_FAILED", `${stopped.place}: top level or setup() stops: ${stopped.message}`, error);
  const needed = heapEnds.at(-1) ?? 0;
  if (needed > appMemoryBytes(layout))
    return failed(
      "BUILD_SIZE",
      `${place}: with this allocation the app needs ${count(needed)} bytes of memory, and may have ${count(appMemoryBytes(layout))}. Use smaller arrays, or smaller elements such as u8 or f32.${layout === "large" ? "" : ` ${LARGE_ADVICE}`}`,
    );
  const problem =
    error instanceof HungApp
      ? "does not end within the four seconds that a device gives it, and would start again and again.\n  An app must not wait in a loop, because now() does not advance until it returns. Return from setup(), and continue in a callback of after(ms, callback) or every(periodMs, callback)."
      : `traps: ${error.message}.\n  ${trapAdvice(error)}`;
  return failed("BUILD_FAILED", `${place}: top level or setup() ${problem}`, error);
}

function trapAdvice(error: Error): string {
  const range = outOfRangeOf(error);
  if (range !== undefined) return `The code uses index ${range.index} of an array of length ${range.length}.`;
  if (error instanceof RangeError) return "A function calls itself without end.";
  if (/unreachable/.test(error.message)) return "The code reaches a `throw`, or uses a null.";
  if (/zero/.test(error.message)) return "A whole number is divided by 0.";
  if (/unrepresentable/.test(error.message))
    return "A number does not fit the integer type that it is converted to.";
  return "The code accesses memory that is not its own, through an index outside a StaticArray or through null.";
}

function failed(code: ErrorCode, message: string, cause?: Error): TardigradeError {
  return new TardigradeError(code, message, { cause, context: { component: "toolchain" } });
}
