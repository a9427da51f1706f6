/** The commands that ask a site about itself. */
import { type Command, InvalidArgumentError } from "commander";
import { withPassword } from "../arguments.ts";
import { withSite } from "../with-site.ts";

export function addInsight(program: Command): void {
  const commands = () => import("./insight-commands.ts");
  withSite(program.command("why [alert...]"))
    .description(
      "rank the likely causes of an alert, with evidence; without an alert, it does so for all open ones",
    )
    .action(async (words: string[], options) =>
      (await commands()).whyCommand(words.join(" "), withPassword(options)),
    );
  withSite(program.command("topology"))
    .description("show a site's dependencies and recent changes")
    .action(async (options) => (await commands()).topologyCommand(withPassword(options)));
  withSite(program.command("forecast [device] [metric]"))
    .description("predict when disk space, batteries and flash will run out; it can also forecast one metric")
    .option("--above <value>", "predict when the metric will rise to this value", decimal)
    .option("--below <value>", "predict when the metric will fall to this value", decimal)
    .action(async (device, metric, options) =>
      (await commands()).forecastCommand(device, metric, withPassword(options)),
    );
  withSite(program.command("odd"))
    .description("list devices whose readings are outliers in their group")
    .action(async (options) => (await commands()).oddCommand(withPassword(options)));
  withSite(program.command("tuning"))
    .description("show automatically tuned device settings; it includes the result of each trial")
    .action(async (options) => (await commands()).tuningCommand(withPassword(options)));
}

function decimal(text: string): number {
  if (/^[-+]?\d+(\.\d+)?(e[-+]?\d+)?$/i.test(text.trim())) return Number(text);
  throw new InvalidArgumentError("It must be a number without a unit, with a decimal point, such as 3.2.");
}
