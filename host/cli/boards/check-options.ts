/** What `tardi boards check` takes. */
import type { Command } from "commander";

export function addCheck(boards: Command, version: () => string): void {
  boards
    .command("check [port]")
    .description(
      "test a real board that runs the check app; if no port is given, show the required wiring and the connected boards",
    )
    .option("--quick", "run a short test of 15 seconds instead of the full 3 minutes")
    .option("--power-cycle", "also ask you to unplug the board, to test that its flash keeps data")
    .option("--json", "print the report as JSON")
    .action(async (port, options) => {
      const { checkCommand } = await import("./check-command.ts");
      process.exitCode = await checkCommand(port, { ...options, version: version() });
    });
}
