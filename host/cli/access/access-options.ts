/** The options of the commands that manage users, tokens, device passwords and the audit log. */

import type { Command } from "commander";
import { integer } from "../arguments.ts";
import { type AccountHome, addAccountCommands, addListAndRevoke } from "./account-options.ts";

const CHOSEN = "read the password from the first line of standard input instead of generating one";

/** With the data folder, in which whatever the command writes is its owner's alone. */
async function located<T extends { readonly data?: string; readonly config?: string }>(options: T) {
  (await import("../../server/data/private-files.ts")).writePrivately();
  return { ...options, data: (await import("../../config/config-file.ts")).dataOf(options) };
}

export function addAccess(program: Command): void {
  const commands = () => import("./access-commands.ts");
  const folder = (command: Command) =>
    command
      .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
      .option("--data <folder>", "data folder (default: the one in the configuration)")
      .option("--json", "print the result as JSON");
  const all = (value: string, before: readonly string[] = []): readonly string[] => [...before, value];
  const home: AccountHome = {
    kind: "gateway",
    locate: folder,
    open: async (options, work) => work(await located(options)),
  };
  folder(addAccountCommands(program, home).command("resume"))
    .description("let the users and tokens log in again after a restore")
    .action(async (options) => (await commands()).userResume(await located(options)));
  const device = program.commands.find((command) => command.name() === "device") as Command;
  folder(device.command("add <id>").description("create a password for a device, which is shown only once"))
    .option("--password-stdin", CHOSEN)
    .option(
      "--topic <filter>",
      "MQTT topic filter that a third-party device may use, such as tele/plug/#; repeat the option for more",
      all,
    )
    .action(async (id, options) => (await commands()).deviceAdd(id, await located(options)));
  folder(device.command("acl <file>").description("write an acl_file for an external mosquitto broker"))
    .option("--passwords <file>", "also write mosquitto's password_file to this path")
    .option("--gateway <name>", "user name with which the gateway logs in to mosquitto", "tardigrade")
    .action(async (acl, options) => {
      const place = (await import("../../config/config-file.ts")).placeOf(options);
      (await import("./mosquitto-files.ts")).mosquittoFiles({ ...options, ...place, acl });
    });
  folder(
    device
      .command("rekey <id>")
      .description("replace a device's password; the old one stops working immediately"),
  )
    .option("--password-stdin", CHOSEN)
    .action(async (id, options) => (await commands()).deviceRekey(id, await located(options)));
  const access = program.command("access").description("show or turn off authentication");
  folder(
    access
      .command("show")
      .description(
        "show whether authentication is on, and how many users, tokens and device passwords exist",
      ),
  ).action(async (options) => (await commands()).accessShow(await located(options)));
  folder(
    access
      .command("open")
      .description(
        "turn off authentication for clients on this machine; all users, tokens and device passwords must be revoked first",
      ),
  ).action(async (options) => (await commands()).accessOpen(await located(options)));
  addListAndRevoke(device, "device", home);
}

export function addAudit(program: Command): void {
  const commands = () => import("./audit-commands.ts");
  const folder = (command: Command) =>
    command
      .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
      .option("--data <folder>", "data folder (default: the one in the configuration)");
  const audit = program
    .command("audit")
    .description("search, export and verify the audit log of who did what");
  folder(audit.command("search [text]", { isDefault: true }))
    .description(
      "list audit entries, newest first; the text can be part of an action, a command or its arguments",
    )
    .option("--who <name>", "only entries whose user name or address contains this text")
    .option("--device <id>", "only entries whose target (a device or a name) contains this text")
    .option("--on <day>", "only entries of this day, such as 2026-03-03")
    .option("--from <time>", "start at this date or time")
    .option("--to <time>", "stop at this time, or at the end of this day")
    .option(
      "--via <way>",
      "only actions that came through this interface: http, mqtt, cli, proxy or automation",
    )
    .option("--failed", "only actions that were refused or failed")
    .option("--limit <entries>", "maximum number of entries to show", integer(1, 1_000_000), 100)
    .option("--json", "print the result as JSON")
    .action(async (text, options) => (await commands()).auditSearch(text, await located(options)));
  folder(audit.command("export <file>"))
    .description(
      "export the audit log as CSV; exported entries may then be deleted when the audit log is full",
    )
    .option("--from <time>", "start at this date or time")
    .option("--to <time>", "stop at this time, or at the end of this day")
    .action(async (file, options) => (await commands()).auditExport(file, await located(options)));
  folder(audit.command("check"))
    .description("verify that no audit entry has been changed or removed")
    .option("--json", "print the result as JSON")
    .action(async (options) => {
      process.exitCode = (await commands()).auditCheck(await located(options));
    });
}
