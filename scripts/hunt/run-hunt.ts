/** Keeps a number of pieces running until the time is over, and reports how each one ended. */
import { mkdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { runPiece } from "./run-piece.ts";
import { commandToRepeat, type Invocation, type Kind, type Piece } from "./work.ts";

/** A piece is "unfinished" if the hunt ended first, which says nothing about the piece. */
export type Outcome = "passed" | "failed" | "too long" | "survived" | "unfinished";

export interface Result {
  readonly piece: Piece;
  readonly outcome: Outcome;
}

export interface Hunt {
  readonly pieces: Iterator<Piece, never>;
  readonly invocationOf: (piece: Piece) => Invocation;
  readonly jobs: number;
  readonly end: AbortSignal;
  readonly pieceMsMax: number;
  /** The output of a piece stays here if there is something to look at. */
  readonly logFolder: string;
  readonly print: (line: string) => void;
}

/** scripts/mutants.ts exits with this status if a mutant has survived. */
const SURVIVED = 2;

export async function runHunt(hunt: Hunt): Promise<readonly Result[]> {
  mkdirSync(hunt.logFolder, { recursive: true });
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
  const findings = results.filter(({ outcome }) => isFailure(outcome) || outcome === "survived");
  return [...kinds, ...findings.map(({ piece, outcome }) => `${outcome}: ${commandToRepeat(piece)}`)];
}

async function runAndReport(piece: Piece, hunt: Hunt): Promise<Outcome> {
  const name = `${piece.kind} ${piece.path}, seed ${piece.seed}`;
  const logPath = join(hunt.logFolder, `${basename(piece.path, ".test.ts")}-${piece.seed}.log`);
  const startedMs = performance.now();
  const limit = AbortSignal.timeout(hunt.pieceMsMax);
  hunt.print(`${"started".padEnd(11)}${name}`);
  const status = await runPiece(hunt.invocationOf(piece), {
    logPath,
    stop: AbortSignal.any([hunt.end, limit]),
  });
  const outcome = outcomeOf(piece.kind, status, limit.aborted);
  hunt.print(`${outcome.padEnd(11)}${name}, after ${Math.round((performance.now() - startedMs) / 1000)} s`);
  if (outcome === "passed" || outcome === "unfinished") rmSync(logPath);
  else hunt.print(`  The output is in ${logPath}. To repeat it: ${commandToRepeat(piece)}`);
  return outcome;
}

function outcomeOf(kind: Kind, status: number | "stopped", isLate: boolean): Outcome {
  if (status === "stopped") return isLate ? "too long" : "unfinished";
  if (status === 0) return "passed";
  return kind === "mutants" && status === SURVIVED ? "survived" : "failed";
}
