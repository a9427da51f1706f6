/** What `tardi fleet` takes. */
import type { Command } from "commander";
import { becomeSmall } from "../../server/process/restart-in-place.ts";

export function addFleetServer(program: Command): void {
  program
    .command("fleet")
    .description("collect and operate many sites")
    .command("run")
    .description("run a fleet server; without a configuration it uses an embedded database and broker")
    .option("--config <file>", "configuration file (default: ./fleet.yaml, if it exists)")
    .option("--json", "print the result as JSON")
    .action(async (options) => {
      becomeSmall();
      await (await import("../../server/process/fleet-process.ts")).fleetCommand(options);
    });
}
