/** The commands `user` and `token`, which a gateway and a fleet server share. */
import type { Command } from "commander";
import { integer } from "../arguments.ts";
import type { AccountPlace } from "./access-commands.ts";

export interface AccountHome {
  readonly kind: "gateway" | "fleet server";
  /** Adds the options that say where the accounts are. */
  locate(command: Command): Command;
  open(options: object, work: (place: AccountPlace) => unknown): Promise<unknown>;
}

type Commands = typeof import("./access-commands.ts");

/** Returns the command `user`. */
export function addAccountCommands(parent: Command, home: AccountHome): Command {
  const { kind, locate } = home;
  const user = parent.command("user").description(`manage the users who can log in to a ${kind}`);
  const add = locate(user.command("add <name>"))
    .description("add a user; a password is generated unless you give --password-stdin")
    .requiredOption(
      "--role <role>",
      "a viewer can read, an operator can also send commands, and an admin can also read the audit log",
    )
    .option("--password-stdin", "read the password from the first line of standard input")
    .action((name, options) => run(home, options, ({ userAdd }, all) => userAdd(name, all)));
  locate(user.command("password <name>"))
    .description("set a new password, and log out everyone who used the old one")
    .option(
      "--password-stdin",
      "read the password from the first line of standard input instead of generating one",
    )
    .action((name, options) => run(home, options, ({ userPassword }, all) => userPassword(name, all)));
  const change = locate(user.command("role <name> <role>"))
    .description("change a user's role to viewer, operator or admin")
    .action((name, role, options) => run(home, options, ({ userRole }, all) => userRole(name, role, all)));
  const token = parent
    .command("token")
    .description("manage API tokens; they are for programs such as scripts, Prometheus and CI");
  const create = locate(token.command("add <name>"))
    .description("create a token, which is shown only once")
    .requiredOption("--role <role>", "role of the token: viewer, operator or admin")
    .option("--days <days>", "days until the token expires (default: it never expires)", integer(1, 36_500))
    .action((name, options) => run(home, options, ({ tokenAdd }, all) => tokenAdd(name, all)));
  if (kind === "fleet server")
    for (const command of [add, change, create])
      command.option(
        "--sites <names>",
        "allow only these sites, such as north,south; '*' allows all",
        (names) => names.split(","),
      );
  else
    for (const command of [add, change, create])
      command.option(
        "--tags <tags>",
        "allow only the devices with one of these tags, such as acme,north; '*' allows all",
        (tags, before: readonly string[] | undefined) => [...(before ?? []), ...tags.split(",")],
      );
  addListAndRevoke(user, "user", home).option(
    "--all",
    "also revoke each token, user and device password whose secret this person has seen",
  );
  addListAndRevoke(token, "token", home);
  return user;
}

/** Returns the command `revoke`. */
export function addListAndRevoke(
  parent: Command,
  what: "user" | "token" | "device",
  home: AccountHome,
): Command {
  home
    .locate(parent.command("list"))
    .description(`list every ${what} that can log in`)
    .action((options) => run(home, options, ({ list }, all) => list(what, all)));
  return home
    .locate(parent.command(`revoke <${what === "token" ? "id" : "name"}>`))
    .description(`revoke a ${what}'s access immediately`)
    .action((name, options) => run(home, options, ({ revoke }, all) => revoke(what, name, all)));
}

async function run<T extends object>(
  home: AccountHome,
  options: T,
  work: (commands: Commands, options: T & AccountPlace) => unknown,
): Promise<void> {
  const commands = await import("./access-commands.ts");
  await home.open(options, (place) => work(commands, { ...options, ...place }));
}
