/** The options of `tardi consumption`. */
import { type Command, Option } from "commander";
import { PERIOD_UNITS } from "../../gateway/features/consumption/types.ts";
import type { FleetOptions } from "../fleet/fleet-commands.ts";

export function addConsumption(
  program: Command,
  fleet: (command: Command) => Command,
  withPassword: <T extends FleetOptions>(options: T) => T,
): void {
  fleet(program.command("consumption <device> <metric>"))
    .description("show what a meter has counted in each hour, day or month of the site's time zone")
    .addOption(new Option("--by <period>", "length of a period").choices(PERIOD_UNITS).default("day"))
    .addOption(
      new Option("--on <date>", "only this day, month or year, such as 2026-03").conflicts(["from", "to"]),
    )
    .option("--from <date>", "first day, month or year (default: 24 hours, 31 days or 12 months back)")
    .option("--to <date>", "last day, month or year (default: now)")
    .action(async (device, metric, options) =>
      (await import("./consumption-command.ts")).consumptionCommand(device, metric, withPassword(options)),
    );
}
