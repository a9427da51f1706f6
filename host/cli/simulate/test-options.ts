/** What `tardi test` takes. */
import { type Command, Option } from "commander";
import { duration } from "../arguments.ts";

export function addTest(program: Command): void {
  program
    .command("test [scenarios...]")
    .description(
      "test an app or a site's rules; runs scenario files, or every *.test.yaml in a folder, and exits with code 1 if one fails",
    )
    .option(
      "--app <file>",
      "app for scenarios that do not name one (default: the app.ts next to each scenario)",
    )
    .addOption(
      new Option("--board <name>", "board to test on: a virtual board or an emulated Pico").choices([
        "virtual",
        "pico",
        "pico2",
      ]),
    )
    .option("--revision <name>", "test only this hardware revision (default: each one in app.json)")
    .option("--optimized", "run optimized code on the virtual board, and count its stack; builds more slowly")
    .option(
      "--timeout <time>",
      "time limit for a wait-serial step, in simulated time, such as 30s or 10m",
      duration,
      30,
    )
    .option(
      "--soak <time>",
      "instead of scenarios, run the app for this much simulated time, from 10m to 365d, and fail if it leaks memory or stops",
    )
    .option(
      "--profile",
      "run on an emulated Pico, and write the cycles of each function to a .cpuprofile file next to each scenario",
    )
    .addOption(
      new Option("--watch", "keep the compiler loaded, and run the tests again after each save").conflicts([
        "soak",
        "json",
      ]),
    )
    .option(
      "--run <command>",
      'with --watch: also run this command for your own tests, such as "node --test" or "vitest run"',
    )
    .option("--junit <file>", "write the results as JUnit XML")
    .option("--json", "print the result as JSON")
    .action(async (paths, options) => {
      if (options.watch) return (await import("./test-watch-command.ts")).testWatchCommand(paths, options);
      process.exitCode = await (await import("./test-command.ts")).testCommand(paths, options);
    });
}
