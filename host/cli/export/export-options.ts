/** What `tardi export` takes. */

import { type Command, Option } from "commander";
import { EXPORT_THREADS_MAX } from "../../server/export/export-limits.ts";
import { commaList, integer } from "../arguments.ts";

export function addExport(program: Command): void {
  program
    .command("export <file>")
    .description(
      "export readings or states to a file; it writes CSV, Excel or InfluxDB line protocol, even while the gateway runs",
    )
    .option("--device <ids>", "only these devices or groups (tag:NAME), separated by commas", commaList)
    .option("--metric <names>", "only these metrics, separated by commas", commaList)
    .addOption(
      new Option("--states [names]", "export the changes of all states, or of these, instead of readings")
        .argParser(commaList)
        .conflicts(["metric", "resolution", "markEstimates"]),
    )
    .option("--on <date>", "only this day or month of the site's time zone, such as 2026-03")
    .option("--from <time>", "start at this month, day or time, such as 2026-03-03")
    .option("--to <time>", "stop at this time, or at the end of this day or month")
    .addOption(
      new Option("--resolution <step>", "write one row per reading, minute, hour, day or month")
        .choices(["raw", "minute", "hour", "day", "month"])
        .default("hour"),
    )
    .addOption(
      new Option("--format <name>", "file format (default: xlsx for FILE.xlsx, and otherwise csv)").choices([
        "csv",
        "influx",
        "xlsx",
      ]),
    )
    .option("--site <name>", "add the tag site and the field unit to the line protocol")
    .option("--mark-estimates", "add the column time_estimated even if no time is an estimate")
    .option(
      "--threads <n>",
      "number of worker threads (default: one per CPU core)",
      integer(1, EXPORT_THREADS_MAX),
    )
    .option("--config <file>", "configuration file (default: ./tardigrade.yaml, if it exists)")
    .option("--data <folder>", "data folder (default: the one in the configuration)")
    .option("--json", "print the result as JSON")
    .action(async (file, options) => {
      const { dataOf, timeZoneOf } = await import("../../config/config-file.ts");
      const [data, timeZone] = [dataOf(options), timeZoneOf(options)];
      const { format = /\.xlsx$/i.test(file) ? "xlsx" : "csv" } = options;
      await (await import("./export-command.ts")).exportCommand(file, { ...options, format, data, timeZone });
    });
}
