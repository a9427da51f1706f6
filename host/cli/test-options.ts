/** What `tardi test` takes. */
import { type Command, Option } from "commander";
import { duration } from "./arguments.ts";

export function addTest(program: Command): void {
  program
    .command("test [scenarios...]")
    .description("run scenario files, or each *.test.yaml below a folder; exit code 1 when one fails")
    .option("--app <file>", "for scenarios that name none; the app.ts beside each without")
    .addOption(new Option("--board <name>", "virtual, or an emulated Pico").choices(["virtual", "pico"]))
    .option("--timeout <time>", "virtual time that a wait-serial may take: 30s, 10m", duration, 30)
    .option("--junit <file>", "write the results as JUnit XML")
    .option("--json", "JSON on standard output")
    .action(async (paths, options) => {
      process.exitCode = await (await import("./test-command.ts")).testCommand(paths, options);
    });
}
