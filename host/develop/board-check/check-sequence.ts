/**
 * The checks one after the other. What keeps a board from answering at all (no frames, another app, restarts,
 * a hang) is told in the place of the check in which it showed, and ends the run: after it every other check
 * would only repeat it.
 */
import type { Hello } from "../../../protocols/messages.generated.ts";
import {
  type Check,
  type CheckContext,
  type CheckSession,
  type Finding,
  type Outcome,
  readClock,
} from "./check.ts";

const HELLO: Pick<Check, "id" | "title"> = { id: "hello", title: "the board identifies itself" };

export type CheckState = "passed" | "failed" | "not run";

export interface CheckResult extends Outcome {
  readonly id: string;
  readonly title: string;
  readonly state: CheckState;
}

export interface BoardReport {
  readonly hello?: Pick<Hello, "board" | "app" | "version">;
  /** The --board of a board with a radio. No emulator has figures for those. */
  readonly wifiBoard?: string;
  readonly results: readonly CheckResult[];
  readonly isPassed: boolean;
  readonly seconds: number;
}

export interface RunOptions {
  readonly isQuick: boolean;
  readonly withPowerCycle: boolean;
  readonly ask: (text: string) => void;
  readonly onStart: (title: string) => void;
  readonly onResult: (result: CheckResult) => void;
}

/** A kind of board, with its checks. `boots` is the number of boots that were known before a check. */
export interface CheckPlan<Session> {
  readonly session: Session;
  readonly checks: readonly Check<Session>[];
  /** Waits for the board, and returns what is wrong with it. */
  greet(): Promise<Finding | undefined>;
  countBoots(): number | Promise<number>;
  /** Explains a check that has thrown, or throws again. With `isOver`, no further check runs. */
  explainError(error: unknown, boots: number): Promise<Outcome & { readonly isOver?: boolean }>;
  explainRestart(boots: number): Finding;
}

export async function runInTurn<Session extends CheckSession & { readonly hello: BoardReport["hello"] }>(
  plan: CheckPlan<Session>,
  options: RunOptions,
): Promise<BoardReport> {
  const { session } = plan;
  const { clock } = session;
  const { isQuick } = options;
  const beganMs = clock.monotonicMs();
  const results: CheckResult[] = [];
  const add = (check: Pick<Check, "id" | "title">, state: CheckState, outcome: Outcome): void => {
    const result = { id: check.id, title: check.title, state, ...outcome };
    results.push(result);
    options.onResult(result);
  };
  const judge = async (check: Pick<Check, "id" | "title" | "restarts">, run: () => Promise<Outcome>) => {
    options.onStart(check.title);
    const boots = await plan.countBoots();
    const outcome = await run().catch((error: unknown) => plan.explainError(error, boots));
    const restarted = check.restarts !== true && (await plan.countBoots()) > Math.max(1, boots);
    const finding = restarted ? plan.explainRestart(boots) : outcome.finding;
    add(check, finding ? "failed" : "passed", { figures: outcome.figures, ...(finding ? { finding } : {}) });
    return !restarted && !("isOver" in outcome);
  };

  let context: CheckContext<Session> | undefined;
  let goesOn = await judge(HELLO, async () => {
    const finding = await plan.greet();
    if (finding !== undefined) return { figures: [], finding, isOver: true };
    context = { session, isQuick, ask: options.ask, began: await readClock(session) };
    return { figures: [] };
  });
  for (const check of plan.checks) {
    if (check.isAskedFor ? !options.withPowerCycle : check.isLong && isQuick) continue;
    const isMissing = results.some(({ id, state }) => id === check.needs && state !== "passed");
    if (!goesOn || context === undefined || isMissing) add(check, "not run", { figures: [] });
    else {
      const ready = context;
      goesOn = await judge(check, () => check.run(ready));
    }
  }
  return {
    ...(session.hello ? { hello: session.hello } : {}),
    results,
    isPassed: results.every(({ state }) => state === "passed"),
    seconds: (clock.monotonicMs() - beganMs) / 1000,
  };
}
