/** What `tardi fleet` takes. */

import type { Command } from "commander";
import { becomeSmall } from "../../server/process/restart-in-place.ts";
import { addAccountCommands } from "../access/account-options.ts";

export function addFleetServer(program: Command): void {
  const fleet = program.command("fleet").description("run a server that collects and operates many sites");
  const locate = (command: Command): Command =>
    command
      .option("--config <file>", "configuration file (default: ./fleet.yaml, if it exists)")
      .option("--json", "print the result as JSON");
  const command = (usage: string, description: string): Command =>
    locate(fleet.command(usage).description(description));
  const users = () => import("../../server/process/fleet-users.ts");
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
  command("password <site>", "give a site a new password; its history and its alerts stay")
    .option("--passwords <file>", "replace the site's log-in in this password file of mosquitto")
    .action(async (site, options) => (await sites()).passwordCommand(site, options));
  command("rename <site> <name>", "give a site a new name; its history and its alerts stay")
    .option("--passwords <file>", "add a log-in for the new name to this password file of mosquitto")
    .option("--merge", "the site has already reported under the new name, so join the two for good")
    .action(async (site, name, options) => (await sites()).renameCommand(site, name, options));
  command("retire <site>", "end a site's alerts and jobs, and store nothing more from it")
    .option("--passwords <file>", "remove the site's log-in from this password file of mosquitto")
    .action(async (site, options) => (await sites()).retireCommand(site, options));
  const user = addAccountCommands(fleet, {
    kind: "fleet server",
    locate,
    open: async (options, work) =>
      (await users()).withFleetAccounts(options, (accounts) => work({ fleet: accounts })),
  });
  locate(user.command("resume"))
    .description("let the users and tokens log in again after a restore of the database")
    .action(async (options) => (await users()).resumeCommand(options));
}
