/** The arguments of `tardi simulate`. */
import type { Command } from "commander";
import { duration, integer } from "../arguments.ts";

export function addSimulate(program: Command): void {
  program
    .command("simulate [file]")
    .description("run your own site in simulated time, and serve its dashboard")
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
