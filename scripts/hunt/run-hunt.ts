/** Keeps a number of pieces running until the time is over, and reports how each one ended. */
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { judgeFailure, type KnownFailure } from "./known-failures.ts";
import { runPiece } from "./run-piece.ts";
import { commandToRepeat, type Invocation, type Kind, type Piece } from "./work.ts";

/**
 * A piece is "known" if it has failed only in known ways. It is "unfinished" if the hunt ended first, which says
 * nothing about the piece.
 */
export type Outcome = "passed" | "failed" | "known" | "too long" | "survived" | "unfinished";

export interface Result {
  readonly piece: Piece;
  readonly outcome: Outcome;
}

export interface Hunt {
  readonly pieces: Iterator<Piece, never>;
  readonly invocationOf: (piece: Piece) => Invocation;
  readonly known: readonly KnownFailure[];
  readonly jobs: number;
  readonly end: AbortSignal;
  readonly pieceMsMax: number;
  /** The output of a piece stays here if there is something to look at. */
  readonly logFolder: string;
  readonly print: (line: string) => void;
}

/** scripts/mutants.ts exits with this status if a mutant has survived. */
const SURVIVED = 2;
/** A known failure can name this as its message. */
const TOO_LONG = "The piece took too long.";
/** The log has the others. */
const NEW_LINES_MAX = 3;

export async function runHunt(hunt: Hunt): Promise<readonly Result[]> {
  const results: Result[] = [];
  const lane = async (): Promise<void> => {
    while (!hunt.end.aborted) {
      const piece = hunt.pieces.next().value;
      results.push({ piece, outcome: await runAndReport(piece, hunt) });
    }
  };
  await Promise.all(Array.from({ length: hunt.jobs }, lane));
  return results;
}

/** A surviving mutant may not change behaviour, so only a reader can tell whether a test is missing. */
export function isFailure(outcome: Outcome): boolean {
  return outcome === "failed" || outcome === "too long";
}

export function summaryOf(results: readonly Result[]): readonly string[] {
  const kinds = [...Map.groupBy(results, ({ piece }) => piece.kind)].map(([kind, all]) => {
    const counts = [...Map.groupBy(all, ({ outcome }) => outcome)].map(
      ([name, same]) => `${same.length} ${name}`,
    );
    return `${kind}: ${counts.join(", ")}`;
  });
  const findings = results.filter(({ outcome }) => outcome !== "passed" && outcome !== "unfinished");
  return [...kinds, ...findings.map(({ piece, outcome }) => `${outcome}: ${commandToRepeat(piece)}`)];
}

async function runAndReport(piece: Piece, hunt: Hunt): Promise<Outcome> {
  const name = `${piece.kind} ${piece.path}, seed ${piece.seed}`;
  const logPath = join(hunt.logFolder, `${basename(piece.path, ".test.ts")}-${piece.seed}.log`);
  const startedMs = performance.now();
  const limit = AbortSignal.timeout(hunt.pieceMsMax);
  hunt.print(`${"started".padEnd(11)}${name}`);
  const { outcome, notes } = await runAndJudge(piece, hunt, { logPath, limit });
  hunt.print(`${outcome.padEnd(11)}${name}, after ${Math.round((performance.now() - startedMs) / 1000)} s`);
  for (const note of notes) hunt.print(`  ${note}`);
  if (outcome === "passed" || outcome === "unfinished") rmSync(logPath);
  else hunt.print(`  The output is in ${logPath}. To repeat it: ${commandToRepeat(piece)}`);
  return outcome;
}

/** Runs one piece. The notes say what is known about its failure, and what is new. */
export async function runAndJudge(
  piece: Piece,
  hunt: Pick<Hunt, "invocationOf" | "known" | "end" | "logFolder">,
  { logPath, limit }: { readonly logPath?: string; readonly limit?: AbortSignal } = {},
): Promise<{ readonly outcome: Outcome; readonly notes: readonly string[] }> {
  mkdirSync(hunt.logFolder, { recursive: true });
  const errorsPath = join(hunt.logFolder, `errors-${randomUUID()}.json`);
  const { args, env } = hunt.invocationOf(piece);
  const status = await runPiece(
    { args, env: { ...env, TARDIGRADE_ERRORS: errorsPath } },
    { logPath, stop: limit ? AbortSignal.any([hunt.end, limit]) : hunt.end },
  );
  const outcome = outcomeOf(piece.kind, status, limit?.aborted ?? false);
  const hasErrors = outcome === "failed" && existsSync(errorsPath);
  const errors: readonly string[] = hasErrors ? JSON.parse(readFileSync(errorsPath, "utf8")) : [];
  rmSync(errorsPath, { force: true });
  if (!isFailure(outcome)) return { outcome, notes: [] };
  const { isKnown, causes, newLines } = judgeFailure(
    piece.path,
    outcome === "too long" ? [TOO_LONG] : errors,
    hunt.known,
  );
  return {
    outcome: isKnown ? "known" : outcome,
    notes: [
      ...causes.map((cause) => `Known: ${cause}`),
      ...newLines.slice(0, NEW_LINES_MAX).map((line) => `New: ${line}`),
    ],
  };
}

function outcomeOf(kind: Kind, status: number | "stopped", isLate: boolean): Outcome {
  if (status === "stopped") return isLate ? "too long" : "unfinished";
  if (status === 0) return "passed";
  return kind === "mutants" && status === SURVIVED ? "survived" : "failed";
}
