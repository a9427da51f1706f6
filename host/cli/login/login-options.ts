/** The options of `tardi login` and `tardi logout`. */
import type { Command } from "commander";

export function addLogin(program: Command): void {
  const commands = () => import("./login-commands.ts");
  program
    .command("login [url]")
    .description("remember a gateway and a log-in for later commands; without a URL, show the remembered one")
    .option("--site <name>", "site name", "home")
    .option("--username <name>", "user name; the command asks for the password, which may be a token")
    .option("--ca <file>", "certificate of the site's authority")
    .action(async (url, options) => (await commands()).loginCommand(url, options));
  program
    .command("logout")
    .description("forget the log-in of `tardi login`")
    .action(async () => (await commands()).logoutCommand());
  (program.commands.find((command) => command.name() === "token") as Command)
    .command("local")
    .description("create or replace the admin token with which commands in the gateway's folder log in")
    .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
    .action(async (options) => (await commands()).localLoginCommand(options));
}
