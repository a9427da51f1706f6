/** What `tardi gossip` takes. */
import type { Command } from "commander";

export function addGossip(program: Command): void {
  program
    .command("gossip [device...]")
    .description(
      "list live nodes across sites; it also shows which node last heard from a device, and needs `gossip` in tardigrade.yaml",
    )
    .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--json", "print the result as JSON")
    .action(async (devices, options) => {
      process.exitCode = await (await import("./gossip-command.ts")).gossipCommand(devices, options);
    });
}
