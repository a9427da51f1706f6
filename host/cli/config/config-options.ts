/** What `tardi config` takes. */
import type { Command } from "commander";
import { integer, withPassword } from "../arguments.ts";
import { pastMoment } from "../moment.ts";
import { withSite } from "../with-site.ts";

export function addConfig(program: Command): void {
  const commands = () => import("./config-commands.ts");
  const config = program
    .command("config")
    .description("show, change and roll back a running gateway's settings");
  const shared = (command: Command) =>
    place(command).option("--site", "use the settings that all nodes of the site share");
  const asking = (command: Command) =>
    command.option("--yes", "do not ask if the change switches outputs, or if a rollback removes entries");
  const place = (command: Command) =>
    command
      .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
      .option("--data <folder>", "data folder (default: the one in the configuration)")
      .option("--json", "print the result as JSON");
  place(config.command("get [key]"))
    .description("show one setting, or all settings and where each value comes from")
    .option(
      "--at <time>",
      "show the settings as they were at an earlier time, such as 3d or tuesday; values from the configuration file are today's",
      (text) => pastMoment(text),
    )
    .action(async (key, options) => (await commands()).configGet(key, options));
  asking(shared(config.command("set <key> <value> [more...]")))
    .description(
      "change one or more settings; the value `null` removes what the configuration file sets, and `-` " +
        "reads the value from standard input",
    )
    .action(async (key, value, more, options) =>
      (await commands()).configSet([key, value, ...more], options),
    );
  const folder = () => import("./folder-commands.ts");
  const compared = (name: string) =>
    place(config.command(name)).option(
      "--username <name>",
      "user name for the broker; the password is read from TARDIGRADE_MQTT_PASSWORD",
    );
  compared("diff")
    .description("show how the configuration file differs from the gateway, and which side has changed")
    .option("--exit-code", "exit with 1 if they differ")
    .action(async (options) => {
      process.exitCode = await (await folder()).configDiff(options);
    });
  compared("pull")
    .description("write the changes made on the gateway into the configuration file, without their secrets")
    .option("--force", "keep the gateway's side of what both sides have changed")
    .action(async (options) => {
      process.exitCode = await (await folder()).configPull(options);
    });
  const apply = config.command("apply [group] [values...]").hook("preAction", (command) => {
    // A file belongs to its folder's gateway, so the remembered gateway is not looked up.
    if (command.args.length === 0 && command.getOptionValueSource("url") === "default")
      command.setOptionValue("url", undefined);
  });
  asking(withSite(apply))
    .description(
      "put the edits of the configuration file into force; or, with a tag and values, change a device setting on all devices with the tag, and roll all of them back if one fails",
    )
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--force", "keep the file's side of what both sides have changed")
    .option("--reset", "also discard all other changes that were made on the gateway, except secrets")
    .option(
      "--id <text>",
      "idempotency key: repeating the command with the same id applies the change only once",
    )
    .action(async (group, values, options, command: Command) => {
      const isGiven = (name: string): boolean => command.getOptionValueSource(name) === "cli";
      const wrong = (
        group === undefined ? ["url", "find", "site", "id"] : ["data", "force", "reset", "yes"]
      ).find(isGiven);
      if (wrong !== undefined)
        command.error(
          group === undefined
            ? `error: --${wrong} needs a tag and values. To apply the file, run this on the gateway without it.`
            : `error: --${wrong} is for applying the file, so leave out either it or the tag.`,
        );
      if (group === undefined) {
        const username = isGiven("username") ? options.username : undefined;
        process.exitCode = await (await folder()).configApply({ ...options, username });
        return;
      }
      if (values.length === 0)
        command.error("error: missing required argument 'values'. To apply a file, name it with --config.");
      process.exitCode = await (await import("./apply-commands.ts")).applyCommand(
        group,
        values,
        withPassword(options),
      );
    });
  asking(shared(config.command("unset <keys...>")))
    .description("undo `config set` for these keys, so that the configuration file applies again")
    .action(async (keys, options) => (await commands()).configUnset(keys, options));
  shared(config.command("history"))
    .description("list the last 100 versions of the settings, with time, author, changes and outcome")
    .action(async (options) => (await commands()).configHistory(options));
  asking(shared(config.command("rollback [version]")))
    .description(
      "roll the settings back to the previous version or to the given one; version 0 is the configuration file alone",
    )
    .action(async (version, options) =>
      (await commands()).configRollback(
        version === undefined ? undefined : integer(0, Number.MAX_SAFE_INTEGER)(version),
        options,
      ),
    );
}
