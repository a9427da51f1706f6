/** The options of `tardi report`. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { REPORT_UNITS } from "../../model/service/reports.ts";
import { withPassword } from "../arguments.ts";
import { withSite } from "../with-site.ts";

export function addReport(program: Command): void {
  withSite(program.command("report [target] [metric]"))
    .description(
      "show each metric's figures by day, week or month; these are minimum, maximum, mean, time beyond limits, gaps and consumption",
    )
    .addOption(new Option("--by <period>", "length of a period").choices(REPORT_UNITS).default("day"))
    .addOption(
      new Option(
        "--on <date>",
        "only this day, week, month or year, such as 2026-03, 2026-W09 or last-week",
      ).conflicts(["from", "to"]),
    )
    .option("--from <date>", "first day, week, month or year (default: 31 days, 12 weeks or 12 months back)")
    .option("--to <date>", "last day, week, month or year (default: now)")
    .option("--above <value>", "upper limit (default: that of the alert rules)", decimal)
    .option("--below <value>", "lower limit (default: that of the alert rules)", decimal)
    .option(
      "--gap-minutes <n>",
      "a longer pause is a gap (default: three usual intervals, and at least 15)",
      decimal,
    )
    .addOption(new Option("--csv", "print the report as CSV").conflicts("json"))
    .addOption(
      new Option("--xlsx <file>", "write the report to an Excel workbook").conflicts(["csv", "json"]),
    )
    .addOption(new Option("--log", "add the readings by hand, the notes and the alerts").conflicts("csv"))
    .addOption(
      new Option("--saved <id>", "take the choices of a saved report, and add its log").conflicts([
        "by",
        "above",
        "below",
        "gapMinutes",
      ]),
    )
    .addOption(
      new Option("--send", "mail the saved report to its receiver now").conflicts([
        "from",
        "to",
        "csv",
        "xlsx",
      ]),
    )
    .action(async (target, metric, options) =>
      (await import("./report-command.ts")).reportCommand(withPassword({ ...options, target, metric })),
    );
}

function decimal(text: string): number {
  if (/^-?\d+(\.\d+)?$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Give a number such as -18 or 7.5.");
}
