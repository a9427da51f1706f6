/** The options of `tardi history`. */
import { type Command, Option } from "commander";
import { withPassword } from "../arguments.ts";
import { withSite } from "../with-site.ts";

export function addHistory(program: Command): void {
  const commands = () => import("./history-commands.ts");
  const history = program.command("history").description("import, join or delete stored readings");
  const editing = (usage: string): Command =>
    withSite(history.command(usage)).option("--dry-run", "show what would change, and change nothing");
  const collect = (one: string, all: readonly string[] = []): string[] => [...all, one];
  editing("import <file>")
    .description("add the readings of a CSV file or a workbook, at the times that the history lacks")
    .option("--device <id>", "device that gets the readings (default: the file's column `device`)")
    .option(
      "--column <name[=metric]>",
      "import only this column or series, as this metric; can be repeated",
      collect,
    )
    .option("--where <heading=text>", "import only the rows that have this text; can be repeated", collect)
    .option("--series <heading>", "column that says which series a row belongs to; can be repeated", collect)
    .option("--ignore <heading>", "column to leave out; can be repeated", collect)
    .option(
      "--unit <[name=]unit>",
      "unit of all values, or of this column or series; can be repeated",
      collect,
    )
    .addOption(
      new Option("--values <kind>", "a meter's readings, or the amounts from or until each time").choices([
        "readings",
        "amounts",
        "amounts-until",
      ]),
    )
    .option("--time <heading>", "column with the time; repeat it if the time is spread over several", collect)
    .option("--time-format <pattern>", "form of an unusual time, such as DDMMYYYY HHmm")
    .option("--time-zone <name>", "zone of times without an offset, such as UTC (default: the site's)")
    .addOption(
      new Option("--date-order <order>", "how to read a date such as 01/02/2026 or 26.04.22").choices([
        "dmy",
        "mdy",
        "ymd",
      ]),
    )
    .addOption(
      new Option("--decimal <mark>", "how to read a number such as 1,234").choices(["point", "comma"]),
    )
    .option("--missing <text>", "cell that means no value, such as ERR; can be repeated", collect)
    .option(
      "--keep <number>",
      "real reading that looks like a sensor's failure, such as 85; can be repeated",
      collect,
    )
    .option("--header <headings>", "headings for a file without them, such as time,temperature")
    .option("--part <number>", "import only this table of a file that repeats its header, counted from 1")
    .addOption(
      new Option("--duplicates <which>", "value that counts where a series has several for one time").choices(
        ["first", "last", "largest"],
      ),
    )
    .option("--sheet <name>", "name or number of a workbook's sheet (default: the one with a table)")
    .option("--encoding <name>", "encoding of the file, such as windows-1252 or utf-16le (default: UTF-8)")
    .action(async (file, options) =>
      (await import("./import-command.ts")).importCommand(file, withPassword(options)),
    );
  editing("undo")
    .description("remove the readings that the last import has added")
    .action(async (options) => (await commands()).undoCommand(withPassword(options)));
  editing("join <old> <new>")
    .description("copy a replaced device's readings to the time before the new device's first ones")
    .option(
      "--metric <old[=new]>",
      "join only this metric; can be repeated (default: all that both have)",
      collect,
    )
    .action(async (old, device, options) =>
      (await commands()).joinCommand(old, device, withPassword(options)),
    );
  editing("delete <device> <metric>")
    .description("delete a range of a metric's readings for good")
    .option("--on <date>", "a day or a month, in the site's time zone")
    .option("--from <time>", "first day or time")
    .option("--to <time>", "last day, or the first time that stays")
    .addOption(new Option("--all", "delete all readings of the metric").conflicts(["on", "from", "to"]))
    .action(async (device, metric, options) =>
      (await commands()).deleteCommand(device, metric, withPassword(options)),
    );
}
