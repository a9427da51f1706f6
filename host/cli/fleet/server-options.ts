/** What `tardi fleet` takes. */
import type { Command } from "commander";
import { becomeSmall } from "../../server/process/restart-in-place.ts";

export function addFleetServer(program: Command): void {
  const fleet = program.command("fleet").description("collect and operate many sites");
  const command = (usage: string, description: string): Command =>
    fleet
      .command(usage)
      .description(description)
      .option("--config <file>", "configuration file (default: ./fleet.yaml, if it exists)")
      .option("--json", "print the result as JSON");
  const sites = () => import("../../server/process/fleet-sites.ts");
  command(
    "run",
    "run a fleet server; without a configuration it uses an embedded database and broker",
  ).action(async (options) => {
    becomeSmall();
    await (await import("../../server/process/fleet-process.ts")).fleetCommand(options);
  });
  command("migrate", "bring the database to this version, as a start does")
    .option("--dry-run", "only name the views and publications that would be affected")
    .action(async (options) =>
      (await import("../../server/process/fleet-migrate.ts")).migrateCommand(options),
    );
  command("sites", "list the sites, the worst first").action(async (options) =>
    (await sites()).sitesCommand(options),
  );
  command("add <site>", "add a site, and print its settings with a new password")
    .option("--passwords <file>", "add the site's log-in to this password file of mosquitto")
    .action(async (site, options) => (await sites()).addCommand(site, options));
  command("retire <site>", "end a site's alerts and jobs, and store nothing more from it")
    .option("--passwords <file>", "remove the site's log-in from this password file of mosquitto")
    .action(async (site, options) => (await sites()).retireCommand(site, options));
}
