/** `tardi test --watch`: runs the scenarios, and the user's own tests, after each save. */
import { relative } from "node:path";
import { TestWatch } from "../../develop/watch/test-watch.ts";
import { systemClock } from "../../io/clock.ts";
import { Ending } from "../../terminal/ending.ts";
import { dim, green, note, print, printError, red, yellow } from "../../terminal/output.ts";
import { eachTypedLine } from "../develop/typed-lines.ts";
import { checkTestOptions, show, summarize, type TestOptions } from "./test-results.ts";

export async function testWatchCommand(paths: readonly string[], options: TestOptions): Promise<void> {
  checkTestOptions(options);
  const onWarning = (text: string): void => note(`${yellow("warning")} ${text}`);
  const watch = new TestWatch({ paths, options, onResult: show, onWarning });
  const ending = new Ending();
  // The user's command is in a group of its own, so a terminal that closes does not end it.
  process.once("SIGHUP", ending.end);
  const closed = ending.over.then(() => watch.close());
  let entered = Promise.withResolvers<void>();
  void eachTypedLine(ending, () => entered.resolve());
  try {
    await watch.open();
    for (let isWhole = false; !ending.isOver;) {
      entered = Promise.withResolvers();
      const beganMs = systemClock().monotonicMs();
      watch.beginRun({ isWhole });
      const hasPassed = await runAll(watch, options).catch((error: unknown) => {
        if (!ending.isOver) printError(error, false);
        return false;
      });
      if (ending.isOver) break;
      const seconds = ((systemClock().monotonicMs() - beganMs) / 1000).toFixed(1);
      await watch.endRun();
      const again = watch.hasIncrementalBuild
        ? "test a whole build instead of this incremental one"
        : "run again";
      print(
        `${hasPassed ? green("Passed") : red("Failed")} after ${seconds} s. ${dim(`Save a file, press Enter to ${again}, or press Ctrl-C to stop.`)}`,
      );
      const path = await watch.changed(Promise.race([entered.promise, ending.over]));
      isWhole = path === undefined;
      if (!ending.isOver) print(path === undefined ? "" : `\n${relative(".", path)} has changed.`);
    }
  } finally {
    ending.end();
    await closed;
  }
}

async function runAll(watch: TestWatch, options: TestOptions): Promise<boolean> {
  const { run } = options;
  const results = await watch.runScenarios();
  const havePassed = (results.length === 0 && run !== undefined) || summarize(results, options) === 0;
  if (run === undefined) return havePassed;
  return (await watch.runCommand(run)) === 0 && havePassed;
}
