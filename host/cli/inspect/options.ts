/** What `tardi inspect` takes. */

import type { Command } from "commander";
import { revisionOption } from "../release/options.ts";

export function addInspect(program: Command): void {
  program
    .command("inspect <app> [newer]")
    .description(
      "show the pins and resources that an app uses; for an app.ts, app.wasm or release, these include buses, messages, memory, stack, CPU cycles, and which inputs affect which outputs; given two apps, show the differences",
    )
    .addOption(revisionOption())
    .option("--calls", "also show the call graph of each callback")
    .option(
      "--svg <file>",
      "write a diagram of inputs, callbacks and outputs to this file (for two apps, of the newer one)",
    )
    .option("--json", "print the result as JSON")
    .action(async (app, newer, options) =>
      (await import("./inspect-command.ts")).inspectCommand({ app, newer }, options),
    );
}
