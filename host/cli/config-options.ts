/** What `tardi config` takes. */
import type { Command } from "commander";
import { integer, withPassword } from "./arguments.ts";
import { fleet } from "./fleet-options.ts";
import { pastMoment } from "./moment.ts";

export function addConfig(program: Command): void {
  const commands = () => import("./config-commands.ts");
  const config = program
    .command("config")
    .description("what a gateway runs with: show it, change it while it runs, and go back");
  const shared = (command: Command) =>
    place(command).option("--site", "those that all boxes of the site have");
  const place = (command: Command) =>
    command
      .option("--config <file>", "tardigrade.yaml (the one here when there is one)")
      .option("--data <folder>", "data folder, instead of the configuration's")
      .option("--json", "JSON on standard output");
  place(config.command("get [key]"))
    .description("every value and where it comes from, or one: config get mqtt.port")
    .option("--at <time>", "as it was set then, over the file of today: 3d, tuesday", (text) =>
      pastMoment(text),
    )
    .action(async (key, options) => (await commands()).configGet(key, options));
  shared(config.command("set <key> <value> [more...]"))
    .description(
      "change one or more: config set mqtt.port 1884 log.level debug; `null` takes out what the file has, `-` reads the value from standard input",
    )
    .action(async (key, value, more, options) =>
      (await commands()).configSet([key, value, ...more], options),
    );
  fleet(config.command("apply <group> <values...>"))
    .description("change a setting on all devices of a tag, or on none: config apply greenhouses fanOnC=27")
    .option("--id <text>", "called again with the same id, it acts once")
    .action(async (group, values, options) => {
      process.exitCode = await (await import("./apply-commands.ts")).applyCommand(
        group,
        values,
        withPassword(options),
      );
    });
  shared(config.command("unset <keys...>"))
    .description("let the file decide again")
    .action(async (keys, options) => (await commands()).configUnset(keys, options));
  shared(config.command("history"))
    .description("the last hundred versions: when, who, what changed, and how it went")
    .action(async (options) => (await commands()).configHistory(options));
  shared(config.command("rollback [version]"))
    .description("back to the version before, or to that one; 0 is the file alone")
    .action(async (version, options) =>
      (await commands()).configRollback(
        version === undefined ? undefined : integer(0, Number.MAX_SAFE_INTEGER)(version),
        options,
      ),
    );
}
