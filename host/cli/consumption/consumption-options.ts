/** The options of `tardi consumption` and `tardi corrections`. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { PERIOD_UNITS } from "../../model/service/consumption.ts";
import { withPassword } from "../arguments.ts";
import { withSite } from "../with-site.ts";

export function addConsumption(program: Command): void {
  withSite(program.command("consumption <device> <metric>"))
    .description(
      "show a meter's consumption by hour, day or month; the periods are those of the site's time zone",
    )
    .addOption(new Option("--by <period>", "length of a period").choices(PERIOD_UNITS).default("day"))
    .addOption(
      new Option("--on <date>", "only this day, month or year, such as 2026-03").conflicts(["from", "to"]),
    )
    .option("--from <date>", "first day, month or year (default: 24 hours, 31 days or 12 months back)")
    .option("--to <date>", "last day, month or year (default: now)")
    .action(async (device, metric, options) =>
      (await import("./consumption-command.ts")).consumptionCommand(device, metric, withPassword(options)),
    );
  const commands = () => import("./correction-commands.ts");
  const corrections = program
    .command("corrections")
    .description(
      "exclude or correct a meter's readings; this changes its consumption, and the stored readings stay",
    );
  const adding = (name: string): Command =>
    withSite(corrections.command(`${name} <device> <metric> <time>`)).option(
      "--comment <text>",
      "reason, for the list and the audit log",
    );
  withSite(corrections.command("list <device>"))
    .description("list the corrections of a device's meters")
    .action(async (device, options) => (await commands()).listCommand(device, withPassword(options)));
  adding("exclude")
    .description("leave out the reading at a time")
    .option("--until <time>", "leave out all readings up to this time")
    .action(async (device, metric, at, options) =>
      (await commands()).correctCommand({ device, metric, at, kind: "exclude" }, withPassword(options)),
    );
  adding("set")
    .description("give the true value at a time")
    .argument("<value>", "the true value, in the metric's unit", meterValue)
    .action(async (...[device, metric, at, value, options]) =>
      (await commands()).correctCommand({ device, metric, at, kind: "value", value }, withPassword(options)),
    );
  adding("replaced")
    .description("note that the meter was replaced within an hour of a time")
    .action(async (device, metric, at, options) =>
      (await commands()).correctCommand({ device, metric, at, kind: "replaced" }, withPassword(options)),
    );
  withSite(corrections.command("undo <device> <id>"))
    .description("undo a correction")
    .action(async (device, id, options) => (await commands()).undoCommand(device, id, withPassword(options)));
}

function meterValue(text: string): number {
  if (/^-?\d+(\.\d+)?$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Give a number with a decimal point, such as 425.31.");
}
