/** The arguments of `tardi simulate` and `tardi what-if`. */
import type { Command } from "commander";
import { commaList, duration, integer } from "../arguments.ts";

export function addSimulate(program: Command): void {
  program
    .command("simulate [file]")
    .description("run your whole site, with its rules, in simulated time; its dashboard is served meanwhile")
    .option("--speed <n>", "simulated seconds in each real second", integer(1, 1_000_000), 60)
    .option("--skip <time>", "let this much time pass at full speed first, such as 2d", duration)
    .option("--for <time>", "stop after this much simulated time, such as 12h", duration)
    .option("--faults <time>", "inject random faults, this far apart on average, such as 6h", duration)
    .option("--seed <n>", "random seed; the same seed repeats the same run", integer(0, 0xffff_ffff))
    .option("--at <time>", "the time at the start (default: 2026-01-01T00:00Z)")
    .option("--port <n>", "port of the first site's dashboard; 0 takes a free one", integer(0, 65_000), 8080)
    .action(async (file, options) =>
      (await import("../../develop/simulate.ts")).simulateCommand(file, options),
    );
}

export function addWhatIf(program: Command): void {
  program
    .command("what-if [failures...]")
    .description(
      "simulate each single failure, and show who is told; it shows which rules of your site go blind, what the outputs do, and how soon people learn of it",
    )
    .option("--config <file>", "configuration file (default: ./tardigrade.yaml)")
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--simulation <file>", "the program that builds your simulation (default: simulation.mts)")
    .option("--no-simulation", "use only stand-ins, which need no build of the apps")
    .option(
      "--within <time>",
      "how soon somebody must be told, such as 15m (default: 1h, or longer for a device that reports seldom)",
      duration,
    )
    .option("--except <failures>", "leave these out, separated by commas", commaList)
    .option("--each", "also try the devices that are just like one that was tried")
    .option("--json", "print the report as JSON")
    .action(async (failures, options) => {
      process.exitCode = await (await import("./what-if-command.ts")).whatIfCommand(failures, options);
    });
}
