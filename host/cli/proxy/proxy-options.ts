/** What `tardi proxy` takes. */
import type { Command } from "commander";

export function addProxy(program: Command): void {
  program
    .command("proxy")
    .description(
      "run a reverse proxy for HTTP services; it has routing, roles, retries and canaries, and needs `proxy` in tardigrade.yaml",
    )
    .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--json", "print the result as JSON")
    .action(async (options) => (await import("../../server/process/proxy-process.ts")).proxyCommand(options));
}
