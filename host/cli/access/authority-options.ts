/** What `tardi authority` takes. */
import type { Command } from "commander";

export function addAuthority(program: Command): void {
  const commands = () => import("./authority-commands.ts");
  const authority = program
    .command("authority")
    .description("show and rotate the site's certificate authority");
  const add = (usage: string, description: string) =>
    authority
      .command(usage)
      .description(description)
      .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
      .option("--data <folder>", "data folder (default: the one in the configuration)")
      .option("--json", "print the result as JSON");
  add("list", "list the authorities that are in authority.pem").action(async (options) =>
    (await commands()).listAuthorities(options),
  );
  add("rotate", "add a new authority to authority.pem, without using it yet").action(async (options) =>
    (await commands()).rotateAuthority(options),
  );
  add("switch <id>", "make all nodes use this authority; clients must trust it by then").action(
    async (id, options) => (await commands()).switchAuthority(id, options),
  );
  add("retire", "remove the replaced authorities from all nodes, for good").action(async (options) =>
    (await commands()).retireAuthorities(options),
  );
  add("export <ids...>", "print the certificates of these authorities").action(async (ids, options) =>
    (await commands()).exportAuthorities(ids, options),
  );
}
