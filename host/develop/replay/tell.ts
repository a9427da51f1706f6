/** What `tardi crashes replay` does once it has a recording and its app. */
import { existsSync, writeFileSync } from "node:fs";
import { dirname, relative } from "node:path";
import type { ReleasedApp } from "../../../boards/toolchain/release/build.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { note, print, printJson } from "../../terminal/output.ts";
import { offerVariables } from "../app-variables.ts";
import { openDebugger } from "../debugger.ts";
import { momentsOf } from "./happenings.ts";
import { type Outcome, replayRecording } from "./outcome.ts";
import { planOf, testText, tryPlan } from "./starter-test.ts";
import { type Story, storyText } from "./story.ts";
import { variablesAtEnd } from "./variables.ts";

export interface TellOptions {
  /** The story has so many seconds. */
  readonly last: number;
  readonly json?: boolean;
  readonly inspect?: boolean;
  readonly inspectPort?: number;
  /** The file of the test to write. */
  readonly test?: string;
}

/** Throws REPLAY_DIFFERS after it has told what is exact. */
export async function tellReplay(file: Uint8Array, app: ReleasedApp, options: TellOptions): Promise<void> {
  const outcome = await (options.inspect
    ? debugged(file, app, options.inspectPort)
    : replayRecording(file, app));
  const moments = momentsOf(outcome.replay.callbacks, outcome.facts.declared);
  const story = { outcome, moments, variables: variablesAtEnd(outcome) };
  if (!options.json) print(storyText(story, options.last * 1000));
  const test = options.test === undefined ? undefined : await writeTest(options.test, story);
  if (options.json) {
    const { header, failure, doubt } = outcome;
    printJson({
      cause: header.cause,
      isExact: doubt === undefined,
      failure,
      moments,
      variables: story.variables,
      test,
    });
  } else if (test) print(`\n${test.text}`);
  if (outcome.doubt !== undefined) throw new TardigradeError("REPLAY_DIFFERS", outcome.doubt);
}

/** An earlier file may be somebody's work, so it is never replaced. */
export function writeNewFile(path: string, content: string | Uint8Array): void {
  try {
    writeFileSync(path, content, { flag: "wx", mode: typeof content === "string" ? 0o644 : 0o600 });
  } catch (cause) {
    const problem = existsSync(path) ? "It exists already, so name another file." : (cause as Error).message;
    throw new TardigradeError("ARGUMENT", `${path} was not written. ${problem}`, { cause });
  }
}

async function debugged(file: Uint8Array, app: ReleasedApp, port: number | undefined): Promise<Outcome> {
  using _ = await openDebugger(
    port,
    "The replay pauses before it begins, so that you can set breakpoints.\nThe watch expression variables() shows the variables at the top of each file.",
  );
  const inspector = await import("node:inspector");
  note("Waiting for the debugger …");
  inspector.waitForDebugger();
  return await replayRecording(file, app, {
    // A local with the name of the watch expression would hide that during the pause.
    beforeRun: (replay, facts) => {
      if (facts.variables) offerVariables(facts.variables, () => replay.app);
      // biome-ignore lint/suspicious/noDebugger: The app is loaded now, and the user sets breakpoints during this pause.
      debugger;
    },
  });
}

async function writeTest(
  path: string,
  { outcome, moments }: Story,
): Promise<{ reproduces: boolean; text: string }> {
  const { plan, crash } = await tryPlan(planOf(outcome, moments), outcome);
  // A test lies beside its app, or in a folder below it.
  const folder =
    [dirname(path), dirname(dirname(path)), "."].find((one) => existsSync(`${one}/app.json`)) ?? ".";
  writeNewFile(
    path,
    testText(plan, outcome, relative(dirname(path), `${folder}/app.ts`).replaceAll("\\", "/")),
  );
  const { failure } = outcome;
  if (failure === undefined) return { reproduces: false, text: `${path} gives the app the recorded inputs.` };
  const isHang = outcome.header.cause === "hang";
  const reproduces = crash?.includes(isHang ? "watchdog" : `${failure.place ?? failure.message},`) === true;
  const lacking = [
    ...(plan.usesBuses ? ["the answers of the buses"] : []),
    outcome.replay.callbacks[0]?.name === "start"
      ? "what the board had in its flash"
      : "what happened before the recording",
  ].join(" and ");
  const text = reproduces
    ? `${path} reproduces the crash, so it fails until the app is corrected.`
    : `${path} does not reproduce the crash yet. It lacks ${lacking}, and its timing differs by some milliseconds.${crash ? ` It has another crash: ${crash}` : ""}`;
  return { reproduces, text };
}
